package storage

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// maxThreadMarks limits the marks of one member in one room. Above it, the lowest mark applies to all threads.
const maxThreadMarks = 256

// maxPassed limits the entries over which the read mark of a room follows a mark in a thread.
const maxPassed = 200

// ThreadMarks are the read marks of a member in the threads of a room. They are one record, so that a page needs one
// read, and the end of a membership one deletion.
type ThreadMarks struct {
	All   uint64       `cbor:"1,keyasint,omitempty"` // answers up to this seq are read in every thread
	Marks []ThreadMark `cbor:"2,keyasint,omitempty"` // above All, ascending by Read
}

// ThreadMark is the seq up to which a member has read a thread.
type ThreadMark struct {
	Thread uint64 `cbor:"1,keyasint"`
	Read   uint64 `cbor:"2,keyasint"`
}

// ThreadMarkChange reports that a member's mark in a thread has moved. The store has the new mark.
type ThreadMarkChange struct {
	Room   RoomKey
	User   string
	Thread uint64
}

// ReadIn returns the mark in a thread.
func (m *ThreadMarks) ReadIn(thread uint64) uint64 {
	for _, x := range m.Marks {
		if x.Thread == thread {
			return max(x.Read, m.All)
		}
	}
	return m.All
}

// move sets a mark that is above ReadIn; thread 0 = of all threads. It drops the marks of threads below first.
func (m *ThreadMarks) move(thread, read, first uint64) {
	m.Marks = slices.DeleteFunc(m.Marks, func(x ThreadMark) bool { return x.Thread == thread || x.Thread < first })
	if thread == 0 {
		m.All = read
	} else {
		m.Marks = append(m.Marks, ThreadMark{Thread: thread, Read: read})
		slices.SortStableFunc(m.Marks, func(a, b ThreadMark) int { return cmp.Compare(a.Read, b.Read) })
	}
	if len(m.Marks) > maxThreadMarks {
		m.All = m.Marks[0].Read
	}
	m.Marks = slices.DeleteFunc(m.Marks, func(x ThreadMark) bool { return x.Read <= m.All })
}

func threadMarksKey(k RoomKey, user string) []byte {
	return appendName(key(prefixThreadMarks, k.NS, user), k.Room)
}

func (t *tx) readThread(c *command.ReadThread) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	if t.member(d, c.User).Role == "" {
		return command.Result{Outcome: command.NotMember}
	}
	if t.get(threadKey(threadKindCounts, d.key, c.Thread)) == nil { // it has no answer to read
		return command.Result{Present: true}
	}
	read, hasMoved := t.moveThreadMark(d, c.User, c.Thread, c.Seq)
	if hasMoved {
		t.changed.ThreadMarks = append(t.changed.ThreadMarks, ThreadMarkChange{Room: d.key, User: c.User, Thread: c.Thread})
		t.mark(d, c.User).endReminders(func(r reminder) bool {
			return r.seq <= read && t.indexingThread(d, r.seq) == c.Thread
		})
		t.readAnswers(d, c.User)
	}
	return command.Result{Seq: read, Present: !hasMoved}
}

// readAnswers ends the mentions in the answers that a member has read in their threads. The read mark of the room passes
// these answers, up to the first other unread message.
func (t *tx) readAnswers(d *draft, user string) {
	if !t.has(since.ThreadMentions) {
		return
	}
	var marks ThreadMarks
	t.getRecord(threadMarksKey(d.key, user), &marks)
	t.removeMentions(d, user, func(x mention) bool { return x.thread != 0 && x.seq <= marks.ReadIn(x.thread) })
	m := t.mark(d, user)
	if m.Choices().MarkedUnread {
		return
	}
	first := max(m.Read+1, d.head.First)
	last, read := min(d.head.Seq, first+maxPassed-1), m.Read
	for _, x := range m.mentions() {
		if x.by >= first {
			last = min(last, x.by-1)
		}
	}
	for seq := first; seq <= last; seq++ {
		e, _ := t.referencedMessage(d, seq)
		if e == nil || e.Erased > 0 || e.User == user {
			continue
		}
		if thread := t.indexingThread(d, seq); thread == 0 || marks.ReadIn(thread) < seq {
			break
		}
		read = seq
	}
	t.moveMark(&command.MarkOf{Room: d.key, User: user, Read: read})
}

// unreadThreadOf returns the thread of an answer that a member has not read there, or 0. isOutside reports whether the
// timeline leaves the answer out.
func (t *tx) unreadThreadOf(d *draft, user string, seq uint64) (thread uint64, isOutside bool) {
	var of messageThread
	if !t.has(since.ThreadMentions) || !d.settings.HasThreads ||
		!t.getRecord(threadKey(threadKindBySeq, d.key, seq), &of) {
		return 0, false
	}
	var marks ThreadMarks
	t.getRecord(threadMarksKey(d.key, user), &marks)
	if marks.ReadIn(of.Thread) >= seq {
		return 0, false
	}
	return of.Thread, of.IsOutside
}

// isReadInThread reports whether a message is an answer that a member has read in its thread.
func (t *tx) isReadInThread(d *draft, user string, seq uint64) bool {
	unreadIn, _ := t.unreadThreadOf(d, user, seq)
	return unreadIn == 0 && t.indexingThread(d, seq) != 0
}

// isThreadShown reports whether a member can open a thread. Otherwise its answers stand in the timeline.
func (t *tx) isThreadShown(d *draft, user string, thread uint64) bool {
	first, _ := t.unexpiredMessage(d, thread)
	return first != nil && thread >= d.settings.FirstVisible(t.member(d, user), false)
}

// moveThreadMark moves the mark of a member forward, at most to the head, and returns it.
func (t *tx) moveThreadMark(d *draft, user string, thread, seq uint64) (read uint64, hasMoved bool) {
	var marks ThreadMarks
	k := threadMarksKey(d.key, user)
	t.getRecord(k, &marks)
	if read = min(seq, d.head.Seq); read <= marks.ReadIn(thread) {
		return marks.ReadIn(thread), false
	}
	marks.move(thread, read, d.head.First)
	t.set(k, encodeRecord(marks))
	return read, true
}

func (t *tx) importThreadMark(d *draft, c *command.ImportThreadMark) {
	if d.settings.HasThreads && t.member(d, c.User).Role != "" {
		t.moveThreadMark(d, c.User, c.Thread, c.Seq)
	}
}

// deleteThreadMarks deletes the marks of a user whose membership ends.
func (t *tx) deleteThreadMarks(d *draft, user string) {
	if d.settings.HasThreads {
		t.del(threadMarksKey(d.key, user))
	}
}

// ThreadMarks returns the marks of a member. Other users have none.
func (s *Store) ThreadMarks(k RoomKey, user string) (m ThreadMarks, err error) {
	_, err = s.getRecord(threadMarksKey(k, user), &m)
	return m, err
}
