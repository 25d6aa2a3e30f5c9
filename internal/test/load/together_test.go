//go:build real

package load

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestSendsTogether checks that readers of one or several rooms get every message once and in order, with both
// versions, both QoS and all transports. This must hold with and without shared system calls, and the metric must say
// whether there were any. Only real sockets can share a call.
func TestSendsTogether(t *testing.T) {
	t.Parallel()
	batch, err := transport.NewBatch()
	if err == nil {
		_ = batch.Close()
	}
	for _, on := range []bool{true, false} {
		t.Run(fmt.Sprint("io_uring=", on), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{fmt.Sprint("node.io_uring=", on)}})
			alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"})
			alice.Say("one", "made")
			alice.Say("two", "made")
			var readers []*mqtttest.Client
			for i := range 40 {
				c := mqtttest.Dial(t, n.At(), mqtttest.Options{
					Flavour: mqtttest.Flavours[i%len(mqtttest.Flavours)], User: fmt.Sprint("reader", i), ClientID: "r",
				})
				c.SubscribeAs(nil, mqtttest.Filter{Filter: "chat/rooms/one/msg/#", Qos: byte(i / 8 % 2)})
				if i%4 == 0 { // messages for these may be queued, since both rooms may be swept at once
					c.SubscribeAs(nil, mqtttest.Filter{Filter: "chat/rooms/two/msg/#", Qos: 1})
				}
				readers = append(readers, c)
			}
			const count = 50
			for i := range count {
				alice.Say("two", fmt.Sprint(i))
				alice.Say("one", fmt.Sprint(i))
			}
			for i, c := range readers {
				next := map[string]int{}
				all := count
				if i%4 == 0 {
					all *= 2
				}
				for range all {
					e := chat.Parse(t, c.Next())
					if want := fmt.Sprint(next[e.Room]); e.Text() != want {
						t.Fatalf("reader %d got %q of %s, want %q", i, e.Text(), e.Room, want)
					}
					next[e.Room]++
				}
			}
			together := n.Metric("madang_sends_together_total")
			if want := on && err == nil; (together > 0) != want {
				t.Errorf("%v sends shared a call; shared: %v (%v)", together, want, err)
			}
		})
	}
}
