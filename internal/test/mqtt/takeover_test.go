package mqtt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestReconnecting200Times lets a device reconnect quickly under load. It must lose no subscription and no message, and
// each older connection must end.
func TestReconnecting200Times(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		const room, times = "take", 200
		talker := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "talker"})
		talker.Say(room, "first")
		var conns []*mqtttest.Client
		for i := range times {
			wait := talkMeanwhile(t, talker, room, 5)
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{
				Flavour: mqtttest.Flavours[i%len(mqtttest.Flavours)], User: "bob", ClientID: "phone", Keep: true,
			})
			if c.Connack.SessionPresent != (i > 0) {
				t.Fatalf("connection %d: session present %v", i, c.Connack.SessionPresent)
			}
			if i == 0 {
				c.Subscribe(chat.MsgFilter(room))
			}
			conns = append(conns, c)
			wait()
		}
		last := conns[times-1]
		top := chat.HeadSeq(t, n, room)
		got := map[uint64]bool{}
		newest := uint64(0)
		for i, c := range conns[:times-1] {
			want := byte(0)
			if mqtttest.Flavours[i%len(mqtttest.Flavours)].Version == mqtttest.V5 {
				want = 0x8e
			}
			if reason := c.Ended(); reason != want {
				t.Fatalf("connection %d ended with %#x, want %#x", i, reason, want)
			}
		}
		for i, c := range conns {
			prev := uint64(0)
			for c != last || newest < top {
				if c != last && c.Waiting() == 0 {
					break
				}
				e := chat.Parse(t, c.Next())
				if prev != 0 && e.Seq != prev+1 {
					t.Fatalf("connection %d: %d after %d", i, e.Seq, prev)
				}
				prev = e.Seq
				got[e.Seq] = true
				newest = max(newest, e.Seq)
			}
		}
		for seq := slices.Min(slices.Collect(maps.Keys(got))); seq <= top; seq++ {
			if !got[seq] {
				t.Fatalf("entry %d of %d reached no connection", seq, top)
			}
		}
		sim.Eventually(t, "one connection is left", func() bool { return n.Broker().Connections() == 2 })
	})
}

// TestClientIDsAreScopedToUsers checks that two users with the same client id have separate sessions.
func TestClientIDsAreScopedToUsers(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		var all []*mqtttest.Client
		for i := range 3 {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: fmt.Sprintf("u%d-%v", i, as), ClientID: "same", Keep: true})
			if c.Connack.SessionPresent {
				t.Errorf("user %d has somebody else's session", i)
			}
			c.Subscribe(chat.MsgFilter(room))
			all = append(all, c)
		}
		all[0].Say(room, "hello")
		for _, c := range all {
			chat.Collect(t, c, room, 1, 1)
			if !c.Alive() {
				t.Error("a connection was taken over by another user")
			}
		}
	})
}

// TestSessionPresent checks that a session ends with its connection, after its expiry, or with a clean start, and that
// the session present flag agrees.
func TestSessionPresent(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{})
			room := "r"
			o := mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true}
			dial := func(present bool) *mqtttest.Client {
				t.Helper()
				c := mqtttest.Dial(t, n.At(), o)
				if c.Connack.SessionPresent != present {
					t.Errorf("session present %v, want %v", c.Connack.SessionPresent, present)
				}
				return c
			}
			c := dial(false)
			c.Subscribe(chat.MsgFilter(room))
			c.Disconnect()
			dial(true).Cut()
			dial(true).Disconnect()
			o.Keep = false // a clean session deletes the stored one
			dial(false).Disconnect()
			o.Keep = true
			dial(false).Disconnect()
			dial(true).Disconnect()
			if as.Version != mqtttest.V5 {
				return
			}
			// Clean Start 0 with expiry 0 continues the stored session for the last time.
			o.Keep, o.Resume = false, true
			dial(true).Disconnect()
			dial(false).Disconnect()
		})
	}
}

// TestTakeoverHasAReason checks that a client whose client id is used again learns why it is disconnected, on one node and
// on several. Otherwise two browser tabs with one id end each other's connection for ever, and nobody knows why.
func TestTakeoverHasAReason(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		for _, keep := range []bool{false, true} {
			o := mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "tab", Keep: keep}
			first := mqtttest.Dial(t, nodes[0].At(), o)
			mqtttest.Dial(t, nodes[len(nodes)-1].At(), o)
			if reason := first.Ended(); reason != 0x8e || !strings.Contains(first.Why(), "client id") {
				t.Errorf("ended with %#x %q", reason, first.Why())
			}
		}
	})
}
