// Package leading runs a job while this node leads the cluster.
package leading

import (
	"context"
	"sync"
)

// Node is the part of the cluster that reports leadership.
type Node interface {
	IsLeader() bool
	// LeaderChanges returns a channel that is closed when the result of IsLeader may have changed.
	LeaderChanges() <-chan struct{}
}

// Run calls job once for each leadership of node, until ctx ends. The context of the job ends with the leadership.
// Run waits for the job to return, so two calls never overlap.
func Run(ctx context.Context, node Node, job func(context.Context)) {
	for awaitRole(ctx, node, true) {
		term, cancel := context.WithCancel(ctx)
		var watching sync.WaitGroup
		watching.Go(func() {
			defer cancel()
			awaitRole(term, node, false)
		})
		job(term)
		watching.Wait()
	}
}

// awaitRole waits until the node leads or follows. It returns false if ctx ends first.
func awaitRole(ctx context.Context, node Node, isLeader bool) bool {
	for ctx.Err() == nil {
		changes := node.LeaderChanges() // before the check, so that no change falls between the two
		if node.IsLeader() == isLeader {
			return true
		}
		select {
		case <-changes:
		case <-ctx.Done():
		}
	}
	return false
}
