package delivery

import (
	"slices"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	presencerules "github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Committed read marks are sent in their order: to all devices of the user (me/read, and a row of me/rooms) and as receipts.
// The number of unread messages mostly follows from the mark and the head of the room. If it needs the disk, the marks wait
// while it is counted outside the worker.

// sliceMarks is how many marks are sent before other work. They take about a millisecond.
const sliceMarks = 256

// counted is a number of unread messages that was counted outside the worker.
type counted struct {
	head   uint64 // of the room; 0 = nothing was counted
	unread uint64
}

// markQueue has the marks that a worker is to send.
type markQueue struct {
	due      []storage.MarkChange
	counts   []counted // of the first marks
	counting bool
}

// marked queues committed read marks.
func (w *worker) marked(marks []storage.MarkChange) {
	if len(w.marks.due) == 0 {
		w.marks.due = slices.Clip(marks) // the other workers read them too
		return
	}
	w.marks.due = append(w.marks.due, marks...)
}

// sendMarks sends the next marks. It reports whether the next round can send more.
func (w *worker) sendMarks() (more bool) {
	q := &w.marks
	if len(q.due) == 0 || q.counting {
		return false
	}
	defer w.gather()()
	counts, n := take(&q.counts, len(q.counts)), min(len(q.due), sliceMarks)
	for i := range n {
		var count *counted
		if i < len(counts) {
			count = &counts[i]
		}
		if !w.sendMark(&q.due[i], count) {
			q.due = q.due[i:]
			w.countUnread()
			return false
		}
	}
	if q.due = q.due[n:]; len(q.due) == 0 {
		q.due = nil
	}
	return q.due != nil
}

// sendMark sends a mark. It returns false, having done nothing, if that needs a count from the disk and count is nil.
func (w *worker) sendMark(m *storage.MarkChange, count *counted) bool {
	hasReader, r := w.hasMarkReader(m), w.withValues(m.Room)
	if _, hasList := w.lists.users[presence.User{NS: m.Room.NS, User: m.User}]; !hasReader && !hasList && r == nil {
		return true
	}
	st, err := w.p.cfg.Store.Room(m.Room)
	if err != nil || st == nil || w.isOutdated(m) {
		return true // the user's list gets a row for the end of the membership
	}
	if hasReader {
		if count == nil && st.CountsOnDisk(&m.Mark) {
			return false
		}
		switch {
		case count != nil && count.head != 0 && !m.Room.IsRoom(): // counting an inbox reads all its entries; the newer ones are unread
			count = &counted{unread: count.unread + st.Head.Seq - min(count.head, st.Head.Seq)}
		case count == nil || count.head != st.Head.Seq: // a busy room must not hold up the marks
			count = &counted{}
			if _, count.unread, err = w.p.cfg.Store.Unread(m.Room, m.User); err != nil {
				w.p.log.Error("count unread messages", "room", m.Room.Room, "err", err)
				return true
			}
		}
		w.payload = calls.ReadMark{Room: m.Room.Room, Seq: m.Mark.Read, Delivered: m.Mark.Delivered, Unread: count.unread}.AppendJSON(w.payload[:0])
		for c := range w.markReaders.of(presence.User{NS: m.Room.NS, User: m.User}) {
			if c.readsMark(m) {
				w.sendMe(c, topic.MeRead, w.payload)
			}
		}
	}
	if r != nil && r.values.receipts.Len() > 0 && presencerules.HasReceipts(st) {
		w.receipt(r, m)
	}
	if m.Read && m.Room.IsRoom() {
		w.listsChanged(storage.ListChange{Room: m.Room, User: m.User})
	}
	return true
}

// readsMark reports whether a subscriber to me/read gets a mark. The rows of me/changes replace those of rooms.
func (c *Subscriber) readsMark(m *storage.MarkChange) bool {
	return !c.detached && (c.listSync == nil || !m.Room.IsRoom())
}

func (w *worker) hasMarkReader(m *storage.MarkChange) bool {
	for c := range w.markReaders.of(presence.User{NS: m.Room.NS, User: m.User}) {
		if c.readsMark(m) {
			return true
		}
	}
	return false
}

// countUnread counts for the next marks outside the worker. It does not wait behind the reads of clients that catch up.
func (w *worker) countUnread() {
	q := &w.marks
	q.counting = true
	marks := slices.Clone(q.due[:min(len(q.due), sliceMarks)])
	for i := range marks {
		if !w.hasMarkReader(&marks[i]) {
			marks[i].User = "" // nobody here needs its count
		}
	}
	w.p.running.Go(func() {
		counts := make([]counted, len(marks))
		for i := range marks {
			m := &marks[i]
			if same := slices.IndexFunc(marks[:i], func(x storage.MarkChange) bool { return x.Room == m.Room && x.User == m.User }); same >= 0 {
				counts[i] = counts[same]
			} else if st, _ := w.p.cfg.Store.Room(m.Room); st != nil && m.User != "" {
				if _, unread, err := w.p.cfg.Store.Unread(m.Room, m.User); err == nil { // otherwise the worker reports it
					counts[i] = counted{st.Head.Seq, unread}
				}
			}
		}
		w.post(func() { q.counts, q.counting = counts, false })
	})
}

// isOutdated reports whether the membership of a mark has ended while the mark waited for the worker.
func (w *worker) isOutdated(m *storage.MarkChange) bool {
	if !m.Room.IsRoom() {
		return false
	}
	now, err := w.p.cfg.Store.Member(m.Room, m.User)
	return err == nil && now.Role == ""
}
