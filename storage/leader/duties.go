package leader

import (
	"context"
	"log/slog"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Retention limits how much of a room is kept. A bound of 0 does not apply.
type Retention struct {
	Age   time.Duration
	Count uint64
	Bytes uint64
}

// Duties does the leader's periodic work. It updates users' lists after changes of rooms, publishes due wills, expires
// sessions and applies retention. Apply checks every step again, so two leaders at once do no harm.
type Duties struct {
	Store     *storage.Store
	Log       command.Log
	Cluster   Cluster
	Retention Retention
	// PlainRetention limits the log of plain topics by Age and Bytes.
	PlainRetention Retention
	// Dedupe returns how long cids are kept at least, and for how many of the newest entries of a room. nil = for ever.
	Dedupe func() (window time.Duration, keep uint64)
	Logger *slog.Logger
	Every  time.Duration // between passes over rooms and sessions; 0 = one minute
}

const (
	outboxBatch = 256
	trimBatch   = 10_000           // entries of a room per command
	lostAfter   = 10 * time.Second // a node is lost when it has not answered for so long
)

// Run does the duties while this node is the leader, until ctx ends. Each duty has its own goroutine, so that a long
// one does not delay the rest.
func (d *Duties) Run(ctx context.Context) {
	every := d.Every
	if every == 0 {
		every = defaultEvery
	}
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
	running.Go(func() {
		runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.Migration }, d.migrate)
	})
	running.Go(func() { clock.Every(ctx, time.Second, d.markLost) })
	running.Go(func() { clock.Every(ctx, every, d.clean) })
	running.Wait()
}

// clean expires sessions and applies retention to all logs.
func (d *Duties) clean(ctx context.Context) {
	if d.Cluster.IsLeader() && !d.Cluster.DestructionHeld() {
		d.expire(ctx)
		d.trim(ctx)
		d.dropReports(ctx)
		d.countRetained(ctx)
		if err := d.trimPlain(ctx); err != nil {
			d.Logger.Error("apply retention to plain topics", "err", err)
		}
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

// publishWills publishes the wills that are due and returns the time until the next one.
func (d *Duties) publishWills(ctx context.Context) time.Duration {
	var due []*storage.Session
	next := int64(math.MaxInt64)
	now := d.Cluster.LogTime()
	err := d.Store.Sessions(func(s *storage.Session) bool {
		switch {
		case !s.HasWill || s.Connected:
		case s.WillDue <= now:
			due = append(due, s)
		default:
			next = min(next, s.WillDue)
		}
		return true
	})
	if err != nil {
		d.Logger.Error("read wills", "err", err)
		return time.Minute
	}
	for _, s := range due {
		if r, ok := d.propose(ctx, &command.FireWill{Session: s.ID, Epoch: s.Epoch}); ok && r.Outcome != command.Done && r.Outcome != command.Fenced {
			d.Logger.Info("will refused", "user", s.ID.NS+"/"+s.ID.User, "device", s.ID.Client, "why", r.Outcome.String(), "detail", r.Text())
		}
	}
	if next == math.MaxInt64 {
		return never
	}
	return max(time.Duration(next-now)*time.Millisecond, 10*time.Millisecond)
}

func (d *Duties) expire(ctx context.Context) {
	var expired []*storage.Session
	now := d.Cluster.LogTime()
	err := d.Store.Sessions(func(s *storage.Session) bool {
		if !s.Connected && s.Expiry != storage.NeverExpires && s.EndedAt+int64(s.Expiry)*1000 <= now {
			expired = append(expired, s)
		}
		return len(expired) < outboxBatch
	})
	if err != nil {
		d.Logger.Error("read sessions", "err", err)
		return
	}
	for _, s := range expired {
		r, ok := d.destroy(ctx, &command.Expire{Session: s.ID, Epoch: s.Epoch})
		if !ok {
			return
		}
		if r.Outcome == command.Done && s.Expiry > 0 && len(s.Plain) > 0 {
			d.Logger.Info("a session with plain filters has expired, and with it any waiting messages (limits.session_expiry)",
				"user", s.ID.NS+"/"+s.ID.User, "device", s.ID.Client, "expiry", time.Duration(s.Expiry)*time.Second)
		}
	}
}

// trim applies retention, and removes expired messages and old cids, log by log.
func (d *Duties) trim(ctx context.Context) {
	var rooms []storage.RoomKey
	err := d.Store.LogKeys(func(k storage.RoomKey) bool {
		rooms = append(rooms, k)
		return true
	})
	for _, k := range rooms {
		if err != nil || ctx.Err() != nil {
			break
		}
		err = d.trimRoom(ctx, k)
	}
	if err != nil {
		d.Logger.Error("apply retention", "err", err)
	}
}

// trimStep limits the entries that one command removes, since Apply deletes the keys of their threads one by one.
const trimStep = 5000

func (d *Duties) trimRoom(ctx context.Context, k storage.RoomKey) error {
	r, err := d.Store.Room(k)
	if err != nil || r == nil {
		return err
	}
	upto, err := d.excess(k, r.Head)
	if err != nil {
		return err
	}
	for before := uint64(0); upto >= r.Head.First && r.Head.First > before; { // until a step has no effect
		before = r.Head.First
		d.destroy(ctx, &command.Trim{
			Room: k, Upto: min(upto, r.Head.At(trimStep-1)),
			MaxAge: d.Retention.Age.Milliseconds(), MaxCount: d.Retention.Count, MaxBytes: d.Retention.Bytes,
		})
		if r, err = d.Store.Room(k); err != nil || r == nil { // the search for expired messages begins at the first entry
			return err
		}
	}
	if err := d.Store.ExpiredMessages(r, d.Cluster.LogTime(), func(seqs []uint64) bool {
		_, ok := d.destroy(ctx, &command.ExpireMessages{Room: k, Seqs: seqs})
		return ok
	}); err != nil {
		return err
	}
	if d.Dedupe == nil {
		return nil
	}
	window, newest := d.Dedupe()
	keep := r.Head.StartOfNewest(newest) // keep the cids from this seq on
	if window <= 0 || keep <= 1 {
		return nil
	}
	seq, ts, ok, err := d.Store.OldestCID(k)
	if err != nil || !ok || seq >= keep || ts >= d.Cluster.LogTime()-window.Milliseconds() {
		return err
	}
	d.destroy(ctx, &command.ForgetCIDs{
		Room: k, Upto: min(keep-1, seq+trimBatch), Window: window.Milliseconds(), Keep: newest,
	})
	return nil
}

// excess returns the newest entry that retention removes, 0 when it removes nothing. Older entries exceed every bound
// that a newer one exceeds, so a binary search finds it.
func (d *Duties) excess(k storage.RoomKey, h storage.Head) (uint64, error) {
	oldest := d.Cluster.LogTime() - d.Retention.Age.Milliseconds()
	var err error
	n := int(h.Kept())
	kept := sort.Search(n, func(i int) bool {
		seq := h.At(uint64(i))
		if err != nil || d.Retention.Count > 0 && uint64(n-1-i) >= d.Retention.Count {
			return false
		}
		if d.Retention.Age == 0 && d.Retention.Bytes == 0 {
			return true
		}
		es, readErr := d.Store.Entries(k, seq, seq, 1, 1)
		if err = readErr; err != nil || len(es) == 0 {
			return true
		}
		e := es[0]
		old := d.Retention.Age > 0 && e.TS < oldest
		large := d.Retention.Bytes > 0 && h.Total-e.Total >= d.Retention.Bytes
		return !old && !large
	})
	if err != nil || kept == 0 {
		return 0, err
	}
	return h.At(uint64(kept) - 1), nil
}
