package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestTheFollowersLimitIsHigher checks that a follower can write if its limit is higher than the leader's, since each
// node reads its own limits.message. The leader accepts every command that fits into an entry. A leader of the first
// release refuses only the commands above its limit.
func TestTheFollowersLimitIsHigher(t *testing.T) {
	t.Parallel()
	const old = 1 << 20 // the limit of a leader of the first release
	for name, tc := range map[string]struct {
		leader int64 // 0 = of this build
		want   error
	}{
		"a leader of this build":        {0, nil},
		"a leader of the first release": {old, cluster.ErrTooLarge},
	} {
		sim.Run(t, name, func(t *testing.T) {
			configs := several(t, 3)
			for i := range configs {
				configs[i].MaxEntryBytes = 16 << 20
			}
			nodes := founded(t, configs)
			leader := leaderOf(t, nodes)
			if tc.leader > 0 {
				leader.LimitForwarded(tc.leader)
			}
			follower := nodes[0]
			if follower.NodeID() == leader.NodeID() {
				follower = nodes[1]
			}
			follower.SetNoEffect([]byte("nothing"))
			ctx, cancel := context.WithTimeout(t.Context(), sim.Patience)
			defer cancel()
			const crowd = 32
			errs := make(chan error, crowd)
			for i := range crowd { // together they exceed the limit of the old leader
				follower.Propose(bytes.Repeat([]byte{byte('a' + i)}, old/8), func(_ []byte, err error) { errs <- err })
			}
			for range crowd {
				select {
				case err := <-errs:
					if err != nil {
						t.Fatal(err)
					}
				case <-ctx.Done():
					t.Fatal("the follower's writes wait for ever")
				}
			}
			if _, err := follower.ProposeWait(ctx, make([]byte, 2*old)); !errors.Is(err, tc.want) {
				t.Errorf("a large command: %v, want %v", err, tc.want)
			}
			if _, err := follower.ProposeWait(ctx, fmt.Append(nil, "after it")); err != nil {
				t.Errorf("the next command: %v", err)
			}
		})
	}
}
