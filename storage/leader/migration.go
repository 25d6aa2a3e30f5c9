package leader

import (
	"cmp"
	"context"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// migrate brings the records of earlier levels up to date. Clients wait for it.
func (d *Duties) migrate(ctx context.Context) time.Duration {
	if !d.Store.IsMigrating() {
		return never
	}
	d.Logger.Info("indexing the data of earlier releases; clients are admitted afterwards")
	for d.Store.IsMigrating() {
		if r, ok := d.propose(ctx, &command.Migrate{}); !ok || r.Outcome != command.Done || !d.Cluster.IsLeader() {
			return time.Minute
		}
	}
	d.Logger.Info("the data of earlier releases is indexed")
	return never
}

// decideGuests gives OldGuests to the public rooms of earlier releases.
func (d *Duties) decideGuests(ctx context.Context) time.Duration {
	page := &command.DecideGuests{Guest: cmp.Or(d.OldGuests, command.GuestNone)}
	return d.proposePages(ctx, "decide the guest access of older rooms", d.Store.HasUndecidedGuests, page)
}

// repairImports repairs the rooms that earlier releases have imported.
func (d *Duties) repairImports(ctx context.Context) time.Duration {
	return d.proposePages(ctx, "repair imported rooms", d.Store.HasUnrepairedImports, &command.RepairImports{})
}

// countUsage adds the records of earlier releases to the counters of their namespaces.
func (d *Duties) countUsage(ctx context.Context) time.Duration {
	return d.proposePages(ctx, "count the usage of namespaces", d.Store.NeedsCountUsage, &command.CountUsage{})
}

// proposePages proposes page for as long as the store needs it. Other commands keep two thirds of the log's time.
func (d *Duties) proposePages(
	ctx context.Context, pass string, needsPage func() (bool, error), page command.Command,
) time.Duration {
	for {
		isNeeded, err := needsPage()
		if err != nil {
			d.report(ctx, pass, err)
			return time.Minute
		}
		if !isNeeded {
			return never
		}
		began := clock.Now()
		if r, ok := d.propose(ctx, page); !ok || r.Outcome != command.Done {
			return time.Minute
		}
		if !clock.Sleep(ctx, 2*clock.Since(began)) {
			return never
		}
	}
}
