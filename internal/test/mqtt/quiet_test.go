package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestTTLPassesWhileNothingIsWritten lets a message expire while nothing is written. No node may return it any more by
// any route: pages, searches, replays, streams, room lists and resumed sessions.
func TestTTLPassesWhileNothingIsWritten(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		sim.Only(t)
		owner := chat.OpenRoom(t, nodes, "r")
		chat.Call(t, owner, "room.invite", `{"room":"r","user":"finder"}`) // seq 1
		type reader struct {
			node    *testcluster.Node
			as      mqtttest.Flavour
			token   string
			calls   *mqtttest.Client
			late    *mqtttest.Client
			session mqtttest.Options
		}
		var readers []reader
		for i, as := range mqtttest.Flavours {
			n := nodes[i%len(nodes)]
			r := reader{node: n, as: as, token: chat.Login(t, n, "finder"), calls: chat.Caller(t, n, as, "finder")}
			r.late = mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "late", ClientID: as.String()})
			r.session = mqtttest.Options{Flavour: as, User: "away", ClientID: as.String(), Keep: true}
			away := mqtttest.Dial(t, n.At(), r.session)
			away.Subscribe(chat.MsgFilter("r"), "chat/me/sync")
			away.Disconnect()
			readers = append(readers, r)
		}
		owner.Say("r", "this stays")
		owner.Say("r", `{"data":{"text":"this goes"},"ttl":5}`)
		expires := clock.Now().Add(5 * time.Second)
		sim.Sleep(t, 4900*time.Millisecond)
		given := func(r reader) map[string]string {
			got := map[string]string{}
			for what, params := range map[string]string{
				"history": `{"room":"r"}`, "sync": `{"rooms":{"r":0}}`, "search": `{"q":"this"}`, "rooms.list": `{}`,
			} {
				got[what] = string(chat.Call(t, r.calls, what, params))
			}
			for _, line := range []string{
				"/rooms/r/messages", "/rooms/r/messages?view=log", "/rooms/r/messages?around=3", "/rooms/r/events?after=0&wait=0", "/search?q=this", "/rooms",
			} {
				got[line] = chat.MustRequest(t, r.node, r.token, "GET "+line, "")
			}
			return got
		}
		for _, r := range readers {
			for what, s := range given(r) {
				if !strings.Contains(s, "this goes") {
					t.Errorf("%v: before its time has passed %s is without it: %s", r.as, what, s)
				}
			}
		}

		sim.Sleep(t, clock.Until(expires)+time.Millisecond)
		for i, r := range readers {
			for what, s := range given(r) {
				if strings.Contains(s, "this goes") || !strings.Contains(s, "this stays") {
					t.Errorf("node %d, %v: %s is %s", i%len(nodes), r.as, what, s)
				}
			}
			r.late.Subscribe("$last/1/"+chat.MsgFilter("r"), "chat/rooms/r/head") // an expired message does not count
			for range 2 {                                                         // head may come first
				if got := r.late.Next(); !strings.Contains(string(got.Payload), "this stays") {
					t.Errorf("%v: given %s %s", r.as, got.TopicName, got.Payload)
				}
			}
			chat.ExpectNothing(t, r.late)
			r.late.Subscribe("$since/2/" + chat.MsgFilter("r"))
			chat.ExpectNothing(t, r.late)
		}
		for _, r := range readers { // taking over a session writes to the log
			c := mqtttest.Dial(t, r.node.At(), r.session)
			if e := chat.Parse(t, c.Next()); e.Seq != 2 {
				t.Errorf("%v: a session is given %s", r.as, fmt.Sprint(e))
			}
			if p := positionOf(t, c.Next()); p.SkippedExpired != 1 || !p.Live {
				t.Errorf("%v: me/sync %+v", r.as, p)
			}
			chat.ExpectNothing(t, c)
		}
	})
}

// TestBanEndsWhileNothingIsWritten lets a ban end by the clock, on every node, while nothing is written. Calls work at
// once; before, their retry_after counts down. Subscriptions deliver again within a second, with all kinds of values. A
// client that subscribes or replays again does not wait for that second.
func TestBanEndsWhileNothingIsWritten(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		sim.Only(t)
		owner := chat.OpenRoom(t, nodes, "r")
		owner.Say("r", "before") // seq 1
		type reader struct {
			user      string
			node      *testcluster.Node
			as        mqtttest.Flavour
			token     string
			c, again  *mqtttest.Client
			replaying *mqtttest.Client
		}
		var readers []reader
		for i, as := range mqtttest.Flavours {
			r := reader{user: fmt.Sprint("cat", i), node: nodes[i%len(nodes)], as: as}
			r.token = chat.Login(t, r.node, r.user)
			dial := func(device string, filters ...string) *mqtttest.Client {
				c := mqtttest.Dial(t, r.node.At(), mqtttest.Options{Flavour: as, User: r.user, ClientID: device})
				c.Subscribe(filters...)
				return c
			}
			r.c = dial("values", "chat/rooms/r/meta", "chat/rooms/r/state/#", "chat/rooms/r/live/#", chat.MsgFilter("r"))
			if pk := r.c.Next(); pk.TopicName != "chat/rooms/r/meta" {
				t.Fatalf("%s %s", pk.TopicName, pk.Payload)
			}
			r.again = dial("again", chat.MsgFilter("r"))
			r.replaying = dial("replaying", chat.MsgFilter("r"))
			readers = append(readers, r)
		}
		for _, r := range readers {
			chat.Call(t, owner, "mod.ban", `{"room":"r","user":"`+r.user+`","seconds":30}`)
		}
		ends := clock.Now().Add(30 * time.Second)
		sim.Sleep(t, time.Second)
		retry := func(r reader) (status int, seconds int64) {
			t.Helper()
			got := chat.Request(t, r.node, r.token, "GET /rooms/r/messages", "")
			var p struct {
				RetryAfter int64 `json:"retry_after"`
			}
			_ = json.Unmarshal([]byte(got.Body), &p) // a page has none
			return got.Status, p.RetryAfter
		}
		drain := func(c *mqtttest.Client) { // the events of the other users' bans, which come before its own
			t.Helper()
			if err := c.Ping(); err != nil {
				t.Fatal(err)
			}
			for c.Waiting() > 0 {
				c.Next()
			}
		}
		for _, r := range readers {
			if status, s := retry(r); status != 403 || s != 29 {
				t.Errorf("%v: banned: %d, retry after %d", r.as, status, s)
			}
		}
		chat.Call(t, owner, "mod.pin", `{"room":"r","seq":1}`)
		sim.Sleep(t, clock.Until(ends)-100*time.Millisecond)
		for _, r := range readers {
			if status, s := retry(r); status != 403 || s != 1 {
				t.Errorf("%v: just before the end: %d, retry after %d", r.as, status, s)
			}
			for _, c := range []*mqtttest.Client{r.c, r.again, r.replaying} {
				drain(c)
			}
		}

		last := chat.HeadSeq(t, nodes[0], "r")
		sim.Sleep(t, clock.Until(ends))
		for i, r := range readers {
			if status, _ := retry(r); status != 200 {
				t.Errorf("%v: the ban has ended: %d", r.as, status)
			}
			r.again.Subscribe("$since/0/" + chat.MsgFilter("r"))
			chat.Collect(t, r.again, "r", 1, int(last))
			r.replaying.Publish(mqtttest.Message("chat/me/rpc/replay", `{"params":{"room":"r","since":0}}`, 1))
			chat.Collect(t, r.replaying, "r", 1, int(last))

			// The subscription delivers again once the room's own value comes. From then on it gets everything that is not an
			// entry.
			until := func(topic, holds string) {
				t.Helper()
				for {
					pk := r.c.Next()
					if pk.TopicName == topic {
						if !strings.Contains(string(pk.Payload), holds) {
							t.Errorf("%v: %s %s", r.as, topic, pk.Payload)
						}
						return
					}
					if !strings.Contains(pk.TopicName, "/state/") && !strings.Contains(pk.TopicName, "/live/") { // of other readers
						t.Errorf("%v: %s %s in place of %s", r.as, pk.TopicName, pk.Payload, topic)
					}
				}
			}
			until("chat/rooms/r/meta", `"pinned":[1]`)
			if i == 0 {
				sim.ExpectTime(t, "the subscription delivers", ends, 0, time.Second)
			}
			for _, topic := range []string{fmt.Sprint("chat/rooms/r/state/k", i), fmt.Sprint("chat/rooms/r/live/pos", i, "/owner")} {
				owner.Publish(mqtttest.Message(topic, "1", 1))
				until(topic, "1")
			}
			if got := chat.HeadSeq(t, nodes[0], "r"); got != last {
				t.Fatalf("something was written: %d, %d", got, last)
			}
		}
	})
}

// TestWaitsOfModerationEnd checks that a mute and slow mode refuse a message until their time ends, and no longer.
func TestWaitsOfModerationEnd(t *testing.T) {
	t.Parallel()
	for call, params := range map[string]string{
		"mod.mute": `{"room":"r","user":"ann","seconds":10}`,
		"mod.slow": `{"room":"r","seconds":10}`,
	} {
		sim.Run(t, call, func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{})
			owner := chat.OpenRoom(t, []*testcluster.Node{n}, "r")
			ann := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "ann"})
			chat.Call(t, owner, call, params)
			publish(t, ann, chat.SendTopic("r"), "starts the wait of slow mode")
			sim.Sleep(t, 10*time.Second-time.Millisecond)
			if code, _ := publish(t, ann, chat.SendTopic("r"), "early"); code < 0x80 {
				t.Error("a message is accepted before the wait has ended")
			}
			sim.Sleep(t, time.Millisecond)
			ann.Say("r", "in time")
		})
	}
}
