package leader

import (
	"context"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// plainGrace is how long a message of a plain topic stays although no stored session needs it. Slow clients without a
// stored session read the log too.
const plainGrace = time.Hour

// countRetained has the bytes of retained values counted that were stored before level 3.
func (d *Duties) countRetained(ctx context.Context) {
	if head := d.Store.PlainHead(); head.Retained > 0 && !head.IsCounted {
		d.repeat(ctx, &command.PlainCount{})
	}
}

// trimPlain removes expired retained values, messages that no session needs, and those beyond the limits of the log.
func (d *Duties) trimPlain(ctx context.Context) error {
	now := d.Cluster.LogTime()
	expired, err := d.Store.ExpiredRetained(now)
	if err != nil {
		return err
	}
	const perCommand = 16 // topics can have 64 KiB
	for some := range slices.Chunk(expired, perCommand) {
		if _, ok := d.destroy(ctx, &command.PlainTrim{Expired: some}); !ok {
			return nil
		}
	}

	head := d.Store.PlainHead()
	var l Retention
	if d.PlainRetention != nil {
		l = d.PlainRetention()
	}
	excess := func(m *storage.PlainMessage) bool {
		return l.Age > 0 && m.TS < now-l.Age.Milliseconds() || l.Bytes > 0 && m.Bytes+l.Bytes <= head.Newest.Bytes
	}
	due := func(m *storage.PlainMessage) bool { return excess(m) || m.TS < now-plainGrace.Milliseconds() }
	oldest, err := d.Store.PlainFrom(0)
	if err != nil || oldest == nil || oldest.Seq > head.Trimmed.Seq && !due(oldest) {
		return err
	}
	lastDue, err := d.lastWhere(due)
	if err != nil {
		return err
	}
	readers, err := d.Store.PlainReaders(lastDue)
	if err != nil {
		return err
	}
	needed := lastDue + 1
	for _, r := range readers {
		needed = min(needed, r.Oldest())
	}
	unneeded, err := d.lastWhere(func(m *storage.PlainMessage) bool { return m.Seq < needed })
	if err != nil || unneeded > head.Trimmed.Seq && !d.repeat(ctx, &command.PlainTrim{Upto: unneeded}) {
		return err
	}
	upto, err := d.lastWhere(excess)
	if err != nil {
		return err
	}
	return d.evict(ctx, min(upto, lastDue), readers, l)
}

// lastWhere returns the seq of the newest message for which f is true, and at least the seq up to which the log is trimmed.
// If f is true for a message, it must be so for all earlier ones.
func (d *Duties) lastWhere(f func(*storage.PlainMessage) bool) (seq uint64, err error) {
	head := d.Store.PlainHead()
	n := sort.Search(int(head.Newest.Seq-head.Trimmed.Seq), func(i int) bool {
		m, readErr := d.Store.PlainFrom(head.Trimmed.Seq + 1 + uint64(i))
		err = errors.Join(err, readErr)
		return m == nil || !f(m)
	})
	return head.Trimmed.Seq + uint64(n), err
}

// repeat proposes a command until its result has no Present, and reports whether it succeeded.
func (d *Duties) repeat(ctx context.Context, cmd command.Command) bool {
	for {
		if r, ok := d.destroy(ctx, cmd); !ok || !r.Present {
			return ok && r.Outcome == command.Done
		}
	}
}

// drainGroups lets the shared groups continue that have stopped in the middle of the log.
func (d *Duties) drainGroups(ctx context.Context) time.Duration {
	groups, err := d.Store.DueGroups()
	if err != nil {
		d.Logger.Error("read shared groups", "err", err)
		return time.Minute
	}
	for _, group := range groups {
		if _, ok := d.propose(ctx, &command.PlainDrain{Group: group}); !ok {
			return time.Second
		}
	}
	return never
}
