//go:build real

package load

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// placesSpare is how many commands are allowed besides the messages: the positions of all live sessions are committed
// together every 5 s.
const placesSpare = 20

// TestWritesPerMessage checks that a message costs the same however many readers are online or offline: one command,
// and the same number of keys.
func TestWritesPerMessage(t *testing.T) {
	for _, tc := range []struct {
		name         string
		absent, live int
	}{
		{"nobody", 0, 0}, {"absent sessions", size(1000), 0}, {"live sessions", 0, size(10_000)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			descriptors(t, tc.live+1500)
			n := testcluster.Start(t, testcluster.Options{})
			const room, messages = "r", 50
			stayAway(t, n, room, tc.absent)
			r := startReaders(t, readersOrder{At: n.At().MQTT, Room: room, Count: tc.live, Messages: messages})
			r.expect("ready")
			alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"})
			sim.Eventually(t, "the log knows when all were active", func() bool { // a cost of connections, not of messages
				for i := range tc.absent {
					if at, err := n.Store().LastActive("chat", fmt.Sprint("away", i)); err != nil || at == 0 {
						return false
					}
				}
				for i := range tc.live {
					if at, err := n.Store().LastActive("chat", fmt.Sprint("reader", i)); err != nil || at == 0 {
						return false
					}
					s, err := n.Store().Session(chat.SessionID(fmt.Sprint("reader", i), "phone"))
					if err != nil || s == nil || len(s.Lag) > 0 { // the position that a SUBSCRIBE keeps is deleted within seconds
						return false
					}
				}
				at, err := n.Store().LastActive("chat", "alice")
				return err == nil && at > 0
			})
			log, store := n.Node().Stats(), n.Store().Stats()
			sent := n.Metric("madang_publishes_sent_total")
			for range messages {
				alice.Say(room, "hello") // one at a time: messages in one batch would hide the cost of each
				sent += float64(tc.live)
				sim.Eventually(t, "everybody has it", func() bool { // a session that lags for seconds would cost writes
					return n.Metric("madang_publishes_sent_total") >= sent
				})
			}
			r.expect("done")
			logAfter, storeAfter := n.Node().Stats(), n.Store().Stats()
			commands := logAfter.Answered - log.Answered
			keys := float64(storeAfter.BatchKeys-store.BatchKeys) / messages
			t.Logf("%d messages: %d commands in the log, %.2f keys per message in the store", messages, commands, keys)
			if commands > messages+placesSpare {
				t.Errorf("%d commands for %d messages", commands, messages)
			}
			// Entry, head, numbering, answers, applied index, chain and the writer's mark (storage.TestWritesPerMessage).
			// The new room takes five more, and so does each periodic command. One of these may still lack its answer.
			if want := 7*messages + 5 + 5*(commands-messages+1); storeAfter.BatchKeys-store.BatchKeys > want {
				t.Errorf("%.2f keys per message, want %d in all", keys, want)
			}
		})
	}
}

// stayAway creates count stored sessions with a subscription to the room and without a connection.
func stayAway(t testing.TB, n *testcluster.Node, room string, count int) {
	t.Helper()
	for i := range count {
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprint("away", i), ClientID: "phone", Keep: true})
		c.Subscribe(chat.MsgFilter(room))
		c.Disconnect()
		sim.Eventually(t, "the session waits", func() bool {
			s, err := n.Store().Session(chat.SessionID(fmt.Sprint("away", i), "phone"))
			return err == nil && s != nil && !s.Connected && len(s.Filters) == 1
		})
	}
}

// TestPublishersShareSyncs checks that many publishers share an fsync: each fsync must write more than ten of their
// messages.
func TestPublishersShareSyncs(t *testing.T) {
	n := testcluster.Start(t, testcluster.Options{})
	const publishers, each = 64, 500
	var clients []*mqtttest.Client
	for i := range publishers {
		clients = append(clients, mqtttest.Dial(t, n.At(), mqtttest.Options{
			Flavour: mqtttest.Flavours[i%4], User: fmt.Sprint("u", i), ClientID: "phone",
		}))
	}
	commands, syncs := n.Metric("madang_log_commands_total"), n.Metric("madang_log_syncs_total")
	errs := make(chan error, publishers)
	for _, c := range clients {
		go func() { errs <- publishMany(c, "r", each) }()
	}
	for range publishers {
		if err := <-errs; err != nil {
			t.Fatal(err)
		}
	}
	commands, syncs = n.Metric("madang_log_commands_total")-commands, n.Metric("madang_log_syncs_total")-syncs
	t.Logf("%.0f acknowledgements, %.0f fsyncs: %.1f per fsync", commands, syncs, commands/syncs)
	if commands < publishers*each || commands/syncs < 10 {
		t.Errorf("%.0f acknowledgements with %.0f fsyncs", commands, syncs)
	}
}

// publishMany publishes messages with up to 20 in flight.
func publishMany(c *mqtttest.Client, room string, count int) error {
	const window = 20
	var open []uint16
	for i := range count + window {
		if i < count {
			id, err := c.Send(mqtttest.Message(chat.SendTopic(room), "hello", 1))
			if err != nil {
				return err
			}
			open = append(open, id)
		}
		if i >= window {
			if ack, err := c.Outcome(open[0], 1); err != nil || ack.ReasonCode >= 0x80 {
				return fmt.Errorf("publish: %#x, %w", ack.ReasonCode, err)
			}
			open = open[1:]
		}
	}
	return nil
}
