package leader

import (
	"cmp"
	"context"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits of one command. Apply deletes cids, and the keys of threads, one by one.
const (
	trimStep = 5000
	cidStep  = 1000
)

// dedupe is a result of Duties.Dedupe.
type dedupe struct {
	window time.Duration
	keep   uint64
}

// applyRetention trims the logs that are due, and removes their old cids.
func (d *Duties) applyRetention(ctx context.Context) {
	if d.Dedupe != nil {
		if window, keep := d.Dedupe(); d.dedupe != (dedupe{window, keep}) {
			d.dedupe = dedupe{window, keep}
			d.trims.invalidate()
		}
	}
	rules := d.Store.Retentions()
	if rules.Changes() != d.rules.Changes() {
		d.trims.invalidate()
	}
	d.rules = rules
	d.report(ctx, "apply retention", d.trims.run(ctx, d.Cluster.LogTime()))
}

func (d *Duties) scanHeads(ctx context.Context, before int64, f func(storage.RoomKey, int64) bool) error {
	var last string
	rule := d.rules.InForce(last)
	return d.Store.RoomsDue(ctx, func(ns []byte, h *storage.Head) int64 {
		if d.hasOldCIDs(h) {
			return 0
		}
		if string(ns) != last {
			last = string(ns)
			rule = d.rules.InForce(last)
		}
		return h.TrimTime(rule)
	}, before, f)
}

// hasOldCIDs reports whether a log can have cids that are not kept for ever.
func (d *Duties) hasOldCIDs(h *storage.Head) bool {
	return d.dedupe.window > 0 && h.StartOfNewest(d.dedupe.keep) > 1
}

func (d *Duties) visitRoom(ctx context.Context, k storage.RoomKey, now int64) (int64, error) {
	r, err := d.Store.PeekRoom(k)
	if r == nil {
		return storage.Never, err
	}
	next := r.Head.TrimTime(d.rules.InForce(k.NS))
	if r.IsOnHold() { // Its release puts the room into the schedule again.
		next = storage.Never
	}
	if next <= now {
		next, err = d.trimRoom(ctx, r, now)
	}
	if err != nil || !d.hasOldCIDs(&r.Head) {
		return next, err
	}
	at, err := d.forgetCIDs(ctx, r, now)
	return min(next, at), err
}

// trimRoom applies retention, and returns when the oldest remaining entry is too old.
func (d *Duties) trimRoom(ctx context.Context, r *storage.Room, now int64) (int64, error) {
	rule := d.rules.InForce(r.Key.NS)
	excess, err := d.Store.Excess(r.Key, r.Head, rule, now)
	for done := 0; done < excess && err == nil; done += trimStep {
		n := min(excess-done, trimStep)
		_, err = d.remove(ctx, n, &command.Trim{Room: r.Key, Upto: r.Head.At(uint64(done + n - 1)), ByRule: true})
	}
	if err != nil || rule.Age == 0 {
		return storage.Never, err
	}
	oldest, err := d.Store.EntriesAsSent(r.Key, r.Head.First, r.Head.Seq, 1, 1)
	if len(oldest) == 0 {
		return storage.Never, err
	}
	return oldest[0].TS + rule.Age.Milliseconds() + 1, nil
}

// forgetCIDs removes the cids that are too old, and returns when the next one is.
func (d *Duties) forgetCIDs(ctx context.Context, r *storage.Room, now int64) (int64, error) {
	window, keep := d.dedupe.window.Milliseconds(), r.Head.StartOfNewest(d.dedupe.keep) // the cids from this seq on stay
	for before := uint64(0); ; {
		seq, ts, ok, err := d.Store.OldestCID(r.Key, before)
		if err != nil || !ok || seq >= keep {
			return storage.Never, err
		}
		if ts+window >= now || seq == before { // or the last step had no effect
			return ts + window + 1, nil
		}
		before = seq
		upto := min(keep, seq+cidStep) - 1
		cmd := &command.ForgetCIDs{Room: r.Key, From: seq, Upto: upto, Window: window, Keep: d.dedupe.keep}
		if _, err := d.remove(ctx, int(upto-seq+1), cmd); err != nil {
			return 0, err
		}
	}
}

// expireMessages removes the content of a room's expired messages, and returns the next expiry.
func (d *Duties) expireMessages(ctx context.Context, k storage.RoomKey, now int64) (next int64, failed error) {
	for first := uint64(0); next <= now && failed == nil; { // a trim meanwhile ends the search, which begins at the first entry
		r, err := d.Store.PeekRoom(k)
		if r == nil || r.IsOnHold() {
			return storage.Never, err
		}
		if r.Head.First == first {
			break
		}
		first = r.Head.First
		err = d.Store.ExpiredMessages(r, now, func(seqs []uint64) bool {
			_, failed = d.remove(ctx, len(seqs), &command.ExpireMessages{Room: k, Seqs: seqs})
			return failed == nil
		})
		if failed = cmp.Or(failed, err); failed == nil {
			next, failed = d.Store.NextExpiry(r)
		}
	}
	return next, failed
}
