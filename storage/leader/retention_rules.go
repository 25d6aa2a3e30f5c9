package leader

import (
	"context"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// recountEvery limits the scans for one waiting rule.
const recountEvery = time.Hour

var theLeader = command.Actor{Admin: true}

// Loss is what a waiting retention would delete.
type Loss struct {
	storage.WaitingRetention

	NS        string // "" = the default; can be a setting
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
	for _, setting := range append([]string{""}, d.Settings...) {
		d.report(ctx, "store the configured retention", d.storeConfigured(ctx, setting))
	}
	all := d.Store.Retentions()
	var losses []Loss
	for _, ns := range all.AllWaiting() {
		if p := d.Store.Placement(ns); ns != "" && !command.IsSetting(ns) && p.IsGone() {
			continue
		}
		loss, err := d.countLoss(ctx, all, ns)
		if err != nil {
			d.report(ctx, "count what a retention would delete", err)
			continue
		}
		deletes := loss.Entries > 0 || ns == command.BackupSetting // The store does not know the backup's content.
		if !deletes || loss.Due <= d.Cluster.LogTime() {
			r, ok := d.destroy(ctx, command.EndWaitOf(ns, loss.ID, theLeader))
			if ok && r.Outcome == command.Done {
				d.Logger.Info("a stricter retention is in force", "namespace", ns, "entries_to_delete", loss.Entries)
				continue
			}
		}
		if deletes {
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

// storeConfigured proposes the mildest value of the voters for a setting, or with "" for the default. The first value
// does not wait if it has been in force before the upgrade, which that of a setting always has.
func (d *Duties) storeConfigured(ctx context.Context, setting string) error {
	if d.OfVoters == nil || (setting != "" && !d.Store.Has(since.WaitingSettings)) {
		return nil
	}
	rule, isComplete, err := d.OfVoters(setting)
	if err != nil {
		return err
	}
	all := d.Store.Retentions()
	if !isComplete && setting == "" { // The unknown voter may keep more, so the default can only become milder.
		rule = rule.Mildest(all.Wanted(""))
	}
	cmd := &command.SetRetention{By: theLeader, Rule: &rule, Setting: setting}
	switch isFirst := !all.HasRule(setting); {
	case isFirst && setting != "":
	case isFirst && isComplete:
		if cmd.AtOnce, err = d.Store.IsTrimmedBy(ctx, rule, d.Cluster.LogTime()); err != nil {
			return err
		}
	case isFirst, rule == all.Wanted(setting):
		return nil
	}
	d.propose(ctx, cmd)
	return nil
}
