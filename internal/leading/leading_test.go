package leading_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/leading"
	"github.com/madang-chat/madang/internal/test/sim"
)

// candidate is a node that reports changes as a follower. It wins the election just after the second IsLeader.
type candidate struct {
	checks  int
	changes chan struct{}
}

func (c *candidate) LeaderChanges() <-chan struct{} { return c.changes }

func (c *candidate) IsLeader() bool {
	c.checks++
	if c.checks > 2 {
		return true
	}
	close(c.changes)
	c.changes = make(chan struct{})
	return false
}

// The job starts when its node wins an election, even if that happens right after Run has checked who leads.
func TestTermNoticesLeadership(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		leading.Run(ctx, &candidate{changes: make(chan struct{})}, func(context.Context) { cancel() })
		sim.ExpectTime(t, "the job starts", sim.Start, 0, 0)
	})
}

// node is a node whose role the test sets.
type node struct {
	mu       sync.Mutex
	isLeader bool
	changes  chan struct{}
}

func (n *node) IsLeader() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.isLeader
}

func (n *node) LeaderChanges() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changes
}

func (n *node) setRole(isLeader bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	close(n.changes)
	n.isLeader, n.changes = isLeader, make(chan struct{})
}

func TestJobRunsOnceForEachLeadership(t *testing.T) {
	// The node leads from second 1 to 3, and from second 4 until Run is stopped at second 10. At second 2 it reports a
	// change that leaves its role as it is.
	roles := []bool{true, true, false, true}
	for _, tc := range []struct {
		name string
		job  func(context.Context)
		want []int // the seconds at which the job starts and returns
	}{
		{"is cancelled when leadership ends", func(ctx context.Context) { <-ctx.Done() }, []int{1, 3, 4, 10}},
		{"returns early", func(context.Context) {}, []int{1, 1, 4, 4}},
		{"stops slowly", func(ctx context.Context) { <-ctx.Done(); <-time.After(2 * time.Second) }, []int{1, 5, 5, 12}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				n := &node{changes: make(chan struct{})}
				for i, isLeader := range roles {
					time.AfterFunc(time.Duration(i+1)*time.Second, func() { n.setRole(isLeader) })
				}
				var got []int
				leading.Run(ctx, n, func(ctx context.Context) {
					got = append(got, int(time.Since(sim.Start).Seconds()))
					tc.job(ctx)
					got = append(got, int(time.Since(sim.Start).Seconds()))
				})
				if !slices.Equal(got, tc.want) {
					t.Errorf("the job starts and returns at the seconds %v, want %v", got, tc.want)
				}
			})
		})
	}
}
