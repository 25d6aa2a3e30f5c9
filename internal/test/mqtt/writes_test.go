package mqtt

import (
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestWritesPerMessage checks that a message costs the same however many readers are online or offline: one command,
// and the same number of keys. It needs simulated time, since a reader that lags for seconds costs writes.
func TestWritesPerMessage(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name         string
		absent, live int
	}{
		{"nobody", 0, 0}, {"absent sessions", scale.Of(100, 1000), 0}, {"live sessions", 0, scale.Of(1000, 10_000)},
	} {
		sim.Run(t, tc.name, func(t *testing.T) {
			sim.Only(t)
			n := testcluster.Start(t, testcluster.Options{})
			const room, messages = "r", 50
			for _, c := range subscribeSessions(t, n, room, tc.absent) {
				c.Disconnect()
			}
			readers := subscribeSessions(t, n, room, tc.live)
			alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"})
			sim.Sleep(t, 2*time.Minute) // connections and subscriptions cause delayed writes, which must not count
			for i := range tc.absent {
				s, err := n.Store().Session(chat.SessionID(fmt.Sprint("reader", i), "phone"))
				if err != nil || s == nil || s.Connected || len(s.Filters) != 1 {
					t.Fatalf("absent session %d: %+v, %v", i, s, err)
				}
			}

			log, store := n.Node().Stats(), n.Store().Stats()
			for seq := uint64(1); seq <= messages; seq++ {
				alice.Say(room, "hello") // one at a time: messages in one batch would hide the cost of each
				sim.Sleep(t, 300*time.Millisecond)
				for _, c := range readers {
					chat.Collect(t, c, room, seq, 1)
				}
			}
			sim.Sleep(t, 10*time.Second)

			const periodic = 10 // extra commands allowed in these 25 s; the node commits session positions every 5 s
			commands, keys := n.Node().Stats().Answered-log.Answered, n.Store().Stats().BatchKeys-store.BatchKeys
			t.Logf("%d messages: %d commands in the log, %d keys in the store", messages, commands, keys)
			if commands > messages+periodic {
				t.Errorf("%d commands for %d messages", commands, messages)
			}
			// Entry, head, numbering, answers, applied index, chain, usage and the writer's mark
			// (storage.TestWritesPerMessage). The new room takes five more, and so does each periodic command.
			if want := 8*messages + 5 + 5*(commands-messages); keys > want {
				t.Errorf("%d keys, want at most %d", keys, want)
			}
		})
	}
}

// subscribeSessions connects count users, each with a stored session and a subscription to the room.
func subscribeSessions(t *testing.T, n *testcluster.Node, room string, count int) []*mqtttest.Client {
	t.Helper()
	clients := make([]*mqtttest.Client, count)
	for i := range clients {
		clients[i] = mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprint("reader", i), ClientID: "phone", Keep: true})
		clients[i].Subscribe(chat.MsgFilter(room))
	}
	return clients
}
