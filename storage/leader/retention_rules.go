package leader

import (
	"context"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// recountEvery limits the scans for one waiting rule.
const recountEvery = time.Hour

var theLeader = command.Actor{Admin: true}

// Loss is what a waiting retention would delete.
type Loss struct {
	storage.WaitingRetention

	NS        string // "" = the default
	Entries   uint64
	countedAt int64
}

// Losses returns the waiting rules of retention that would delete entries. It is empty unless this node leads.
func (d *Duties) Losses() []Loss {
	if all := d.losses.Load(); all != nil && d.Cluster.IsLeader() {
		return *all
	}
	return nil
}

// keepRetentionRules keeps the default in step with the voters, and ends the waits that are over or needless.
func (d *Duties) keepRetentionRules(ctx context.Context) time.Duration {
	d.report(ctx, "store the default retention", d.storeDefault(ctx))
	all := d.Store.Retentions()
	var losses []Loss
	for _, ns := range all.AllWaiting() {
		if p := d.Store.Placement(ns); ns != "" && p.IsGone() {
			continue
		}
		loss, err := d.countLoss(ctx, all, ns)
		if err != nil {
			d.report(ctx, "count what a retention would delete", err)
			continue
		}
		if loss.Entries == 0 || loss.Due <= d.Cluster.LogTime() {
			r, ok := d.destroy(ctx, &command.EndRetentionWait{NS: ns, By: theLeader, ID: loss.ID})
			if ok && r.Outcome == command.Done {
				d.Logger.Info("a stricter retention is in force", "namespace", ns, "entries_to_delete", loss.Entries)
				continue
			}
		}
		if loss.Entries > 0 {
			losses = append(losses, loss)
		}
	}
	d.losses.Store(&losses)
	return defaultEvery // Neither the time nor a change of the voters wakes this job.
}

// countLoss counts for the waiting rule of a namespace, unless it has a recent count.
func (d *Duties) countLoss(ctx context.Context, all storage.Retentions, ns string) (loss Loss, err error) {
	loss = Loss{WaitingRetention: *all.Waiting(ns), NS: ns, countedAt: d.Cluster.LogTime()}
	for _, known := range d.Losses() {
		if known.ID == loss.ID && loss.countedAt-known.countedAt < recountEvery.Milliseconds() {
			return known, nil
		}
	}
	loss.Entries, err = d.Store.CountLoss(ctx, ns, all.Wanted(ns), loss.countedAt)
	return loss, err
}

// storeDefault proposes the mildest retention of the voters as the default. The first default does not wait if it has
// been in force before the upgrade.
func (d *Duties) storeDefault(ctx context.Context) error {
	if d.OfVoters == nil {
		return nil
	}
	rule, isComplete, err := d.OfVoters()
	if err != nil {
		return err
	}
	all := d.Store.Retentions()
	if !isComplete { // The unknown voter may keep more, so the default can only become milder.
		rule = rule.Mildest(all.Wanted(""))
	}
	cmd := &command.SetRetention{By: theLeader, Rule: &rule}
	switch isFirst := !all.HasRule(""); {
	case isFirst && isComplete:
		if cmd.AtOnce, err = d.Store.IsTrimmedBy(ctx, rule, d.Cluster.LogTime()); err != nil {
			return err
		}
	case isFirst, rule == all.Wanted(""):
		return nil
	}
	d.propose(ctx, cmd)
	return nil
}
