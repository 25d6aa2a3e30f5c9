package leader

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Retention limits how much of a log is kept.
type Retention = command.Retention

// Duties does the leader's periodic work. It updates users' lists after changes of rooms, publishes due wills, expires
// sessions and applies retention. Apply checks every step again, so two leaders at once do no harm.
type Duties struct {
	Store   *storage.Store
	Log     command.Log
	Cluster Cluster
	// OfVoters returns the mildest value of the voters for one of Settings, or with "" for the default retention, and
	// whether all of them are known. nil = the stored values stay as they are.
	OfVoters func(setting string) (_ Retention, isComplete bool, _ error)
	Settings []string // that this node has, such as command.BackupSetting
	// PlainRetention returns the limits for the log of plain topics, by Age and Bytes. nil = none.
	PlainRetention func() Retention
	// Dedupe returns how long cids are kept at least, and for how many of the newest entries of a room. nil = for ever.
	Dedupe func() (window time.Duration, keep uint64)
	// OldGuests is the guest access for public rooms that have none from before cluster level 8; 0 = none.
	OldGuests command.GuestAccess
	Logger    *slog.Logger
	Every     time.Duration // between passes over rooms and sessions; 0 = one minute

	// IsLoginValid reports whether the configuration still accepts the login that has stored a will. It may be nil.
	IsLoginValid func(ns, user string, l *command.Login) bool

	wills, sessions schedule[storage.SessionID]
	trims, expiries schedule[storage.RoomKey]
	dedupe          dedupe             // for which trims was filled
	rules           storage.Retentions // likewise
	losses          atomic.Pointer[[]Loss]
	reportsDue      int64 // log time until which no report is too old
	removing        *semaphore.Weighted
}

// errInterrupted ends a pass if the log does not answer, or if this node must not remove anything now.
var errInterrupted = errors.New("the pass was interrupted")

const (
	outboxBatch   = 256
	removedAtOnce = 1024             // entries, cids and sessions in all commands that wait for their result
	lostAfter     = 10 * time.Second // a node is lost when it has not answered for so long
)

// Run does the duties while this node is the leader, until ctx ends. Each duty has its own goroutine, so that a long
// one does not delay the rest.
func (d *Duties) Run(ctx context.Context) {
	every := d.Every
	if every == 0 {
		every = defaultEvery
	}
	d.rules = d.Store.Retentions()
	d.removing = semaphore.NewWeighted(removedAtOnce)
	d.scheduleSessions(&d.wills, willTime, d.publishWill)
	d.scheduleSessions(&d.sessions, expiryTime, d.expireSession)
	d.trims.scan, d.trims.visit = d.scanHeads, d.visitRoom
	d.expiries.scan, d.expiries.visit = d.Store.RoomsExpiring, d.expireMessages
	defer d.Store.WatchFor(d.schedule).Close() // before the watcher of wills, which then finds them in its schedule
	var running sync.WaitGroup
	running.Go(func() {
		runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.Outbox }, d.followUps)
	})
	running.Go(func() {
		runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.Wills }, d.publishWills)
	})
	running.Go(func() {
		runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.Groups }, d.drainGroups)
	})
	for _, job := range []func(context.Context) time.Duration{d.migrate, d.decideGuests, d.repairImports, d.countUsage} {
		running.Go(func() {
			runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.Migration }, job)
		})
	}
	running.Go(func() {
		runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.Placed }, d.dropNamespaces)
	})
	running.Go(func() {
		runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.TimeCorrected }, d.finishCorrection)
	})
	running.Go(func() {
		concerns := func(ch *storage.Changes) bool { return ch.Retention || ch.Reset }
		runOnLeader(ctx, d.Store, d.Cluster, concerns, d.keepRetentionRules)
	})
	running.Go(func() { clock.Every(ctx, time.Second, d.markLost) })
	for _, pass := range []func(context.Context){d.clean, d.applyRetention} {
		running.Go(func() {
			clock.Every(ctx, every, func(ctx context.Context) {
				if d.Cluster.IsLeader() && !d.Cluster.DestructionHeld() {
					pass(ctx)
				}
			})
		})
	}
	running.Wait()
}

// schedule adds the changes of a batch to the schedules. Apply calls it, and it wakes nobody.
func (d *Duties) schedule(ch *storage.Changes) bool {
	isStale := ch.Reset || !d.Cluster.IsLeader()
	if isStale || ch.BootEnded {
		d.wills.invalidate()
		d.sessions.invalidate()
	}
	if isStale {
		d.trims.invalidate()
		d.expiries.invalidate()
		return false
	}
	for _, x := range ch.Disconnects {
		d.wills.add(x.Session, x.WillDue)
		d.sessions.add(x.Session, x.Expiry)
	}
	for _, x := range ch.Expiring {
		d.expiries.add(x.Room, x.At)
	}
	for _, k := range ch.Released {
		d.expiries.add(k, 0)
		d.trims.add(k, 0)
	}
	for k, change := range ch.Rooms {
		if change.Entries {
			d.trims.add(k, 0)
		}
	}
	return false
}

// clean removes expired sessions, messages and reports, and applies retention to plain topics.
func (d *Duties) clean(ctx context.Context) {
	now := d.Cluster.LogTime()
	d.report(ctx, "expire sessions", d.sessions.run(ctx, now))
	d.report(ctx, "expire messages", d.expiries.run(ctx, now))
	d.dropReports(ctx)
	d.countRetained(ctx)
	d.report(ctx, "apply retention to plain topics", d.trimPlain(ctx))
}

// report logs the error of a pass.
func (d *Duties) report(ctx context.Context, pass string, err error) {
	if err != nil && !errors.Is(err, errInterrupted) && ctx.Err() == nil {
		d.Logger.Error("housekeeping failed", "pass", pass, "err", err)
	}
}

// propose proposes a command and waits for its result, so that duties never run ahead of the log. ok is false when the
// result will not come.
func (d *Duties) propose(ctx context.Context, cmd command.Command) (r command.Result, ok bool) {
	r, err := command.Wait(ctx, d.Log, cmd)
	return r, err == nil
}

// destroy is propose for the commands of clean. Log time can jump during a pass, so each command checks the hold again.
func (d *Duties) destroy(ctx context.Context, cmd command.Command) (r command.Result, ok bool) {
	if d.Cluster.DestructionHeld() {
		return r, false
	}
	return d.propose(ctx, cmd)
}

// remove is destroy for visits, which run at once. It limits the records that their commands remove together.
func (d *Duties) remove(ctx context.Context, records int, cmd command.Command) (command.Result, error) {
	weight := int64(min(records, removedAtOnce))
	if !d.Cluster.IsLeader() || d.removing.Acquire(ctx, weight) != nil {
		return command.Result{}, errInterrupted
	}
	defer d.removing.Release(weight)
	r, ok := d.destroy(ctx, cmd)
	if !ok {
		return r, errInterrupted
	}
	return r, nil
}

// markLost declares nodes lost that do not answer or were removed from the cluster. Their sessions count as disconnected
// from then on. A lost node that still runs commits that it is up.
func (d *Duties) markLost(ctx context.Context) {
	if !d.Cluster.IsLeader() {
		return
	}
	silent := d.Cluster.Silent(lostAfter)
	nodes, err := d.Store.Nodes()
	if err != nil {
		d.Logger.Error("read nodes", "err", err)
		return
	}
	for _, n := range nodes {
		if n.Up && (slices.Contains(silent, n.Name) || !d.Cluster.IsMember(n.Name)) {
			d.Logger.Warn("node is lost", "node", n.Name, "member", d.Cluster.IsMember(n.Name))
			d.propose(ctx, &command.NodeLost{Node: n.Name, Boot: n.Boot})
		}
	}
}

// followUps processes the outbox until it is empty.
func (d *Duties) followUps(ctx context.Context) time.Duration {
	for ctx.Err() == nil {
		items, err := d.Store.Outbox(outboxBatch)
		if err != nil {
			d.Logger.Error("read outbox", "err", err)
			return time.Minute
		}
		if len(items) == 0 {
			break
		}
		for i, it := range items {
			cmd := &command.FollowUp{ID: it.ID}
			if i < len(items)-1 {
				d.Log.Propose(cmd, command.Ignore) // results come in order: the last one shows that all are in the log
			} else if _, ok := d.propose(ctx, cmd); !ok {
				return time.Second
			}
		}
	}
	return never
}
