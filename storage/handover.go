package storage

import (
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// A RoomPut can hand the history of a room over to a new member as unread. The member's mark then begins before the
// first entry, and so below Member.Since.

// HandoverHook is the Only of a feed item that announces a handover to the planners of reminders. No webhook can have
// this name.
const HandoverHook = "~handover"

// HandoverEntries is the number of newest entries in which a handover looks for the member's own messages, and for a
// message to remind of.
const HandoverEntries = 256

// handOver makes the history unread for new members. A member who cannot read it keeps the usual mark.
func (t *tx) handOver(d *draft, users []string) {
	if len(users) == 0 || d.settings.HistoryFrom > 0 {
		return
	}
	h, marks := &d.head, map[string]*draftMark{}
	start := Mark{Read: h.First - 1, N: t.countUpTo(d, h.First-1), Delivered: h.First - 1}
	for _, user := range users {
		marks[user] = t.mark(d, user)
		marks[user].set(start)
	}
	for i := h.Kept() - min(h.Kept(), HandoverEntries); i < h.Kept(); i++ {
		e := t.entry(d, h.At(i))
		if e == nil || !e.Message() || e.Erased > 0 || e.IsSilent() {
			continue
		}
		if m := marks[e.User]; m != nil { // The user has written here before.
			m.own = m.own.with(e.N)
		}
	}
	if t.feed.On {
		t.appendFeed(FeedItem{Room: d.key, At: t.now, Seq: h.Seq, Type: TypeSystem, Only: HandoverHook})
	}
}

// besideJoining returns the mark to store for a member who has read up to a seq. A mark at Member.Since means that the
// member has only joined. So after a handover, a mark stops just before the event of the joining.
func (t *tx) besideJoining(d *draft, m command.Member, was Mark, read uint64) uint64 {
	if !t.has(since.ManagedHistory) || !d.settings.IsManaged || read != m.Since || was.Read >= m.Since {
		return read
	}
	if t.countUpTo(d, read-1) != t.countUpTo(d, read) { // An import can begin a membership at a message.
		return read
	}
	return read - 1
}
