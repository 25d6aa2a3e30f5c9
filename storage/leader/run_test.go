package leader_test

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage/leader"
)

// deposedNode is a node that leads until the channel deposed is closed.
type deposedNode struct {
	*node
	deposed   chan struct{}
	isDeposed atomic.Bool
}

func (n *deposedNode) IsLeader() bool { return !n.isDeposed.Load() }

func (n *deposedNode) LeaderChanges() <-chan struct{} {
	if n.isDeposed.Load() {
		return nil
	}
	return n.deposed
}

// A former leader must leave the outbox to the new one, even if the outbox never empties.
func TestFollowUpsEndWithLeadership(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := &deposedNode{node: newNode(t), deposed: make(chan struct{})}
		n.stuck = true
		n.publish("general")
		n.run((&leader.Duties{Store: n.s, Log: n, Cluster: n, Logger: slog.New(slog.DiscardHandler)}).Run)
		followUps := func() int {
			n.mu.Lock()
			defer n.mu.Unlock()
			return n.kinds["*command.FollowUp"]
		}
		sim.Eventually(t, "the leader proposes follow-ups", func() bool { return followUps() > 0 })
		n.isDeposed.Store(true)
		close(n.deposed)
		sim.Sleep(t, time.Second) // the current batch ends
		before := followUps()
		sim.Sleep(t, 10*time.Second)
		if more := followUps() - before; more != 0 {
			t.Errorf("the former leader proposed %d more follow-ups", more)
		}
	})
}
