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
	head := d.Store.PlainHead()
	for more := d.Store.Level() >= 3 && head.Retained > 0 && !head.IsCounted; more; {
		r, ok := d.propose(ctx, &command.PlainCount{})
		more = ok && r.Present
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
		if _, ok := d.propose(ctx, &command.PlainTrim{Expired: some}); !ok {
			return nil
		}
	}

	head := d.Store.PlainHead()
	excess := func(m *storage.PlainMessage) bool {
		l := d.PlainRetention
		return l.Age > 0 && m.TS < now-l.Age.Milliseconds() || l.Bytes > 0 && m.Bytes+l.Bytes <= head.Newest.Bytes
	}
	due := func(m *storage.PlainMessage) bool { return excess(m) || m.TS < now-plainGrace.Milliseconds() }
	if oldest, err := d.Store.PlainFrom(head.Trimmed.Seq); err != nil || oldest == nil || !due(oldest) {
		return err
	}
	needed, err := d.Store.PlainNeeded()
	if err != nil {
		return err
	}
	if err := d.trimWhile(ctx, false, func(m *storage.PlainMessage) bool { return m.Seq < needed && due(m) }); err != nil {
		return err
	}
	return d.trimWhile(ctx, true, excess)
}

// trimWhile removes the oldest messages for which remove is true. If it is true for a message, it must be so for all
// earlier ones.
func (d *Duties) trimWhile(ctx context.Context, forced bool, remove func(*storage.PlainMessage) bool) (err error) {
	head := d.Store.PlainHead()
	n := sort.Search(int(head.Newest.Seq-head.Trimmed.Seq), func(i int) bool {
		m, readErr := d.Store.PlainFrom(head.Trimmed.Seq + 1 + uint64(i))
		err = errors.Join(err, readErr)
		return m == nil || !remove(m)
	})
	if err != nil || n == 0 {
		return err
	}
	cmd := &command.PlainTrim{Upto: head.Trimmed.Seq + uint64(n), Forced: forced}
	if forced {
		d.Logger.Warn("messages of plain topics are removed although a stored session may need them; " +
			"raise limits.plain_log_age or limits.plain_log_bytes, or lower limits.session_expiry")
	}
	for {
		if r, ok := d.propose(ctx, cmd); !ok || !r.Present {
			return nil
		}
	}
}
