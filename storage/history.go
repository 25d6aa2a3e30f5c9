package storage

import (
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Two records limit the history of a member: settings.HistoryFrom and Member.Cleared. Package hooks decides from them what a
// reader sees. No entry changes, so a limit costs one write, whatever the length of the room.

// FirstVisible returns the first entry that the limits of a member leave; 0 = there is no limit. With readsEarlier, the
// member may read what came before their joining.
func (st *settings) FirstVisible(m command.Member, readsEarlier bool) (seq uint64) {
	if m.Role == "" {
		return 0
	}
	if st.HistoryFrom > 0 && m.Since+countIf(m.IsHidden) >= st.HistoryFrom && !readsEarlier {
		seq = m.First()
	}
	if m.Cleared > 0 {
		seq = max(seq, m.Cleared+1)
	}
	return seq
}

// isHiddenFrom reports whether an entry is before the history that a user sees, who therefore cannot change it.
func (t *tx) isHiddenFrom(d *draft, by command.Actor, seq uint64) bool {
	hasLimits := d.settings.HistoryFrom > 0 || d.settings.Clears > 0
	return t.has(since.HiddenHistory) && hasLimits && !by.Admin &&
		seq < d.settings.FirstVisible(t.member(d, by.User), false)
}

// historyFromAfter returns settings.HistoryFrom after a RoomSet that leaves the room with the given kind.
func historyFromAfter(d *draft, c *command.RoomSet, kind command.RoomKind) (uint64, command.Result) {
	hides := d.settings.HistoryFrom > 0 && kind == command.Private
	if c.HideHistory != nil {
		hides = *c.HideHistory
	}
	switch {
	case !hides:
		return 0, command.Result{}
	case kind != command.Private:
		return 0, command.Result{Outcome: command.Conflict, Detail: "only a private room can hide its history from new members"}
	case d.settings.HistoryFrom > 0:
		return d.settings.HistoryFrom, command.Result{}
	}
	return d.head.Seq + 1, command.Result{}
}

func (t *tx) clear(c *command.Clear) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	m := t.member(d, c.By.User)
	if m.Banned > t.now && !c.By.Admin {
		return t.checkSilenced(m)
	}
	if m.Role == "" {
		return command.Result{Outcome: command.NotMember, Detail: "only members can clear the history of a room"}
	}
	seq := min(c.Seq, d.head.Seq)
	if seq <= m.Cleared {
		return command.Result{Present: true, Seq: m.Cleared}
	}
	m.Cleared = seq
	t.setMember(d, c.By.User, m)
	// The read mark would not clear a mention in a thread, or one that a later edit has added.
	t.removeMentions(d, c.By.User, func(x mention) bool { return x.seq <= seq })
	t.moveMark(&command.MarkOf{Room: d.key, User: c.By.User, Read: seq})
	t.changeRow(d, c.By.User)
	return command.Result{Seq: seq}
}

// formerClearing is Member.Cleared of a user who has left the room. It is a record of the user, so that former members
// do not slow down the room.
type formerClearing struct {
	Seq uint64 `cbor:"1,keyasint"`
}

func clearedKey(k RoomKey, user string) []byte {
	return appendName(key(prefixCleared, k.NS, user), k.Room)
}

// keepCleared stores how far a member who leaves or is removed has cleared the history.
func (t *tx) keepCleared(d *draft, user string, was command.Member) {
	if t.has(since.KeptClearing) && was.Cleared > 0 && !t.deleted(d.key.NS, user) {
		t.set(clearedKey(d.key, user), encodeRecord(formerClearing{Seq: was.Cleared}))
	}
}

// takeCleared deletes what keepCleared has stored, and returns it. The result is 0 if those entries are gone, for
// example with an earlier room of that name.
func (t *tx) takeCleared(d *draft, user string) uint64 {
	k := clearedKey(d.key, user)
	former := findRecord[formerClearing](t, k)
	if former == nil {
		return 0
	}
	t.del(k)
	if former.Seq < d.head.First {
		return 0
	}
	return former.Seq
}

func (t *tx) deleteCleared(x *deleteTarget) {
	from := key(prefixCleared, x.user.NS, x.user.User)
	t.delRange(from, kv.End(from))
}

// From returns the room for a reader who sees no entry before seq; 0 = no limit. Its head looks as if retention had removed
// the earlier entries.
func (r *Room) From(seq uint64) *Room {
	if seq <= r.VisibleFrom {
		return r
	}
	limited := *r
	limited.VisibleFrom = seq
	limited.Head.trimTo(min(max(seq, r.Head.First), r.Head.Seq+1))
	return &limited
}

// Start returns the next entry for a reader who asks for seq. A reader who asks for 1 has no entry yet, and misses
// nothing if the log merely begins higher, as after a restore. Any other seq below the first entry becomes a gap.
func (r *Room) Start(seq uint64) uint64 {
	if seq == 1 && r.Head.Gone == 0 && r.VisibleFrom == 0 {
		return r.Head.First
	}
	return seq
}

// IsTrimmed reports whether retention has removed entries since the room was created.
func (r *Room) IsTrimmed() bool { return r.Head.GonePos > r.MadePos }

// ChangesBefore reports whether the entry is an edit of a message before seq, or a reaction to one.
func (e *Entry) ChangesBefore(seq uint64) bool {
	return seq > 0 && changesMessage(e.Type) && e.target() < seq
}

// SeenFrom returns the entry for a reader who sees no entry before seq. A change of an earlier message becomes a stub, so
// that the reader's numbers have no gap.
func (e *Entry) SeenFrom(k RoomKey, seq uint64) *Entry {
	if !e.ChangesBefore(seq) {
		return e
	}
	return e.stub(k, changeStubTail(e.Type, e.target()))
}
