package storage

import (
	"encoding/json"
	"fmt"

	"github.com/madang-chat/madang/storage/since"
)

// A message is unread for a member if it comes after their mark, another user wrote it, and it can still be read. All
// lists, answers and events use this count. It needs no search in the log:
//
//	messages of the room - messages up to the mark - own messages after it - removed ones after it
//
// The last two are in unread_own.go and unread_removed.go. Messages, deletions and marks from before level 2 count as
// they did then, until the next mark.

// countMessage records what the count of unread messages and the order of room lists need to know about a new message.
func (t *tx) countMessage(d *draft, e *Entry) {
	if !t.has(since.UnreadCounts) {
		return
	}
	d.head.Said, d.head.SaidTS = e.Pos, e.TS
	switch {
	case e.Erased > 0: // an imported stub
		t.removeMessage(d, e)
		return
	case e.Expiry > 0:
		t.addExpiring(d, e)
	}
	if e.User == "" || t.member(d, e.User).Role == "" {
		return
	}
	m := t.mark(d, e.User)
	if t.hasUnread(d, &m.Mark, e.N-1) {
		m.own, m.changed = m.own.with(e.N), true
	} else { // the member has read everything, so the mark follows
		extra := t.extraAfterRead(d, m, e.Seq)
		if extra != m.extra {
			t.changeRow(d, e.User)
		}
		m.set(Mark{Read: e.Seq, N: e.N, Delivered: max(m.Delivered, e.Seq), extra: extra})
	}
}

// hasUnread reports whether a member has unread messages among those up to n. Removed messages count as unread if the
// mark is more than one block before n, so that the work for a message is limited.
func (t *tx) hasUnread(d *draft, m *Mark, n uint64) bool {
	after := max(m.N, d.head.GoneN)
	if n <= after {
		return false
	}
	var buf [maxOwnRuns]ownRun
	own := m.own.list(buf[:0])
	unread := n - after - countOwn(own, after+1, n)
	if unread == 0 || d.head.Removed <= after || n-after > removedBlock {
		return unread > 0
	}
	for first := (after + 1) / removedBlock * removedBlock; first <= n; first += removedBlock {
		unread -= min(unread, t.removedIn(d, first).count(first, after+1, n, t.now, own))
	}
	return unread > 0
}

// maxCounted limits how many messages are checked for removed ones, from the newest back. Older messages after a mark
// count as unread even if they were removed.
const maxCounted = 1 << 18

// Unread returns the mark of a member in a room, or in their own inbox, and the number of their unread messages. Both
// are 0 for users without a mark.
func (s *Store) Unread(k RoomKey, user string) (m Mark, unread uint64, err error) {
	r, err := s.Room(k) // before the mark: otherwise a new message of the member could count
	if r == nil || err != nil {
		return m, 0, err
	}
	if _, inbox := k.InboxUser(); inbox {
		m, err = s.InboxMark(k.NS, user)
	} else {
		var ok bool
		if m, ok, err = s.storedMark(k, user); !ok {
			return m, 0, err
		}
	}
	if err == nil {
		unread, err = s.unread(r, &m)
	}
	return m, unread, err
}

// CountsOnDisk reports whether Unread must read the store for a mark: in an inbox, or if later messages were removed.
func (r *Room) CountsOnDisk(m *Mark) bool {
	after := max(m.N, r.Head.GoneN)
	return !r.Key.IsRoom() || r.Head.N > after && r.Head.Removed > after
}

// unread returns the number of messages that are unread for the owner of a mark. r must have been read before the mark.
func (s *Store) unread(r *Room, m *Mark) (uint64, error) {
	h := &r.Head
	after := max(m.N, h.GoneN)
	if h.N <= after {
		return 0, nil
	}
	if _, inbox := r.Key.InboxUser(); inbox {
		return s.unreadInbox(r, m.Read, h.N-after)
	}
	own := m.own.list(nil)
	n := h.N - after
	n -= min(n, countOwn(own, after+1, h.N))
	if n == 0 || h.Removed <= after {
		return n, nil
	}
	removed, err := s.countRemoved(r.Key, max(after, h.N-min(h.N, maxCounted))+1, h.N, own)
	return n - min(n, removed), err
}

// unreadInbox returns how many of the n entries after read are unread. Not unread are the user's own actions, and
// mentions that are no longer unread in their room. An inbox keeps about 1,000 entries, which limits the work.
func (s *Store) unreadInbox(r *Room, read, n uint64) (uint64, error) {
	counted := map[messageKey]bool{}
	for from := read + 1; from <= r.Head.Seq; {
		es, err := s.EntriesAsSent(r.Key, from, r.Head.Seq, inboxKept, 1<<20)
		if err != nil || len(es) == 0 {
			return n, err
		}
		for _, e := range es {
			done, err := s.isDone(r.Key, e, counted)
			if err != nil {
				return n, err
			}
			n -= min(n, countIf(done))
		}
		from = es[len(es)-1].Seq + 1
	}
	return n, nil
}

// messageKey identifies a message.
type messageKey struct {
	room RoomKey
	seq  uint64
}

// isDone reports whether an entry of an inbox needs no attention of its user. counted has the messages of earlier
// mentions, because edits can name a user more than once.
func (s *Store) isDone(inbox RoomKey, e *Entry, counted map[messageKey]bool) (bool, error) {
	if e.Type != InboxMentioned && e.Type != InboxContact {
		return false, nil
	}
	var note struct {
		Data struct {
			Room  string
			At    uint64
			Event string
		}
	}
	if err := json.Unmarshal(e.JSON, &note); err != nil {
		return false, fmt.Errorf("%w: seq %d of an inbox: %w", ErrEntry, e.Seq, err)
	}
	if e.Type == InboxContact {
		return isOwnContactEvent(note.Data.Event), nil
	}
	k := messageKey{RoomKey{NS: inbox.NS, Room: note.Data.Room}, note.Data.At}
	if counted[k] {
		return true, nil
	}
	counted[k] = true
	user, _ := inbox.InboxUser()
	isUnread, err := s.isMentionUnread(k.room, user, k.seq)
	return !isUnread, err
}

// MarkedRoom is a room of which a user is a member, with the user's mark.
type MarkedRoom struct {
	*Room
	Mark     Mark
	Unread   uint64
	Mentions uint64
}

// MarkedRooms calls f for each room of which the user is a member, in byte order, until f returns false. f may use the
// store.
func (s *Store) MarkedRooms(ns, user string, f func(r MarkedRoom) (more bool)) error {
	type marked struct {
		room string
		mark Mark
	}
	page := make([]marked, 0, pageSize)
	for after := ""; ; after = page[len(page)-1].room {
		page = page[:0]
		pos := s.Pos()
		if err := s.UserMarks(ns, user, after, func(room string, m Mark) bool {
			page = append(page, marked{room, m})
			return len(page) < pageSize
		}); err != nil {
			return err
		}
		for i := range page {
			m, ok := &page[i].mark, true
			r, err := s.Room(RoomKey{NS: ns, Room: page[i].room})
			if r != nil && r.Head.Pos > pos { // the mark may be older than the room, see Unread
				*m, ok, err = s.storedMark(r.Key, user)
			}
			if err != nil {
				return err
			}
			if r == nil || !ok {
				continue
			}
			unread, err := s.unread(r, m)
			if err != nil {
				return err
			}
			mentions, err := s.Mentions(r, user, m)
			if err != nil {
				return err
			}
			if !f(MarkedRoom{r, *m, unread, mentions}) {
				return nil
			}
		}
		if len(page) < pageSize {
			return nil
		}
	}
}
