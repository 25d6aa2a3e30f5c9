package cluster_test

import (
	"context"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// TestTheFollowersLimitIsHigher checks that a follower can write if its limit is higher than the leader's, since each
// node reads its own limits.message. The leader accepts every command that fits into an entry.
func TestTheFollowersLimitIsHigher(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 3)
		configs[0].MaxEntryBytes, configs[1].MaxEntryBytes, configs[2].MaxEntryBytes = 1<<20, 16<<20, 16<<20
		nodes := founded(t, configs)
		for _, n := range nodes[1:] { // at least one is a follower
			ctx, cancel := context.WithTimeout(t.Context(), sim.Patience)
			defer cancel()
			if _, err := n.ProposeWait(ctx, make([]byte, 2<<20)); err != nil {
				t.Errorf("a large command at %s: %v", n.NodeID(), err)
			}
		}
	})
}
