package storage

import (
	"encoding/binary"
	"slices"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/since"
)

// ownRuns lists the messages that a member wrote after their read mark. They are never unread for that member. The list
// is kept in its stored form, so that marks can be compared. Each run has three uvarints: the distance from the run
// before, its length minus 1, and the number of other messages in it.
type ownRuns string

// maxOwnRuns limits the runs of a mark. Above it, the two nearest runs are joined. The mark then still counts the
// messages in the run correctly, but no longer knows which of them are the member's. If the mark is later moved into
// such a run, up to the next mark more messages can count as unread than there are, but never fewer.
const maxOwnRuns = 32

// ownRun is a run of messages, by their numbers in the room (Entry.N).
type ownRun struct {
	from, to uint64
	others   uint64 // messages in the run that others wrote, or that were removed
}

// between returns the part of the run from one message to another.
func (r ownRun) between(from, to uint64) ownRun {
	r.from, r.to = max(r.from, from), min(r.to, to)
	if r.from <= r.to {
		r.others = min(r.others, r.to-r.from)
	}
	return r
}

// parseOwnRuns appends the runs to dst; ok is false if they are damaged.
func parseOwnRuns(dst []ownRun, b []byte) (runs []ownRun, ok bool) {
	r, at := wire.Reader{Rest: b}, uint64(0)
	for len(r.Rest) > 0 {
		distance, length, others := r.Uvarint(), r.Uvarint(), r.Uvarint()
		run := ownRun{from: at + distance, to: at + distance + length, others: others}
		if r.Bad || run.from <= at || run.to < run.from || others > length {
			return dst, false
		}
		dst, at = append(dst, run), run.to
	}
	return dst, len(dst) <= maxOwnRuns
}

// list appends the runs to dst.
func (o ownRuns) list(dst []ownRun) []ownRun {
	if o == "" {
		return dst
	}
	dst, _ = parseOwnRuns(dst, []byte(o)) // decodeMark has checked them
	return dst
}

// encodeOwnRuns joins runs until they are few enough, and returns their stored form.
func encodeOwnRuns(runs []ownRun) ownRuns {
	for len(runs) > maxOwnRuns {
		near := 0
		for i := range runs[:len(runs)-1] {
			if runs[i+1].from-runs[i].to < runs[near+1].from-runs[near].to {
				near = i
			}
		}
		a, b := runs[near], runs[near+1]
		runs[near] = ownRun{from: a.from, to: b.to, others: a.others + b.others + b.from - a.to - 1}
		runs = slices.Delete(runs, near+1, near+2)
	}
	var buf [64]byte
	b, at := buf[:0], uint64(0)
	for _, r := range runs {
		b = binary.AppendUvarint(b, r.from-at)
		b = binary.AppendUvarint(b, r.to-r.from)
		b = binary.AppendUvarint(b, r.others)
		at = r.to
	}
	return ownRuns(b)
}

// with adds a message, which must be newer than all others in the list.
func (o ownRuns) with(n uint64) ownRuns {
	var buf [maxOwnRuns + 1]ownRun
	runs := o.list(buf[:0])
	if last := len(runs) - 1; last >= 0 && runs[last].to == n-1 {
		runs[last].to = n
	} else {
		runs = append(runs, ownRun{from: n, to: n})
	}
	return encodeOwnRuns(runs)
}

// without removes a message of the member.
func (o ownRuns) without(n uint64) ownRuns {
	var buf [maxOwnRuns + 1]ownRun
	runs := o.list(buf[:0])
	for i, r := range runs {
		if n < r.from || n > r.to {
			continue
		}
		var rest []ownRun
		switch {
		case r.others > 0 && r.others < r.to-r.from:
			r.others++
			rest = []ownRun{r}
		case r.others > 0: // it was the last one of the member
		default:
			if n > r.from {
				rest = append(rest, ownRun{from: r.from, to: n - 1})
			}
			if n < r.to {
				rest = append(rest, ownRun{from: n + 1, to: r.to})
			}
		}
		return encodeOwnRuns(slices.Replace(runs, i, i+1, rest...))
	}
	return o
}

// after drops the messages up to n.
func (o ownRuns) after(n uint64) ownRuns {
	if o == "" {
		return o
	}
	var buf [maxOwnRuns]ownRun
	runs := o.list(buf[:0])
	for len(runs) > 0 && runs[0].to <= n {
		runs = runs[1:]
	}
	if len(runs) > 0 {
		runs[0] = runs[0].between(n+1, runs[0].to)
	}
	return encodeOwnRuns(runs)
}

// countOwn returns how many messages of the member lie between two messages, both included.
func countOwn(runs []ownRun, from, to uint64) (n uint64) {
	for _, r := range runs {
		if r = r.between(from, to); r.from <= r.to {
			n += r.to - r.from + 1 - r.others
		}
	}
	return n
}

// isOwn reports whether the message n is in a run.
func isOwn(runs []ownRun, n uint64) bool {
	return slices.ContainsFunc(runs, func(r ownRun) bool { return r.from <= n && n <= r.to })
}

// importOwnMessages notes the messages that the members of an imported room wrote after their marks. Like mentions,
// they are found among the newest entries.
func (t *tx) importOwnMessages(d *draft) {
	if !t.has(since.ImportedOwnMessages) {
		return
	}
	for seq := d.head.Seq - min(d.head.Seq, importedMentions) + 1; seq <= d.head.Seq; seq++ {
		e, _ := t.referencedMessage(d, seq)
		if e == nil || e.Erased > 0 || e.IsSilent() || e.User == "" || t.member(d, e.User).Role == "" {
			continue
		}
		m := t.mark(d, e.User)
		if runs := m.own.list(nil); m.N < e.N && (len(runs) == 0 || runs[len(runs)-1].to < e.N) {
			m.own, m.changed = m.own.with(e.N), true
		}
	}
}
