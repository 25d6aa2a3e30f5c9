package mqtt

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestKeepAlive checks that a client is disconnected after one and a half times its keep-alive without a packet (MQTT
// 5, 3.1.2.10). A packet starts that time again.
func TestKeepAlive(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", KeepAlive: 10})
		sim.Sleep(t, 14*time.Second)
		if err := c.Ping(); err != nil {
			t.Fatal(err)
		}
		expectSilenceEnds(t, c, as, 15*time.Second)
	})
}

// expectSilenceEnds checks that the broker ends a connection for its keep-alive, the given time from now.
func expectSilenceEnds(t *testing.T, c *mqtttest.Client, as mqtttest.Flavour, after time.Duration) {
	t.Helper()
	began := clock.Now()
	if got := c.Ended(); got != chat.V5Reason(as, 0x8d) {
		t.Errorf("ended with %#x", got)
	}
	sim.ExpectTime(t, "the silent client is disconnected", began, after, after+lookEvery)
}

// lookEvery is the longest time between two checks of a connection's timeouts.
const lookEvery = time.Second

// TestStalledConnectionIsCutAndComesBack checks that a socket that takes nothing for limits.stalled is closed. The
// session continues where it stopped.
func TestStalledConnectionIsCutAndComesBack(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.message=64KiB", "limits.connection_bytes=64KiB"}})
			room := chat.Room(t)
			o := mqtttest.Options{Flavour: as, User: "slow", ClientID: as.String(), Keep: true, ReadBuffer: 128 << 10, Manual: true}
			slow := mqtttest.Dial(t, n.At(), o)
			slow.Subscribe(chat.MsgFilter(room))
			slow.Pause()
			alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice"}) // inflating her text would take time
			before := n.Metric("madang_stalled_closed_total")
			text := strings.Repeat("x", 60<<10)
			const total = 200
			for range total {
				alice.Say(room, text)
			}
			sim.Sleep(t, time.Minute-clock.CoarseTick)
			if n.Metric("madang_stalled_closed_total") != before {
				t.Error("the connection is closed before limits.stalled")
			}
			sim.Sleep(t, clock.CoarseTick+lookEvery)
			if n.Metric("madang_stalled_closed_total") != before+1 {
				t.Error("the connection is open after limits.stalled")
			}
			slow.Cut()
			o.Manual = false
			chat.Collect(t, mqtttest.Dial(t, n.At(), o), room, 1, total)
		})
	}
}
