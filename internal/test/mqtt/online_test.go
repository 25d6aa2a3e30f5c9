package mqtt

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestRoster checks that a new reader of a room's presence gets the roster as a retained message. Then it gets an event
// for each user who joins, leaves or changes devices, on any node and with every flavour.
func TestRoster(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		const topic = "chat/rooms/r/presence"
		chat.OpenRoom(t, nodes, "r")
		watcher := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "watcher", ClientID: "w"})
		watcher.Subscribe(topic)
		chat.ExpectNext(t, watcher, topic, `{"mode":"full","v":0,"online":[]}`, true)
		v := 0
		for i, as := range mqtttest.Flavours {
			n := nodes[i%len(nodes)]
			dial := func(device string) *mqtttest.Client {
				return mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: device})
			}
			event := func(what, more string) {
				t.Helper()
				v++
				chat.ExpectNext(t, watcher, topic, fmt.Sprintf(`{"v":%d,"event":"%s","user":"ann"%s}`, v, what, more), false)
			}
			phone, laptop := dial("phone"), dial("laptop")
			phone.Subscribe("chat/rooms/r/msg/#")
			event("join", "")
			laptop.Subscribe("chat/rooms/r/msg/text", "chat/rooms/r/live/#")
			event("update", `,"devices":2`)
			laptop.Unsubscribe("chat/rooms/r/msg/text")
			laptop.Subscribe("chat/rooms/r/meta") // reading only meta does not make a client present
			late := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "late", ClientID: "l"})
			late.Subscribe(topic)
			var roster struct {
				Mode   string
				Online []struct {
					User    string
					Devices int
				}
			}
			if pk := late.Next(); json.Unmarshal(pk.Payload, &roster) != nil || !pk.FixedHeader.Retain || len(roster.Online) != 1 || roster.Online[0].Devices != 2 {
				t.Errorf("who comes late gets %s", pk.Payload)
			}
			late.Disconnect()
			laptop.Unsubscribe("chat/rooms/r/live/#")
			event("update", `,"devices":1`)
			phone.Disconnect()
			event("leave", "")
			laptop.Disconnect()
		}
		chat.ExpectNothing(t, watcher)
	})
}

// TestNobodyHearsOfATunnel cuts a phone's connection for 29 s. It comes back on the same node or on a different node,
// and no reader gets an event. A phone that stays away leaves when the grace of 30 s ends.
func TestNobodyHearsOfATunnel(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		owner := chat.OpenRoom(t, nodes, "r")
		chat.Call(t, owner, "room.create", `{"room":"p","kind":"private"}`)
		for _, user := range []string{"ann", "friend"} {
			chat.Call(t, owner, "room.invite", `{"room":"p","user":"`+user+`"}`)
		}
		chat.MustRequest(t, nodes[0], chat.Login(t, nodes[0], "ann"), "POST /rooms/p/join", "")
		const topic, person = "chat/rooms/r/presence", "chat/users/ann/presence"
		last := len(nodes) - 1
		var watchers []*mqtttest.Client
		for _, i := range []int{0, last} {
			as := mqtttest.Flavours[i%4]
			sim.Eventually(t, "the friend shares the room", func() bool {
				m, err := nodes[i].Store().Member(chat.RoomKey("p"), "friend")
				return err == nil && m.Role != ""
			})
			c := mqtttest.Dial(t, nodes[i].At(), mqtttest.Options{Flavour: as, User: "friend", ClientID: fmt.Sprint("w", i, len(watchers))})
			c.Subscribe(topic)
			chat.ExpectNext(t, c, topic, `{"mode":"full","v":0,"online":[]}`, true)
			watchers = append(watchers, c)
		}
		v := 0
		event := func(what, user string) {
			t.Helper()
			v++
			for _, c := range watchers {
				chat.ExpectNext(t, c, topic, fmt.Sprintf(`{"v":%d,"event":"%s","user":"%s"}`, v, what, user), false)
			}
		}
		const grace = 30 * time.Second
		for k, keep := range []bool{false, true} {
			for _, as := range scale.InTurn(mqtttest.Flavours, k+len(nodes)) {
				o := mqtttest.Options{Flavour: as, User: "ann", ClientID: fmt.Sprint("phone", as, keep), Keep: keep}
				phone := mqtttest.Dial(t, nodes[0].At(), o)
				phone.Subscribe("chat/rooms/r/msg/#")
				event("join", "ann")
				for _, c := range watchers {
					c.Subscribe(person)
					if pk := c.Next(); pk.TopicName != person || !pk.FixedHeader.Retain {
						t.Fatalf("%s %s", pk.TopicName, pk.Payload)
					}
				}
				phone.Cut()
				sim.Eventually(t, "the node sees the end", func() bool { return len(connected(t, nodes, "ann")) == 0 })
				sim.Sleep(t, grace-time.Second)
				other := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{Flavour: as, User: "other", ClientID: "o"})
				other.Subscribe("chat/rooms/r/live/#")
				event("join", "other") // and nothing before it
				phone = mqtttest.Dial(t, nodes[last].At(), o)
				if !keep {
					phone.Subscribe("chat/rooms/r/msg/#")
				}
				mark := mqtttest.Dial(t, nodes[last].At(), mqtttest.Options{Flavour: as, User: "mark", ClientID: "m"})
				mark.Subscribe("chat/rooms/r/live/#")
				event("join", "mark")       // so all have got every earlier event about the phone too
				sim.Sleep(t, 3*time.Second) // the grace of the cut connection ends
				other.Disconnect()
				event("leave", "other")
				mark.Disconnect()
				event("leave", "mark")
				for _, c := range watchers {
					c.Unsubscribe(person)
				}
				phone.Disconnect()
				event("leave", "ann")
			}
		}
		phone := mqtttest.Dial(t, nodes[last].At(), mqtttest.Options{User: "ann", ClientID: "lost"})
		phone.Subscribe("chat/rooms/r/msg/#")
		event("join", "ann")
		phone.Cut()
		began := clock.Now()
		event("leave", "ann")
		sim.ExpectTime(t, "the phone leaves", began, grace, grace+time.Second)
		for _, c := range watchers {
			chat.ExpectNothing(t, c)
		}
	})
}

// connected returns the connections of a user on all nodes.
func connected(t testing.TB, nodes []*testcluster.Node, user string) []string {
	t.Helper()
	all, missing := nodes[0].Broker().Connected(t.Context(), "chat", user)
	if len(missing) > 0 {
		t.Logf("%v do not answer", missing)
		return nil
	}
	var out []string
	for _, c := range all {
		out = append(out, c.Node+"/"+c.Device)
	}
	return out
}

// TestConnectionsCostTheLogNothing checks that connections with clean sessions add nothing to the log except first logins
// and when their users were active, for many users in one command. The times survive a restart.
func TestConnectionsCostTheLogNothing(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		chat.OpenRoom(t, []*testcluster.Node{n}, "r").Disconnect()
		sim.Only(t)
		const many = 300
		for _, most := range []uint64{3 + 4, 3} { // 128 users in a command; the first round also records their logins, the first one alone
			sim.Sleep(t, 2*time.Minute) // a user's activity is committed once a minute at most
			before, began := n.Node().Stats().Commands, time.Now().Add(-time.Second).UnixMilli()
			for i := range many {
				c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[i%4], User: fmt.Sprint("u", i), ClientID: "c"})
				c.Subscribe("chat/rooms/r/#")
				c.Disconnect()
			}
			sim.Eventually(t, "the log knows all", func() bool {
				for i := range many {
					if at, err := n.Store().LastActive("chat", fmt.Sprint("u", i)); err != nil || at < began {
						return false
					}
				}
				return true
			})
			if got := n.Node().Stats().Commands - before; got > most {
				t.Errorf("%d commands for %d connections, want at most %d", got, many, most)
			}
		}
		at, _ := n.Store().LastActive("chat", "u0")
		n.Restart()
		owner := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "admin", ClientID: "c"})
		owner.Subscribe("chat/me/reply")
		var p struct {
			User         string
			Status       string
			Devices      int
			LastActiveAt int64 `json:"last_active_at"`
		}
		if err := json.Unmarshal(chat.Call(t, owner, "presence.get", `{"user":"u0"}`), &p); err != nil || p.Status != "offline" || p.LastActiveAt < at {
			t.Errorf("%+v, %v; it was %d", p, err, at)
		}
	})
}

// TestWhoSeesAUser checks that a user's presence is visible only to users who share a room that is not public. It
// follows their memberships.
func TestWhoSeesAUser(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		const topic = "chat/users/ann/presence"
		owner := chat.OpenRoom(t, nodes, "pub")
		chat.Call(t, owner, "room.create", `{"room":"priv","kind":"private"}`)
		for _, user := range []string{"ann", "friend"} {
			chat.Call(t, owner, "room.invite", `{"room":"pub","user":"`+user+`"}`)
			chat.Call(t, owner, "room.invite", `{"room":"priv","user":"`+user+`"}`)
		}
		last := nodes[len(nodes)-1]
		ann := chat.Login(t, last, "ann")
		chat.MustRequest(t, last, ann, "POST /rooms/priv/join", "")
		sim.Eventually(t, "the friend shares the room", func() bool {
			m, err := last.Store().Member(chat.RoomKey("priv"), "friend")
			return err == nil && m.Role != ""
		})
		chat.Call(t, owner, "room.invite", `{"room":"pub","user":"stranger"}`)
		dial := func(user, device string) *mqtttest.Client {
			return mqtttest.Dial(t, last.At(), mqtttest.Options{Flavour: mqtttest.Flavours[3], User: user, ClientID: device})
		}
		friend, stranger, self, wild := dial("friend", "f"), dial("stranger", "s"), dial("ann", "watch"), dial("friend", "wild")
		for _, c := range []*mqtttest.Client{friend, stranger, self} {
			c.Subscribe(topic)
		}
		wild.Subscribe("chat/users/+/presence")
		status := func(c *mqtttest.Client, user, status string, devices int, retain bool) {
			t.Helper()
			pk := c.Next()
			var p struct {
				Status       string
				Devices      int
				LastActiveAt int64 `json:"last_active_at"`
			}
			if err := json.Unmarshal(pk.Payload, &p); err != nil || pk.TopicName != "chat/users/"+user+"/presence" ||
				p.Status != status || p.Devices != devices || p.LastActiveAt == 0 ||
				c != wild && pk.FixedHeader.Retain != retain { // for wild, its own connection can arrive first, as a change
				t.Fatalf("%s %s (retain %v), want %s with %d devices of %s", pk.TopicName, pk.Payload, pk.FixedHeader.Retain, status, devices, user)
			}
		}
		status(friend, "ann", "online", 1, true)
		status(self, "ann", "online", 1, true)
		status(wild, "friend", "online", 2, true) // the user itself; the next ones are contacts
		phone := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{User: "ann", ClientID: "phone"})
		for _, c := range []*mqtttest.Client{friend, self} {
			status(c, "ann", "online", 2, false)
		}
		chat.Call(t, owner, "mod.kick", `{"room":"priv","user":"friend"}`)
		sim.Eventually(t, "the friend is out", func() bool {
			return tryCallHTTP(t, last, "friend", "ann") == 403
		})
		if pk := friend.Next(); pk.TopicName != topic || string(pk.Payload) != `{"status":"offline","devices":0}` {
			t.Errorf("one who may not see her any more got %s %s", pk.TopicName, pk.Payload)
		}
		phone.Disconnect()
		status(self, "ann", "online", 1, false)
		chat.ExpectNothing(t, friend)
		chat.Call(t, owner, "room.invite", `{"room":"priv","user":"friend"}`)
		status(friend, "ann", "online", 1, true)
		stranger.Publish(mqtttest.Message("chat/users/ann/send", "hello", 1)) // now they share a direct room
		chat.ExpectNothing(t, stranger)
		chat.MustRequest(t, last, ann, "POST /rooms/dm~ann~stranger/messages", `{"data":"who are you?"}`)
		status(stranger, "ann", "online", 1, true)
		self.Disconnect()
		for _, c := range []*mqtttest.Client{friend, stranger} {
			status(c, "ann", "offline", 0, false)
		}
		for wild.Waiting() > 0 {
			if pk := wild.Next(); pk.TopicName != "chat/users/friend/presence" {
				t.Errorf("one without contacts got %s %s", pk.TopicName, pk.Payload)
			}
		}
		guest := mqtttest.Dial(t, last.At(), mqtttest.Options{})
		if ack := guest.SubscribeAs(nil, mqtttest.Filter{Filter: topic}); ack.ReasonCodes[0] < 0x80 {
			t.Errorf("a guest was granted %s: %v", topic, ack.ReasonCodes)
		}
	})
}

// tryCallHTTP requests the presence of a user as another user and returns the status.
func tryCallHTTP(t testing.TB, n *testcluster.Node, as, user string) int {
	t.Helper()
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: as, ClientID: "asks"})
	c.Subscribe("chat/me/reply")
	defer c.Disconnect()
	if r := chat.TryCall(t, c, "presence.get", `{"user":"`+user+`"}`); !r.OK {
		return map[string]int{"forbidden": 403, "not_found": 404}[r.Error.Code]
	}
	return 200
}
