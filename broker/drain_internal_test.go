package broker

import (
	"testing"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

// TestDrainDuringAConnect starts to drain when the broker has accepted a client and not yet sent its CONNACK.
func TestDrainDuringAConnect(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := newRig(t)
		defer r.b.Trace(storage.UserKey{NS: "chat", User: "ann"}, func(p Packet) {
			if p.Type == "CONNECT" {
				r.b.Drain(true)
				sim.Stall(sim.SettleTime)
			}
		})()
		if reason := r.dial(t, mqtttest.Options{User: "ann", ClientID: "a"}).Ended(); reason != frame.ReasonShuttingDown {
			t.Errorf("the connection ended with %#x", reason)
		}
	})
}
