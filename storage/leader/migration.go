package leader

import (
	"context"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// migrate brings the records of earlier levels up to date. It leaves two thirds of the log's time to other commands.
func (d *Duties) migrate(ctx context.Context) time.Duration {
	if !d.Store.IsMigrating() {
		return never
	}
	d.Logger.Info("indexing the data of earlier releases in the background")
	for d.Store.IsMigrating() {
		began := clock.Now()
		if r, ok := d.propose(ctx, &command.Migrate{}); !ok || r.Outcome != command.Done || !d.Cluster.IsLeader() {
			return time.Minute
		}
		if !clock.Sleep(ctx, 2*clock.Since(began)) {
			return never
		}
	}
	d.Logger.Info("the data of earlier releases is indexed")
	return never
}
