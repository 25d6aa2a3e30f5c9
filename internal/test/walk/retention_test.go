package walk

import (
	"fmt"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// strictCount is the only retention of the walk that deletes anything.
const strictCount = 3

// retention is what the walk knows about the retention of a namespace.
type retention struct {
	count        uint64 // of the last rule that was set and not withdrawn
	settled      uint64 // count of the rule that does not wait
	hasBeenHarsh bool   // strictCount was in force
}

func chooseRetention(c *call) {
	c.params["count"] = pick[uint64](c, 0, 5000, strictCount, strictCount)
}

func recordRetention(c *call) {
	r := &c.space().retention
	r.count, _ = c.params["count"].(uint64)
	if len(c.result().list("waiting")) == 0 {
		r.settled = r.count
	}
}

func chooseWaitingRetention(c *call) {
	c.params["id"] = uint64(1)
	if w := c.node().Store().Retentions().Waiting(c.ns); w != nil {
		c.params["id"] = w.ID
	}
}

func recordConfirmation(c *call) { c.space().retention.settled = c.space().retention.count }

func recordWithdrawal(c *call) { c.space().retention.count = c.space().retention.settled }

// checkRetention checks that a namespace has the rule that it was given, and loses no entry while that rule waits. A
// strict rule in force gets one pass of the leader and is then lifted, so that later steps find their messages.
func (s scene) checkRetention() {
	if !s.isServed() || s.spaces[s.ns] == nil {
		return
	}
	r, store := &s.space().retention, s.nodes[0].Store()
	s.expectAgreement("the stored and the given retention", func() (stored, given string) {
		return fmt.Sprint(store.Retentions().Wanted(s.ns).Count), fmt.Sprint(r.count)
	})
	isHarsh := store.Retentions().InForce(s.ns).Count == strictCount
	// The leader ends a wait only if the rule deletes nothing, but a message can follow in the same step.
	r.hasBeenHarsh = r.hasBeenHarsh || isHarsh
	for _, name := range sortedKeys(s.space().rooms) {
		if room, _ := s.stored(name, operator); room != nil && room.IsTrimmed() && !r.hasBeenHarsh {
			s.violate("a room has lost entries without a retention", "%s", name)
		}
	}
	if isHarsh {
		sim.Sleep(s.t, 65*time.Second)
		s.checkArrivals() // in this step, at whose start their texts had not expired
		s.asOperator("PUT /namespace/retention", object{"default": true})
		r.count, r.settled = 0, 0
	}
}
