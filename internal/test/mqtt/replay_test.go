package mqtt

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// replays are the ways to ask for earlier messages.
var replays = []struct {
	name string
	last bool
	ask  func(t testing.TB, c *mqtttest.Client, version byte, room string, n uint64)
}{
	{"last", true, func(t testing.TB, c *mqtttest.Client, _ byte, room string, n uint64) {
		c.Subscribe(fmt.Sprintf("$last/%d/%s", n, chat.MsgFilter(room)))
	}},
	{"since", false, func(t testing.TB, c *mqtttest.Client, _ byte, room string, n uint64) {
		c.Subscribe(fmt.Sprintf("$since/%d/%s", n, chat.MsgFilter(room)))
	}},
	{"user property", false, func(t testing.TB, c *mqtttest.Client, version byte, room string, n uint64) {
		if version != mqtttest.V5 {
			c.Subscribe(fmt.Sprintf("$since/%d/%s", n, chat.MsgFilter(room)))
			return
		}
		ack := c.SubscribeAs(func(p *packets.Properties) {
			p.User = []packets.UserProperty{{Key: "since", Val: strconv.FormatUint(n, 10)}}
		}, mqtttest.Filter{Filter: chat.MsgFilter(room), Qos: 1})
		if ack.ReasonCodes[0] != 1 {
			t.Fatalf("refused: %#x %s", ack.ReasonCodes[0], ack.Properties.ReasonString)
		}
	}},
	{"rpc", false, func(t testing.TB, c *mqtttest.Client, _ byte, room string, n uint64) {
		c.Subscribe(chat.MsgFilter(room))
		c.Publish(mqtttest.Message("chat/me/rpc/replay", fmt.Sprintf(`{"params":{"room":%q,"since":%d}}`, room, n), 1))
	}},
}

// talkMeanwhile sends n messages to a room, one after the other, while the caller continues. It returns a function that
// waits for the last answer.
func talkMeanwhile(t *testing.T, c *mqtttest.Client, room string, n int) (wait func()) {
	var talking sync.WaitGroup
	talking.Go(func() {
		for range n {
			if _, err := c.TryPublish(mqtttest.Message(chat.SendTopic(room), "live", 1)); err != nil {
				t.Error(err)
				return
			}
		}
	})
	return talking.Wait
}

// TestReplaySeam replays a room during a stream of messages. There must be no gap and no repeat between the replay and
// the live messages, with any kind of replay.
func TestReplaySeam(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		room := chat.Room(t)
		talker := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "talker"})
		chat.Fill(t, talker, room, 0, 300)
		round := 0
		rapid.Check(noDeadline{t}, func(rt *rapid.T) {
			round++
			as := rapid.SampledFrom(mqtttest.Flavours).Draw(rt, "flavour")
			how := rapid.SampledFrom(replays).Draw(rt, "how")
			kept := rapid.Bool().Draw(rt, "kept session")
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{
				Flavour: as, User: "bob", ClientID: fmt.Sprint(as, round), Keep: kept,
			})
			defer c.Disconnect()
			const live = 40
			head := chat.HeadSeq(t, n, room)
			defer talkMeanwhile(t, talker, room, live)()
			var from uint64
			if how.last {
				how.ask(t, c, as.Version, room, rapid.Uint64Range(1, 250).Draw(rt, "n"))
			} else {
				from = head - rapid.Uint64Range(1, 299).Draw(rt, "behind")
				how.ask(t, c, as.Version, room, from)
				from++
			}
			first := chat.Parse(t, c.Next())
			for how.name == "rpc" && first.Seq != from { // entries of the subscription that came before the replay
				first = chat.Parse(t, c.Next())
			}
			if from != 0 && first.Seq != from {
				rt.Fatalf("begins with %d, want %d", first.Seq, from)
			}
			chat.Collect(t, c, room, first.Seq+1, int(head+live-first.Seq))
		})
	})
}

// TestReplayLastCounts checks that $last delivers exactly the last n messages.
func TestReplayLastCounts(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a"})
		chat.Fill(t, alice, room, 0, 30)
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: "b"})
		c.Subscribe("$last/20/" + chat.MsgFilter(room))
		chat.Collect(t, c, room, 11, 20)
		chat.ExpectNothing(t, c)
		c.Subscribe("$since/25/" + chat.MsgFilter(room)) // the same subscription, set back again
		chat.Collect(t, c, room, 26, 5)
		alice.Say(room, "live")
		chat.Collect(t, c, room, 31, 1)
		c.Unsubscribe("$last/3/" + chat.MsgFilter(room)) // any form of the filter ends the subscription
		alice.Say(room, "unheard")
		chat.ExpectNothing(t, c)
		c.Subscribe(chat.MsgFilter(room)) // without a replay: messages from now on
		alice.Say(room, "heard")
		chat.Collect(t, c, room, 33, 1)
	})
}

// TestSyncAndReplies checks that me/sync reports the position of a cursor, in order with the entries, and that me/reply
// answers calls.
func TestSyncAndReplies(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a"})
		chat.Fill(t, alice, room, 0, 10)
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: "b"})
		c.Subscribe("chat/me/sync", "chat/me/reply")
		c.Subscribe("$since/6/" + chat.MsgFilter(room))
		chat.Collect(t, c, room, 7, 4)
		sync := c.Next()
		var s struct {
			Room     string `json:"room"`
			From, To uint64
			Gap      bool
			First    uint64
			Live     bool
			Skipped  map[string]int
		}
		if err := json.Unmarshal(sync.Payload, &s); err != nil || sync.TopicName != "chat/me/sync" {
			t.Fatalf("%s %s: %v", sync.TopicName, sync.Payload, err)
		}
		if s.Room != room || s.From != 7 || s.To != 10 || s.Gap || !s.Live || s.First != 1 || s.Skipped["expired"] != 0 {
			t.Errorf("me/sync %s", sync.Payload)
		}
		for i, call := range []struct{ method, payload, want string }{
			{"replay", `{"id":1,"params":{"room":"` + room + `","last":2}}`, `{"id":1,"ok":true,"result":{"from":9,"head":10,"room":"` + room + `"}}`},
			{"replay", `{"id":"2","params":{"room":"` + room + `"}}`, `{"id":"2","ok":false,`},
			{"replay", `{"id":"3","params":{"room":"nowhere","since":1}}`, `{"id":"3","ok":false,`},
			{"session.set", `{"id":4,"params":{"backlog":5,"focus":["general"]}}`, `{"id":4,"ok":true,"result":{"backlog":5,"focus":["general"]}}`},
			{"no.such", `{"id":5}`, `{"id":5,"ok":false,`},
			{"whoami", `{"id":6}`, `{"id":6,"ok":true,"result":{"user":"bob",`},
			{"whoami", `not json`, `{"ok":false,`},
		} {
			c.Publish(mqtttest.Message("chat/me/rpc/"+call.method, call.payload, 1))
			for {
				pk := c.Next()
				if pk.TopicName != "chat/me/reply" { // an entry of the replay
					continue
				}
				if got := string(pk.Payload); len(got) < len(call.want) || got[:len(call.want)] != call.want {
					t.Errorf("call %d: got %s, want %s", i, got, call.want)
				}
				break
			}
		}
	})
}

// TestReplyCorrelation checks with v5 that an answer has the Correlation Data of its call. A repeated id gets the same
// answer and has no second effect.
func TestReplyCorrelation(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b"})
		c.Subscribe("chat/me/reply")
		call := mqtttest.Message("chat/me/rpc/room.create", `{"id":"x","params":{"room":"mine","kind":"private"}}`, 1)
		call.Properties.CorrelationData, call.Properties.ResponseTopic = []byte{0, 1, 2}, "elsewhere"
		c.Publish(call)
		first := c.Next()
		c.Publish(call)
		second := c.Next()
		if string(first.Payload) != string(second.Payload) || first.TopicName != "chat/me/reply" {
			t.Errorf("two answers to one call:\n%s\n%s", first.Payload, second.Payload)
		}
		if string(second.Properties.CorrelationData) != "\x00\x01\x02" {
			t.Errorf("correlation data %v", second.Properties.CorrelationData)
		}
	})
}

// TestReplayLastLeavesOutWhatIsGone checks that $last/6 delivers six messages even if newer ones have expired, were
// replaced or have another type.
func TestReplayLastLeavesOutWhatIsGone(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a"})
		chat.Fill(t, alice, room, 0, 8)
		alice.Say(room, `{"data":{"text":"expires"},"ttl":1}`)
		for range 3 {
			alice.Say(room, `{"data":{"text":"newest"},"collapse_key":"k"}`)
		}
		alice.Publish(mqtttest.Message(chat.SendTopic(room)+"/photo", "of another type", 1))
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: "b"})
		sim.Eventually(t, "the message has expired", func() bool {
			e, err := n.Store().View(chat.RoomKey(room)).Page(9, 9, 1, 1<<20)
			return err == nil && len(e) == 1 && e[0].Expiry <= n.Store().Now()
		})
		c.Subscribe("$last/6/chat/rooms/" + room + "/msg/text")
		var got []uint64
		for range 6 {
			got = append(got, chat.Parse(t, c.Next()).Seq)
		}
		if want := []uint64{4, 5, 6, 7, 8, 12}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		chat.ExpectNothing(t, c)
	})
}
