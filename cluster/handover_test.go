package cluster_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestRepeatedTransferStopsNoWrites repeats a transfer to a follower that takes no entries, before any of its
// heartbeats has failed.
func TestRepeatedTransferStopsNoWrites(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newStage(t)
		leader, stuck := s.nodes[0], s.nodes[2]
		s.fuse.arm(stuck.cfg.Address, 0)
		for range 4 { // more appends than the follower's window has
			leader.put(t, "before")
			sim.Sleep(t, time.Millisecond)
		}
		if err := leader.Transfer(t.Context(), "c"); !errors.Is(err, cluster.ErrUnknown) {
			t.Errorf("the first transfer ended with %v, want a timeout", err)
		}
		sim.Sleep(t, 0)
		err := leader.Transfer(t.Context(), "c")
		if err == nil || errors.Is(err, cluster.ErrUnknown) || !strings.Contains(err.Error(), `"c" lags`) {
			t.Errorf("the second transfer ended with %v, want a refusal", err)
		}
		began := time.Now()
		leader.put(t, "after")
		sim.ExpectTime(t, "the next write", began, 0, 0)

		s.fuse.heal()
		sim.Sleep(t, 4*heartbeat)
		if err := leader.Transfer(t.Context(), "c"); err != nil || !isLeading(stuck) {
			t.Errorf("the follower has caught up, and does not lead: %v", err)
		}
	})
}
