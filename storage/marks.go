package storage

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Mark is the read position of a member in a room, and the newest entry delivered to one of their devices. Neither
// moves back. The mark of a new member begins at the entry that announces them.
type Mark struct {
	Read      uint64 `cbor:"1,keyasint"` // seq
	N         uint64 `cbor:"2,keyasint"` // messages up to Read
	Delivered uint64 `cbor:"3,keyasint,omitempty"`

	own ownRuns // messages after Read that the member wrote; since level 2

	extra *markExtra // choices, unread mentions and reminders; nil = none
	stamp uint64     // see stamps.go
}

// Marks are CBOR until level 2. The newer form is shorter and faster, because a member's message changes their mark.
// Only a mark with an extra has version 3. A stamp adds 2 to the version.
const (
	markVersionOwn   = 2
	markVersionExtra = 3
	markWithStamp    = 2
)

func markKey(ns, user, room string) []byte { return appendName(key(prefixMark, ns, user), room) }

// appendTo appends the stored mark of level 2: version, uvarints, the extra, and the member's own messages.
func (m *Mark) appendTo(b []byte) []byte {
	version := byte(markVersionOwn)
	if m.extra != nil {
		version = markVersionExtra
	}
	if m.stamp == 0 {
		b = append(b, version)
	} else {
		b = binary.AppendUvarint(append(b, version+markWithStamp), m.stamp)
	}
	for _, v := range [...]uint64{m.Read, m.N, m.Delivered} {
		b = binary.AppendUvarint(b, v)
	}
	if m.extra != nil {
		b = m.extra.appendTo(b)
	}
	return append(b, m.own...)
}

func decodeMark(b []byte) (m Mark, err error) {
	if len(b) == 0 || b[0] < markVersionOwn || b[0] > markVersionExtra+markWithStamp {
		var old Mark // m stays on the stack
		err = decodeRecord(b, &old)
		return old, err
	}
	r, version := readRecord(b, b[0]), b[0]
	if version > markVersionExtra {
		m.stamp, version = r.Uvarint(), version-markWithStamp
	}
	m.Read, m.N, m.Delivered = r.Uvarint(), r.Uvarint(), r.Uvarint()
	if version == markVersionExtra {
		m.extra = readMarkExtra(&r)
	}
	if len(r.Rest) > 0 {
		_, ok := parseOwnRuns(nil, r.Rest)
		r.Bad = r.Bad || !ok
		m.own = ownRuns(r.Rest)
	}
	if r.Bad {
		return Mark{}, fmt.Errorf("%w: mark", ErrEntry)
	}
	return m, nil
}

// markOf names a mark in a batch.
type markOf struct {
	room *draft
	user string
}

// draftMark is a mark with the changes of the current batch.
type draftMark struct {
	Mark
	user    string
	exists  bool // only members have a mark
	changed bool

	isStamped bool
	isIndexed bool // the store lists the member among those who chose NotifyAll
}

// mark returns the mark of a user, with the changes of this batch. The caller may change it with set.
func (t *tx) mark(d *draft, user string) *draftMark {
	k := markOf{d, user}
	if m := t.draftMarks[k]; m != nil {
		return m
	}
	m := &draftMark{user: user}
	var err error
	if m.Mark, m.exists, err = d.cached.mark(t.s, user); err != nil {
		t.fail(err)
	}
	m.isIndexed = m.Choices().Notify == command.NotifyAll
	t.draftMarks[k] = m
	return m
}

func (m *draftMark) set(to Mark) {
	to.stamp = m.stamp
	m.Mark, m.exists, m.changed = to, true, true
}

// writeMarks writes the changed marks, each once per batch. Their rooms cache them, so nothing else may write or delete
// a mark.
func (t *tx) writeMarks() {
	for of, m := range t.draftMarks {
		if m.isStamped && (m.exists || m.changed) {
			t.changed.Stamped = append(t.changed.Stamped, ListChange{Room: of.room.key, User: m.user})
		}
		if !m.changed {
			continue
		}
		d := of.room
		d.marks = append(d.marks, m)
		t.writeNotifyAll(d, m)
		switch k := markKey(d.key.NS, m.user, d.key.Room); {
		case !m.exists:
			t.delUncached(k)
		case t.has(since.UnreadCounts):
			t.buf = m.appendTo(t.buf[:0])
			t.setUncached(k, t.buf)
		default:
			t.setUncached(k, encodeRecord(m.Mark))
		}
	}
}

// beginMark creates the mark of a new member, or deletes that of a former member.
func (t *tx) beginMark(d *draft, user string, member bool, since uint64) {
	m := t.mark(d, user)
	m.set(Mark{Read: since, N: d.head.N, Delivered: since})
	if !member {
		m.Mark, m.exists = Mark{}, false
		t.deleteThreadMarks(d, user)
	}
}

func (t *tx) marks(c *command.Marks) (r command.Result) {
	t.changed.Marks = slices.Grow(t.changed.Marks, len(c.Marks))
	for i := range c.Marks {
		if ns := c.Marks[i].Room.NS; t.serves(ns) {
			r = t.moveMark(&c.Marks[i])
		} else {
			p := t.placement(ns)
			r = p.Refusal(ns)
		}
	}
	return r
}

func (t *tx) moveMark(c *command.MarkOf) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	member := t.member(d, c.User)
	if member.Role == "" {
		return command.Result{Outcome: command.NotMember}
	}
	m := t.mark(d, c.User)
	was := m.Mark
	now := was
	if read := t.besideJoining(d, member, was, min(c.Read, d.head.Seq)); read > now.Read {
		now.Read, now.N = read, t.countUpTo(d, read)
		now.own, now.extra = now.own.after(now.N), t.extraAfterRead(d, m, read)
	}
	now.Delivered = max(now.Delivered, min(c.Delivered, d.head.Seq), now.Read)
	if now != was {
		if member.Consent == command.ConsentUnknown && now.Read != was.Read && !t.hasAccepted(d, c.User, member) {
			t.noteAccepted(d, c.User)
		}
		if m.set(now); now.Read != was.Read {
			t.stampMember(m)
		}
		t.changed.Marks = append(t.changed.Marks, MarkChange{Room: d.key, User: c.User, Mark: now, Read: now.Read != was.Read})
	}
	return command.Result{Seq: now.Read, Present: now == was}
}

// countUpTo returns the number of messages of the room up to an entry. For a trimmed entry, this is the number of all
// trimmed messages.
func (t *tx) countUpTo(d *draft, seq uint64) uint64 {
	switch h := &d.head; {
	case seq >= h.Seq:
		return h.N
	case h.Kept() == 0:
		return h.N
	case seq < h.First:
		e := t.entry(d, h.First)
		if e == nil {
			return 0
		}
		return e.N - countIf(e.Message())
	case h.Index(seq) == h.Index(seq+1): // in a hole: the messages before the hole
		seq = h.At(h.Index(seq)) // first entry after the hole
		e := t.entry(d, seq)
		if e == nil {
			return 0
		}
		return e.N - countIf(e.Message())
	}
	if e := t.entry(d, seq); e != nil {
		return e.N
	}
	return 0
}

// Mark returns the mark of a member, and the zero Mark for other users.
func (s *Store) Mark(k RoomKey, user string) (Mark, error) {
	m, _, err := s.storedMark(k, user)
	return m, err
}

// UserMarks calls f for each mark of the user, in byte order of the rooms, starting after the given name, until f
// returns false. f must not use the store.
func (s *Store) UserMarks(ns, user, after string, f func(room string, m Mark) (more bool)) error {
	prefix := key(prefixMark, ns, user)
	var start []byte
	if after != "" {
		start = append(append(append([]byte(nil), prefix...), after...), separator)
	}
	return s.scan(prefix, start, func(k, v []byte) (bool, error) {
		m, err := decodeMark(v)
		if err != nil {
			return false, fmt.Errorf("mark %q: %w", k, err)
		}
		return f(string(k[len(prefix):]), m), nil
	})
}
