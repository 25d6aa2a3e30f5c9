package leader

import (
	"cmp"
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

// decideGuests gives OldGuests to the public rooms of earlier releases, at the pace of migrate.
func (d *Duties) decideGuests(ctx context.Context) time.Duration {
	for {
		isNeeded, err := d.Store.HasUndecidedGuests()
		if err != nil {
			d.report(ctx, "decide the guest access of older rooms", err)
			return time.Minute
		}
		if !isNeeded {
			return never
		}
		began := clock.Now()
		page := &command.DecideGuests{Guest: cmp.Or(d.OldGuests, command.GuestNone)}
		if r, ok := d.propose(ctx, page); !ok || r.Outcome != command.Done {
			return time.Minute
		}
		if !clock.Sleep(ctx, 2*clock.Since(began)) {
			return never
		}
	}
}
