// Package leader does the periodic work of the node that leads the cluster.
//
//	Duties     follow-ups of rooms, due wills, lost nodes, expired sessions and messages, retention, old reports
//	Deletions  the deletion of users and large rooms, and the members of new children, page by page
//
// Each step is a command, and Apply checks it again. So two nodes that both believe to lead do no harm, and a new leader
// continues where the old one stopped.
package leader

import (
	"context"
	"math"
	"time"

	"github.com/madang-chat/madang/internal/leading"
	"github.com/madang-chat/madang/storage"
)

// Cluster is the part of the cluster that the leader's work needs.
type Cluster interface {
	leading.Node
	LogTime() int64        // ms
	DestructionHeld() bool // the clock jumped: expire and remove nothing for a while
	// Silent returns the nodes that have not answered the leader for at least d.
	Silent(d time.Duration) []string
	// IsMember reports whether a node belongs to the cluster.
	IsMember(node string) bool
}

const defaultEvery = time.Minute

// never is the pause when there is no further work.
const never = time.Duration(math.MaxInt64)

// runOnLeader runs a job on the leader until ctx ends. The job runs when this node becomes the leader, after each change
// that concerns it, and after the pause that its last run returned. Its context ends with the leadership.
func runOnLeader(
	ctx context.Context, store *storage.Store, cluster Cluster,
	concerns func(*storage.Changes) bool, job func(context.Context) time.Duration,
) {
	leading.Run(ctx, cluster, func(ctx context.Context) {
		watch := store.WatchFor(concerns)
		defer watch.Close()
		for ctx.Err() == nil {
			pause := job(ctx)
			select {
			case <-ctx.Done():
			case <-time.After(pause):
			case <-watch.Wake():
			}
		}
	})
}
