package broker

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// On a busy node, dispatch can handle the removal of a session after the device has begun a new one.
func TestLateRemovalOfASessionKeepsTheNextConnection(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r := newRig(t)
		watch := r.log.store.Watch()
		defer watch.Close()
		stored := mqtttest.Options{User: "bob", ClientID: "phone", Keep: true}
		r.dial(t, stored).Disconnect()
		r.dial(t, mqtttest.Options{User: "bob", ClientID: "phone"}).Disconnect() // removes the session
		c := r.dial(t, stored)

		changes := watch.Take().Taken
		if len(changes) != 3 {
			t.Fatalf("got %+v, want a take, a removal and a take", changes)
		}
		for _, taken := range changes {
			r.b.fence(taken)
		}
		c.Say("r", "still connected")
	})
}
