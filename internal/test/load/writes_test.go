//go:build real

package load

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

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
