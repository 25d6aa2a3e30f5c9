package node

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestKeepAlive checks that a client is disconnected after one and a half times its keep-alive without a packet (MQTT
// 5, 3.1.2.10).
func TestKeepAlive(t *testing.T) {
	t.Parallel()
	n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.keepalive_min=0"}})
	for _, as := range mqtttest.Flavours {
		t.Run(as.String(), func(t *testing.T) {
			t.Parallel()
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), KeepAlive: 1})
			if got := c.Ended(); got != chat.V5Reason(as, 0x8d) {
				t.Errorf("ended with %#x", got)
			}
		})
	}
}

// TestStalledConnectionIsCutAndComesBack checks that a socket that takes nothing for limits.stalled is closed. The
// session continues where it stopped.
func TestStalledConnectionIsCutAndComesBack(t *testing.T) { // not parallel: a pause of a second would end its connections
	n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.stalled=1s", "limits.message=64KiB", "limits.connection_bytes=64KiB"}})
	for _, as := range mqtttest.Flavours {
		t.Run(as.String(), func(t *testing.T) {
			room := chat.Room(t)
			o := mqtttest.Options{Flavour: as, User: "slow", ClientID: as.String(), Keep: true, ReadBuffer: 128 << 10, Manual: true}
			slow := mqtttest.Dial(t, n.At(), o)
			slow.Subscribe(chat.MsgFilter(room))
			slow.Pause()
			alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: as.String()})
			before := n.Metric("madang_stalled_closed_total")
			text := strings.Repeat("x", 60<<10)
			const total = 200
			for range total {
				alice.Say(room, text)
			}
			sim.Eventually(t, "the connection is closed", func() bool { return n.Metric("madang_stalled_closed_total") > before })
			slow.Cut()
			o.Manual = false
			chat.Collect(t, mqtttest.Dial(t, n.At(), o), room, 1, total)
		})
	}
}
