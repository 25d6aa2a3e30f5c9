package storage

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// A mention has two effects on a member: an entry in their inbox, and from level 3 on an unread mention in their mark. The
// mark changes in the command of the message, so a read mark can never come before it.

// Limits of mentions.
const (
	maxMentions       = 50  // users notified of one message
	maxUnreadMentions = 100 // in one mark; a further one replaces the oldest
	// maxWaiting is the number of waiting outbox items above which mentions get no entry in the inbox. All other items need
	// a call each, but a single client can mention thousands of users a second.
	maxWaiting = 100_000
	// importedMentions is the number of newest entries in which an import looks for unread mentions.
	importedMentions = 1000
	// threadMentionMs is how long a mention in a thread outlasts the read mark of the room. Some apps never read threads.
	threadMentionMs = 7 * msPerDay
)

// mention is an unread mention of a member.
type mention struct {
	seq    uint64 // of the message
	by     uint64 // a read mark at this seq clears it; the seq of the edit, if the member had read the message before
	expiry int64  // of the message, or the end of threadMentionMs

	// From level 4 on, the mark in a thread clears the mentions in its answers.
	thread    uint64
	isOutside bool // the timeline leaves the answer out, so the read mark of the room does not clear the mention
}

func (x *mention) hasExpired(now int64) bool { return x.expiry != 0 && x.expiry <= now }

// withoutMentions returns the mentions for which isGone is false. It leaves the slice unchanged.
func withoutMentions(all []mention, isGone func(mention) bool) []mention {
	if !slices.ContainsFunc(all, isGone) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), isGone)
}

// Mentions returns the number of unread mentions of the member by name at a log time, without expired and trimmed ones.
func (m *Mark) Mentions(r *Room, now int64) (n uint64) {
	for _, x := range m.mentions() {
		n += countIf(x.seq >= r.Head.First && !x.hasExpired(now))
	}
	return n
}

func (m *Mark) hasMention(seq uint64) bool {
	return slices.ContainsFunc(m.mentions(), func(x mention) bool { return x.seq == seq })
}

// IsMentionedBy reports whether the mention of the member in a message is unread at a log time.
func (m *Mark) IsMentionedBy(seq uint64, now int64) bool {
	return slices.ContainsFunc(m.mentions(), func(x mention) bool { return x.seq == seq && !x.hasExpired(now) })
}

// mentionsIn returns the users in the mentions of a delivered entry.
func mentionsIn(entry []byte) []string {
	list := text.Member(entry, "mentions")
	if list == nil {
		return nil // before users is allocated
	}
	var users []string
	if json.Unmarshal(list, &users) != nil {
		return nil
	}
	return users
}

// mention notifies the members among users of a message. by is the message itself, or the edit that names them. It leaves
// out members from whom the message is hidden.
func (t *tx) mention(d *draft, from command.Actor, users []string, message, by *Entry) {
	if t.namesEverybody(users) {
		t.addRoomMention(d, message)
	}
	for i, u := range users[:min(len(users), maxMentions)] {
		if m := t.member(d, u); slices.Contains(users[:i], u) || m.Role == "" || message.Seq < d.settings.FirstVisible(m, false) {
			continue
		}
		n := newNotification(InboxMentioned, d.key, from, u, message.Seq, nil)
		if n == nil {
			continue
		}
		if t.has(since.UnreadMentions) && !t.blocked(d.key.NS, u, from.User) {
			t.addMention(d, u, message, by)
		}
		if t.outboxTakesMention(d.key.NS) {
			t.queueFollowUp(&outboxItem{Do: followNote, Room: d.key, User: u, Seq: message.Seq, Note: n})
		}
	}
}

func (t *tx) addMention(d *draft, user string, message, by *Entry) {
	m := t.mark(d, user)
	x := mention{seq: message.Seq, by: message.Seq, expiry: message.Expiry}
	if x.thread, x.isOutside = t.unreadThreadOf(d, user, message.Seq); m.Read >= message.Seq {
		x.by = by.Seq
	}
	kept := withoutMentions(m.mentions(), func(old mention) bool { return old.seq == x.seq })
	kept = kept[max(0, len(kept)-maxUnreadMentions+1):]
	m.setExtra(m.Choices(), append(slices.Clip(kept), x))
	t.changeRow(d, user)
}

// importMentions gives the members of an imported room their unread mentions. Their inboxes get no entry.
func (t *tx) importMentions(d *draft) {
	if !t.has(since.UnreadMentions) {
		return
	}
	for seq := d.head.Seq - min(d.head.Seq, importedMentions) + 1; seq <= d.head.Seq; seq++ {
		e, _ := t.referencedMessage(d, seq)
		if e == nil || e.Erased > 0 || t.removedIn(d, e.N).isGone(byte(e.N%removedBlock)) {
			continue
		}
		f := t.fold(d.key, seq)
		users := t.currentMentions(d, e, &f)
		if t.namesEverybody(users) {
			t.addRoomMention(d, e)
		}
		for _, u := range users {
			if t.has(since.ImportedMarks) && t.isReadInThread(d, u, seq) {
				continue
			}
			m := t.member(d, u)
			if m.Role != "" && u != e.User && seq >= d.settings.FirstVisible(m, false) && t.mark(d, u).Read < seq && !t.blocked(d.key.NS, u, e.User) {
				t.addMention(d, u, e, e)
			}
		}
	}
}

// removeMention removes the unread mention of a user in a message, if there is one.
func (t *tx) removeMention(d *draft, user string, seq uint64) {
	if user == command.Everybody {
		t.endRoomMentions(d, seq, seq)
	}
	t.removeMentions(d, user, func(x mention) bool { return x.seq == seq })
}

// removeMentions removes the unread mentions of a user for which isGone is true.
func (t *tx) removeMentions(d *draft, user string, isGone func(mention) bool) {
	m := t.mark(d, user)
	if kept := withoutMentions(m.mentions(), isGone); len(kept) < len(m.mentions()) {
		m.setExtra(m.Choices(), kept)
		t.changeRow(d, user)
		t.recountInbox(d.key.NS, user)
	}
}

// endMentions removes the unread mentions of a message that is deleted or replaced, or has expired.
func (t *tx) endMentions(d *draft, message *Entry) {
	if !t.has(since.UnreadMentions) {
		return
	}
	f := t.fold(d.key, message.Seq)
	for _, u := range t.currentMentions(d, message, &f) {
		t.removeMention(d, u, message.Seq)
	}
}

// currentMentions returns the users that a message names after its edits.
func (t *tx) currentMentions(d *draft, message *Entry, f *Fold) []string {
	if f.MentionsEdit != 0 {
		if message = t.entry(d, f.MentionsEdit); message == nil {
			return nil
		}
	}
	return mentionsIn(message.JSON)
}

// editMentions moves the unread mentions of a message to the users that its new edit names. before are those it named.
func (t *tx) editMentions(d *draft, from command.Actor, before []string, message, edit *Entry) {
	now := mentionsIn(edit.JSON)
	for _, u := range before {
		if !slices.Contains(now, u) {
			t.removeMention(d, u, message.Seq)
		}
	}
	if !t.removedIn(d, message.N).isGone(byte(message.N % removedBlock)) { // a collapse_key may have replaced it
		t.mention(d, from, slices.DeleteFunc(now, func(u string) bool { return slices.Contains(before, u) }), message, edit)
	}
}

// recountInbox makes the devices of a user get the mark of the inbox again, with its new number of unread entries.
func (t *tx) recountInbox(ns, user string) {
	d := t.room(command.InboxLog(ns, user))
	if p := t.userSummary(ns, user); d.exists() && p.Read < d.head.Seq {
		t.changed.Marks = append(t.changed.Marks, MarkChange{Room: d.key, User: strings.Clone(user), Mark: p.mark()})
	}
}

// recountLateMention is recountInbox for a mention that was read or removed before it reached the inbox.
func (t *tx) recountLateMention(it *outboxItem) {
	if !t.has(since.UnreadMentions) || it.Note.Type != InboxMentioned || t.blocked(it.Room.NS, it.User, it.Note.By) {
		return
	}
	if !t.mark(t.room(it.Room), it.User).hasMention(it.Seq) {
		t.recountInbox(it.Room.NS, it.User)
	}
}

// CurrentMentions returns the users that a message names after its edits.
func (s *Store) CurrentMentions(k RoomKey, message *Entry) ([]string, error) {
	f, err := s.Fold(k, message.Seq)
	if err == nil && f.MentionsEdit != 0 {
		message, err = s.storedEntry(k, f.MentionsEdit)
	}
	if message == nil || err != nil {
		return nil, err
	}
	return mentionsIn(message.JSON), nil
}

// AddedMentions returns the message of an edit, and the users whom the edit names for the first time or again.
func (s *Store) AddedMentions(k RoomKey, edit *Entry) (message uint64, users []string, err error) {
	if users = mentionsIn(edit.JSON); len(users) == 0 {
		return 0, nil, nil
	}
	f, err := s.Fold(k, edit.target())
	if err != nil {
		return 0, nil, err
	}
	for _, seq := range slices.Backward(append([]uint64{edit.target()}, f.Edits...)) {
		if seq >= edit.Seq {
			continue
		}
		before, err := s.storedEntry(k, seq)
		if before == nil || err != nil {
			return 0, nil, err
		}
		if named := mentionsIn(before.JSON); named != nil {
			return edit.target(), slices.DeleteFunc(users, func(u string) bool { return slices.Contains(named, u) }), nil
		}
	}
	return edit.target(), users, nil
}

// isMentionUnread reports whether a mention in a user's inbox is still unread in its room. The mark lacks older mentions
// and those from before level 3, so the message decides for them.
func (s *Store) isMentionUnread(k RoomKey, user string, seq uint64) (bool, error) {
	m, isMember, err := s.storedMark(k, user)
	if err != nil || !isMember || m.Read >= seq && !m.IsMentionedBy(seq, s.Now()) {
		return false, err
	}
	e, err := s.View(k).Unedited().Stored(seq)
	if e == nil || e.Erased > 0 {
		return false, err
	}
	if m.hasMention(seq) {
		return true, nil
	}
	if thread := e.thread(); thread != 0 {
		if marks, err := s.ThreadMarks(k, user); err != nil || marks.ReadIn(thread) >= seq {
			return false, err
		}
	}
	users, err := s.CurrentMentions(k, e)
	return slices.Contains(users, user), err
}

// outboxTakesMention reports whether a mention gets an entry in the inbox. From level 5 on, a full outbox takes a third
// more from other namespaces. Its oldest item most likely belongs to the namespace that has filled it.
func (t *tx) outboxTakesMention(ns string) bool {
	waiting := t.meta.Outbox - t.meta.FollowedUp
	if waiting < maxWaiting {
		return true
	}
	var oldest outboxItem
	hasReserve := t.has(since.MentionReserve) && waiting < maxWaiting*4/3
	return hasReserve && t.getRecord(outboxKey(t.meta.FollowedUp+1), &oldest) && oldest.Room.NS != ns
}
