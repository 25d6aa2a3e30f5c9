package leader

import (
	"context"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

// dropNamespaces deletes the records of the namespaces that are being deleted. Their files and follow-ups go first, by
// other jobs of the leader.
func (d *Duties) dropNamespaces(ctx context.Context) time.Duration {
	pause := never
	for _, ns := range d.Store.PlacedNamespaces() {
		if !d.Store.Placement(ns).IsDropping {
			continue
		}
		switch isDone, err := d.dropNamespace(ctx, ns); {
		case err != nil:
			d.report(ctx, "delete a namespace", err)
			pause = min(pause, time.Minute)
		case isDone:
			d.Logger.Info("audit: a namespace's deletion is done", "namespace", ns)
		default:
			pause = 5 * time.Second
		}
	}
	return pause
}

func (d *Duties) dropNamespace(ctx context.Context, ns string) (isDone bool, err error) {
	var page *command.DropNamespace
	for d.Cluster.IsLeader() {
		if page, err = d.Store.NextDrop(ns, page); err != nil {
			return false, err
		}
		r, ok := d.propose(ctx, page)
		if !ok || r.Outcome != command.Done || page.Events == nil {
			return ok && r.Outcome == command.Done && !r.Present, nil
		}
	}
	return false, nil
}
