package mqtt

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestRetained(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		c := dial(t, n, options{Flavour: as})
		values := []packets.Packet{retained("a", "0", 0), retained("a/b", "1", 1), retained("a/b/c", "2", 2)}
		c.send(retained("a/b", "replaced", 2), retained("a/gone", "x", 1), retained("ab", "x", 0), retained("$a/b", "x", 0))
		c.send(values...)
		c.send(message("a/b", "not retained", 0), retained("a/gone", "", 0))
		for range 2 { // a repeated SUBSCRIBE gets them again
			c.on("a/#", 2)
			for _, pk := range values {
				c.expect(pk)
			}
		}
		c.send(retained("a/b/c", "", 1))
		c.expect(message("a/b/c", "", 1))
		c.Disconnect()

		n.Restart()
		c = dial(t, n, options{Flavour: as}).on("+/b/#", 0)
		c.expect(retained("a/b", "1", 0))
		c.expectNoMore()
	})
}

func TestRetainOptions(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := dial(t, start(t), options{Flavour: v5})
		c.send(retained("t", "1", 1))
		c.subscribe(filter{Filter: "t", RetainHandling: 2}).expectNoMore()
		c.subscribe(filter{Filter: "t", RetainHandling: 1}).expectNoMore()
		c.Unsubscribe("t")
		c.subscribe(filter{Filter: "t", RetainHandling: 1, RetainAsPublished: true}).expect(retained("t", "1", 0))
		c.send(retained("t", "2", 1), message("t", "3", 1))
		c.expect(retained("t", "2", 0))
		c.expect(message("t", "3", 0))
	})
}

// All values arrive although the connection ends in between. A value that changes meanwhile ends with the new one.
func TestManyRetained(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		var values []packets.Packet
		for i := range 12_500 {
			values = append(values, retained(fmt.Sprintf("v/%05d", i), "old", 1))
		}
		writer := dial(t, n, options{})
		for some := range slices.Chunk(values, 500) {
			writer.send(some...)
		}
		c := dial(t, n, options{ClientID: "c", Keep: true, Manual: true}).on("v/+", 1)
		first := c.expect(values[0])
		writer.send(retained("v/12499", "new", 1))
		c.Disconnect()

		c = dial(t, n, options{ClientID: "c", Keep: true})
		if again := c.expect(values[0]); again.PacketID != first.PacketID || !again.FixedHeader.Dup {
			t.Errorf("packet id %d, then %d with DUP %v", first.PacketID, again.PacketID, again.FixedHeader.Dup)
		}
		for _, pk := range values[1:12_499] {
			c.expect(pk)
		}
		c.expect(message("v/12499", "new", 1))
		c.expectNoMore()
	})
}

func TestPlainMessageExpiry(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		o := options{Flavour: v5, ClientID: "c", Keep: true}
		dial(t, n, o).on("+", 1).Disconnect()
		sim.Eventually(t, "the session is released", func() bool { // a delivery that begins earlier does not expire
			s, err := n.Store().Session(chat.SessionID("plain~", "c"))
			return err == nil && s != nil && !s.Connected
		})
		short, long := retained("a", "short", 1), retained("b", "long", 1)
		short.Properties.MessageExpiryInterval, long.Properties.MessageExpiryInterval = 1, 1000
		writer := dial(t, n, options{Flavour: v5})
		writer.send(short, long)
		sim.Sleep(t, time.Second)

		for _, pk := range []packets.Packet{dial(t, n, o).expect(message("b", "long", 1)), writer.on("+", 1).expect(long)} {
			if left := pk.Properties.MessageExpiryInterval; left != 999 {
				t.Errorf("%d of 1000 seconds are left", left)
			}
		}
	})
}

func TestWillAboveRetainedLimit(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, will := start(t, "limits.retained=1"), retained("state", "offline", 1)
		reader := dial(t, n, options{}).on("state", 1)
		reader.send(retained("other", "x", 1))
		dial(t, n, options{Will: &will}).Cut()
		reader.expect(message("state", "offline", 1))
		if got := n.Store().PlainHead().Retained; got != 1 {
			t.Errorf("%d retained values", got)
		}
	})
}
