package feed

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// follower is a cluster in which another node leads.
type follower struct{}

func (follower) IsLeader() bool                 { return false }
func (follower) LeaderChanges() <-chan struct{} { return nil }
func (follower) LogTime() int64                 { return 0 }
func (follower) DestructionHeld() bool          { return false }

// candidate is a node that reports one change as a follower. It wins the election just after the following IsLeader.
type candidate struct {
	follower
	checks  int
	changes chan struct{}
}

func (c *candidate) LeaderChanges() <-chan struct{} { return c.changes }

func (c *candidate) IsLeader() bool {
	if c.checks++; c.checks > 2 {
		return true
	}
	close(c.changes)
	c.changes = make(chan struct{})
	return false
}

// A term ends when its node wins an election, even if that happens right after the follower has checked who leads.
func TestTermNoticesLeadership(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		New(Config{Leader: &candidate{changes: make(chan struct{})}, Logger: slog.New(slog.DiscardHandler)}).serveTerm(ctx)
		sim.ExpectTime(t, "the term without leadership ends", sim.Start, 0, 0)
	})
}
