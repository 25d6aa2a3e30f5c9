package mqtt

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const changesTopic = "chat/me/changes"

// syncedList is the list of an app that follows me/changes as the manual says.
type syncedList struct {
	*mqtttest.Client

	t     *testing.T
	rows  map[string]string
	token string
}

func newSyncedList(t *testing.T) *syncedList {
	t.Helper()
	return &syncedList{t: t, rows: map[string]string{}}
}

// connect returns the first update.
func (l *syncedList) connect(n *testcluster.Node, o mqtttest.Options, filters ...string) string {
	l.t.Helper()
	if l.Client != nil {
		l.Cut()
	}
	o.User, o.ClientID = cmp.Or(o.User, "ann"), cmp.Or(o.ClientID, "phone")
	l.Client = mqtttest.DialSoon(l.t, n.At(), o)
	l.Subscribe(append(filters, "$since/"+cmp.Or(l.token, "0")+"/"+changesTopic)...)
	return l.update()
}

// update applies the next update, and returns its rooms. A whole list begins with "reset", and a removal with "-".
func (l *syncedList) update() string {
	l.t.Helper()
	var words []string
	for {
		var u struct {
			Reset, More bool
			Rooms       []json.RawMessage
			Total       int
			Next        string
		}
		pk := l.Next()
		if err := json.Unmarshal(pk.Payload, &u); err != nil || pk.TopicName != changesTopic || u.More != (u.Next == "") {
			l.t.Fatalf("got %s %s", pk.TopicName, pk.Payload)
		}
		if u.Reset {
			clear(l.rows)
			words = append(words, "reset")
		}
		for _, row := range u.Rooms {
			room := roomOfRow(row)
			if l.rows[room] = string(row); strings.HasSuffix(string(row), `"removed":true}`) {
				delete(l.rows, room)
				room = "-" + room
			}
			words = append(words, room)
		}
		if !u.More {
			if l.token = u.Next; u.Total != len(l.rows) {
				l.t.Fatalf("the list has %d rooms after %s", len(l.rows), pk.Payload)
			}
			return strings.Join(words, " ")
		}
	}
}

func roomOfRow(row []byte) string { return strings.Split(string(row), `"`)[3] }

// check applies the updates of the next two seconds, and compares the list with rooms.list.
func (l *syncedList) check(caller *mqtttest.Client) {
	l.t.Helper()
	for sim.Sleep(l.t, 2*time.Second); l.Waiting() > 0; {
		l.update()
	}
	var list struct{ Rooms []json.RawMessage }
	if err := json.Unmarshal(chat.Call(l.t, caller, "rooms.list", `{"limit":1000}`), &list); err != nil {
		l.t.Fatal(err)
	}
	want := map[string]string{}
	for _, row := range list.Rooms {
		want[roomOfRow(row)] = string(row)
	}
	if !maps.Equal(l.rows, want) {
		l.t.Fatalf("the app has\n%s\nand rooms.list\n%s", l.rows, want)
	}
}

func (l *syncedList) expect(what, got, want string) {
	l.t.Helper()
	if got != want {
		l.t.Fatalf("%s: the update is %q, want %q", what, got, want)
	}
}

// withRooms returns callers for Ann, and for Bob, who owns the rooms of both.
func withRooms(t *testing.T, n *testcluster.Node, rooms ...string) (ann, bob *mqtttest.Client) {
	t.Helper()
	ann, bob = chat.Caller(t, n, mqtttest.Flavours[1], "ann"), chat.Caller(t, n, mqtttest.Flavours[1], "bob")
	for _, room := range rooms {
		chat.Call(t, bob, "room.create", `{"room":"`+room+`","kind":"public","members":["ann"]}`)
		sim.Sleep(t, 100*time.Millisecond)
	}
	return ann, bob
}

func TestChangesHaveOnlyChangedRooms(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		ann, bob := withRooms(t, c.Nodes[0], "a", "b", "c")
		admin := chat.Caller(t, c.Nodes[0], mqtttest.Flavours[1], "admin")
		call := func(c *mqtttest.Client, method, params string) func() {
			return func() { chat.Call(t, c, method, params) }
		}
		l := newSyncedList(t)
		for i, step := range []struct {
			what, want string
			do         func()
		}{
			{"no token", "reset c b a", func() {}},
			{"no change", "", func() {}},
			{"a message", "b", func() { bob.Say("b", "hello") }},
			{"a delivery", "", call(ann, "read", `{"room":"b","delivered":99}`)},
			{"a state key", "", call(bob, "state.set", `{"room":"b","key":"k","data":1}`)},
			{"the choice of another user", "", call(bob, "list.set", `{"room":"a","pinned":true}`)},
			{"a read mark", "b", call(ann, "read", `{"room":"b","seq":99}`)},
			{"a choice", "a", call(ann, "list.set", `{"room":"a","pinned":true}`)},
			{"a new room", "dm~ann~bob", func() { bob.Say("dm~ann~bob", "psst") }},
			{"a renamed peer", "dm~ann~bob", call(bob, "user.set", `{"user":"bob","name":"Bob"}`)},
			{"a mute", "a", call(bob, "mod.mute", `{"room":"a","user":"ann","seconds":10}`)},
			{"its end", "a", func() { sim.Sleep(t, 10*time.Second); bob.Say("other", "the log time moves") }},
			{"a ttl", "c", func() { bob.Say("c", `{"data":"soon gone","ttl":10}`) }},
			{"its end", "c", func() { sim.Sleep(t, 10*time.Second) }},
			{"a missed removal", "reset dm~ann~bob b a", call(bob, "mod.ban", `{"room":"c","user":"ann"}`)},
			{"an erased user", "dm~ann~bob b a", call(admin, "user.delete", `{"user":"bob","mode":"erase"}`)},
			{"a restart", "", func() { c.Nodes[1].Restart() }},
			{"an unknown token", "reset dm~ann~bob b a", func() { l.token = "s-newer" }},
		} {
			step.do()
			sim.Sleep(t, time.Second)
			l.expect(step.what, l.connect(c.Nodes[i%3], mqtttest.Options{Flavour: mqtttest.Flavours[i%len(mqtttest.Flavours)]}), step.want)
			l.check(ann)
			l.Cut()
		}
		l.expect("the token of another user", l.connect(c.Nodes[0], mqtttest.Options{User: "eve"}), "reset")
	})
}

func TestChangesReplaceOtherTopics(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		ann, bob := withRooms(t, n, "a")
		released := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "released"})
		released.Subscribe("chat/me/#", "chat/me/+", "chat/+/changes")
		l := newSyncedList(t)
		l.connect(n, mqtttest.Options{Keep: true}, "chat/me/#")
		read := func(readers ...*mqtttest.Client) {
			t.Helper()
			bob.Say("a", "hello")
			chat.Call(t, ann, "read", `{"room":"a","seq":99}`)
			for _, c := range readers {
				if got := c.Next().TopicName + " " + c.Next().TopicName; got != "chat/me/read chat/me/rooms" {
					t.Fatal(got)
				}
			}
		}
		read(released)
		l.check(ann)

		l.Client = mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "phone", Keep: true})
		l.expect("a resumed session", l.update(), "reset a")
		l.Unsubscribe(changesTopic)
		read(released, l.Client)
		sim.Sleep(t, 2*time.Second)
		chat.ExpectNothing(t, l.Client)
		chat.ExpectNothing(t, released)
	})
}

func TestBusyRoomDelaysNoOtherChanges(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		ann, bob := withRooms(t, n, "busy", "quiet")
		l := newSyncedList(t)
		l.connect(n, mqtttest.Options{})
		for _, step := range []struct {
			rooms, want      string
			earliest, latest time.Duration
		}{
			{"busy", "busy", 0, 50 * time.Millisecond},
			{"busy busy busy", "busy", 700 * time.Millisecond, 1300 * time.Millisecond},
			{"busy quiet", "busy quiet", 0, 50 * time.Millisecond},
		} {
			began := time.Now()
			for room := range strings.FieldsSeq(step.rooms) {
				bob.Say(room, "hello")
			}
			l.expect(step.rooms, l.update(), step.want)
			sim.ExpectTime(t, step.rooms, began, step.earliest, step.latest)
		}
		l.check(ann)
	})
}

func TestChangesFollowExpiry(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		ann, bob := withRooms(t, n, "a")
		l := newSyncedList(t)
		for _, payload := range []string{`{"data":"one","ttl":5}`, `{"data":"two","ttl":10}`, "this one hides their times"} {
			bob.Say("a", payload)
		}
		began := time.Now()
		for _, ttl := range []time.Duration{5 * time.Second, 10 * time.Second} {
			l.connect(n, mqtttest.Options{})
			l.expect("an expiry", l.update(), "a")
			sim.ExpectTime(t, "its update", began, ttl-50*time.Millisecond, ttl+300*time.Millisecond)
			l.check(ann)
		}
	})
}

func TestChangesFitTheClient(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.messages_per_second=0", "limits.message=8KiB", "limits.connection_bytes=64KiB"}})
		ann, bob := withRooms(t, n, strings.Fields("a b c d e f g h")...)
		small := mqtttest.Options{Flavour: mqtttest.Flavours[1], Properties: func(p *packets.Properties) { p.MaximumPacketSize = 600 }}
		l := newSyncedList(t)
		l.expect("small packets", l.connect(n, small), "reset h g f e d c b a")
		l.check(ann)

		chat.Call(t, bob, "room.set", `{"room":"a","attributes":{"topic":"`+strings.Repeat("x", 3000)+`"}}`)
		l.expect("a row that is too large", l.update(), "")
		l.expect("its token", l.connect(n, mqtttest.Options{ReadBuffer: 4096}), "reset h g f e d c b a")

		l.Pause()
		const changes = 100
		for i := range changes {
			chat.Call(t, ann, "list.set", fmt.Sprintf(`{"room":"a","pinned":%t}`, i%2 == 1))
			sim.Sleep(t, 100*time.Millisecond)
		}
		l.Unpause()
		if sim.Sleep(t, time.Second); l.Waiting() > changes/2 {
			t.Errorf("%d updates have waited for a full socket", l.Waiting())
		}
		l.check(ann)
	})
}

func TestChangesRefusals(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.rooms_per_user=1"}})
		for _, user := range []string{"bob", "cat", "dan"} {
			chat.Caller(t, n, mqtttest.Flavours[1], user).Say("dm~ann~"+user, "hello")
		}
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "phone"})
		c.Subscribe("chat/me/error")
		for filter, code := range map[string]string{
			changesTopic: "limit", "$since/7/" + changesTopic: "bad_payload", "$since/s-AA/chat/rooms/a/#": "bad_payload",
		} {
			c.SubscribeAs(nil, mqtttest.Filter{Filter: filter})
			if got := string(c.Next().Payload); !strings.Contains(got, `"code":"`+code+`"`) {
				t.Errorf("%s: got %s, want %s", filter, got, code)
			}
		}
	})
}

// TestChangesAtRandom cuts an app off between any two updates, while its list changes and its node fails or falls behind.
func TestChangesAtRandom(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		seed := rand.Uint64()
		t.Log("seed", seed)
		rng := rand.New(rand.NewPCG(seed, 0))
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true, ShortLog: true, Set: []string{"limits.messages_per_second=0"}})
		ann, bob := withRooms(t, c.Nodes[0], "a", "b", "c")
		l, at := newSyncedList(t), c.Nodes[1]
		l.connect(at, mqtttest.Options{})
		for range scale.Of(40, 300) {
			for range rng.IntN(6) {
				changeListAtRandom(t, rng, ann, bob)
			}
			for sim.Sleep(t, time.Duration(rng.IntN(60))*time.Millisecond); l.Waiting() > 0 && rng.IntN(4) > 0; {
				l.update()
			}
			switch fault := rng.IntN(12); {
			case fault == 0:
				c.Isolate(at)
				for range 100 { // more than a short log keeps
					changeListAtRandom(t, rng, ann, bob)
				}
				c.Heal()
				index := c.Nodes[0].Store().Revision().Index
				sim.Eventually(t, "the node has caught up", func() bool { return at.Store().Revision().Index >= index })
			case fault == 1:
				c.PowerCut(rng, func() { changeListAtRandom(t, rng, ann, bob) }, at)
				fallthrough
			case fault < 9:
				at = c.Nodes[1+rng.IntN(2)]
				l.connect(at, mqtttest.Options{})
			}
			l.check(ann)
		}
	})
}

// changeListAtRandom tries one change. The rules of the room may refuse it.
func changeListAtRandom(t *testing.T, rng *rand.Rand, ann, bob *mqtttest.Client) {
	t.Helper()
	actions := slices.Concat(slices.Repeat([]string{`bob text {"data":"#","mentions":["ann"]}`, `ann read {@,"seq":#}`, `ann room.join {@}`}, 3), []string{
		`ann text #`, `bob edit {"target":#,"data":"edited"}`, `bob delete {"target":#,"data":{}}`, `ann room.leave {@}`, `ann room.clear {@}`,
		`ann list.set {@,"archived":?,"marked_unread":?}`, `ann push.room {@,"notify":"none"}`, `bob user.set {"user":"bob","name":"Bob #"}`,
		`bob room.set {@,"name":"Room #","history":"joined"}`, `bob mod.role {@,"user":"ann","role":"operator"}`, `bob room.invite {@,"user":"u#"}`,
		`bob mod.mute {@,"user":"ann"}`, `bob mod.ban {@,"user":"ann"}`, `bob mod.unban {@,"user":"ann"}`, `bob room.delete {@}`,
	})
	room := []string{"a", "b", "c", "dm~ann~bob"}[rng.IntN(4)]
	fill := strings.NewReplacer("@", `"room":"`+room+`"`, "#", fmt.Sprint(1+rng.IntN(30)), "?", fmt.Sprint(rng.IntN(2) == 0))
	part := strings.SplitN(fill.Replace(actions[rng.IntN(len(actions))]), " ", 3)
	c := map[string]*mqtttest.Client{"ann": ann, "bob": bob}[part[0]]
	if slices.Contains([]string{"text", "edit", "delete"}, part[1]) {
		c.Publish(mqtttest.Message(chat.SendTopic(room)+"/"+part[1], part[2], 1))
	} else if r := chat.TryCall(t, c, part[1], part[2]); r.Error.Code == "unsupported" || strings.Contains(r.Error.Detail, "unknown field") {
		t.Fatal(part, r.Error)
	}
}

func TestDirectRoomReturnsWhenItsBanRunsOut(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		ann, bob := withRooms(t, n)
		bob.Say("dm~ann~bob", "hello")
		var lists []*syncedList
		var followers []*mqtttest.Client
		follow := func(device string) {
			l, c := newSyncedList(t), mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"})
			l.connect(n, mqtttest.Options{ClientID: device})
			c.Subscribe("chat/me/rooms")
			lists, followers = append(lists, l), append(followers, c)
		}
		sim.Settle()
		follow("before the ban")
		chat.ExpectTexts(t, n, "admin", "POST /rooms/dm~ann~bob/ban", `{"user":"ann","seconds":10}`, `"changed":true`)
		followers[0].Next() // the removal
		follow("during the ban")
		lists[0].check(ann)
		sim.Sleep(t, 10*time.Second)
		for i, l := range lists {
			l.check(ann)
			if got := string(followers[i].Next().Payload); got != l.rows["dm~ann~bob"] {
				t.Errorf("me/rooms has %s, and me/changes %s", got, l.rows)
			}
		}
	})
}
