package mqtt

import (
	"net"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/protocol/limit"
)

// TestConnectionsPerAddressAreReloaded checks that a reload changes the number of connections per address. Existing
// connections stay when the limit is lowered.
func TestConnectionsPerAddressAreReloaded(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{opsUnlimited}})
		l := newLimited(t, n, limit.ConnectionsPerAddress)
		stay := []*mqtttest.Client{l.open(mqtttest.Options{}), l.open(mqtttest.Options{})}
		refused := func(want float64) {
			t.Helper()
			before := l.refusals()
			c, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{User: "another"})
			if err == nil {
				c.Cut()
			}
			if got := l.refusals() - before; got != want || (err == nil) != (want == 0) {
				t.Errorf("another connection: %v, %v refusals are counted, want %v", err, got, want)
			}
		}
		l.set("1")
		refused(1)
		l.set("3")
		refused(0)
		l.set("2")
		refused(1)
		for i, c := range stay {
			if !c.Alive() {
				t.Errorf("connection %d is gone", i)
			}
		}
	})
}

// TestConnectTimeoutIsReloaded checks that a reload changes the time for a CONNECT. Existing connections keep the time
// they had.
func TestConnectTimeoutIsReloaded(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		l := newLimited(t, n, limit.ConnectTimeout)
		l.set("5m")
		open := func() net.Conn { return chat.OpenConn(t, n, mqtttest.Flavour{}) }
		before := open()
		l.open(mqtttest.Options{}) // The node accepts this connection after the one before.
		sim.Settle()               // The goroutine of that one has now read the old limit.
		l.set("1s")
		began := clock.Now()
		chat.AwaitClosed(t, open())
		sim.ExpectTime(t, "the new connection is closed", began, time.Second, time.Second+lookEvery)
		if got := l.refusals(); got != 1 {
			t.Errorf("%v are counted", got)
		}
		b, err := mqtttest.Encode(mqtttest.ConnectPacket(mqtttest.Options{
			Flavour: mqtttest.Flavour{Version: mqtttest.V311}, User: "patient", ClientID: "a",
		}))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := before.Write(b); err != nil {
			t.Fatal(err)
		}
		connack := make([]byte, 4)
		if expect(t, before, connack); connack[3] != 0 {
			t.Errorf("CONNACK %x", connack)
		}
	})
}

// TestFloodRefusalsAreReloaded checks that a reload changes the number of refusals before a client is disconnected. 0
// means never.
func TestFloodRefusalsAreReloaded(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		l := newLimited(t, n, limit.FloodRefusals)
		sim.Only(t)
		const atOnce = 200 // messages that the quota allows in a burst
		flood := func(c *mqtttest.Client, most int) (refused int) {
			for ; refused < most; refused++ {
				pk := mqtttest.Message("chat/broadcast/text", "only admins may send this", 1)
				pk.ProtocolVersion = mqtttest.V5
				answer, err := c.TryPublish(pk)
				if err != nil {
					return refused
				}
				if answer.ReasonCode < 0x80 {
					t.Fatalf("accepted with %#x", answer.ReasonCode)
				}
			}
			return refused
		}
		l.set("0\n  messages_per_second: 50")
		c := l.open(mqtttest.Options{ClientID: "first"})
		if got := flood(c, atOnce+4); got != atOnce+4 || !c.Alive() {
			t.Errorf("sent away after %d refusals, with the limit off", got)
		}
		sim.Sleep(t, 5*time.Second) // the quota is full again
		l.set("3\n  messages_per_second: 50")
		c = l.open(mqtttest.Options{ClientID: "second"})
		if got := flood(c, atOnce+12); got != atOnce+3 {
			t.Errorf("disconnected after %d refusals, want %d", got, atOnce+3)
		}
		if l.refusals() != 1 {
			t.Error("it is not counted")
		}
	})
}
