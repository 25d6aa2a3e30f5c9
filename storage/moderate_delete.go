package storage

import (
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// A mute or ban can delete the recent messages of its user, and a clear those of all viewers. The command only stores a
// record. The leader then finds the messages, newest first, and proposes them in pages. Each page moves the record, so
// a new leader continues there. The record of a child names the action in its parent.

// MaxDeleteSeconds limits the age of the messages that a mute or ban deletes to seven days.
const MaxDeleteSeconds = 7 * 24 * 60 * 60

// Limits of one page of a bulk deletion.
const (
	maxPageMessages = 64
	maxPageReads    = 16 * sectionSeqs // The leader reads about this many entries and keys of the index.
	pageReadBytes   = 1 << 20
)

// bulkDeletion is the progress of such a deletion. It names nobody, since the entry of the action names both users.
type bulkDeletion struct {
	Since  int64  `cbor:"1,keyasint"`           // Messages before this log time stay.
	First  uint64 `cbor:"2,keyasint,omitempty"` // Messages before this seq are hidden from the moderator, and stay.
	Before uint64 `cbor:"3,keyasint"`           // The next page looks below this seq.

	// Since level 7.
	IsThorough bool `cbor:"4,keyasint,omitempty"` // also covers edits and reactions, and leaves no text in stubs
	IsClear    bool `cbor:"5,keyasint,omitempty"` // covers all viewers instead of one user
}

func bulkDeletionKey(k RoomKey, action uint64) []byte {
	return kv.AppendNumber(key(prefixBulkDeletion, k.NS, k.Room), action)
}

// beginBulkDeletions stores the records for a room and its children, if the action asks for them. It returns the
// seconds that they cover, and the children that are on hold.
func (t *tx) beginBulkDeletions(d *draft, c *command.Moderate, action *Entry) (seconds int64, held []command.Refusal) {
	isClear := c.Act == command.ActClear
	if c.DeleteSeconds <= 0 || (c.Act != command.ActMute && c.Act != command.ActBan && !isClear) {
		return 0, nil
	}
	seconds = min(c.DeleteSeconds, MaxDeleteSeconds)
	begin := func(in *draft, before uint64) {
		job := bulkDeletion{Since: action.TS - seconds*1000, Before: before, IsClear: isClear}
		job.IsThorough = isClear || (t.has(since.RaidRules) && in.settings.IsPublicManaged())
		if !c.By.Admin && !isClear {
			job.First = in.settings.FirstVisible(t.member(in, c.By.User), false)
		}
		t.set(bulkDeletionKey(in.key, action.Seq), encodeRecord(job))
	}
	begin(d, action.Seq)
	for _, name := range d.settings.Children {
		if child := t.relative(d, name); child.isOnHold() {
			held = append(held, command.Refusal{Name: name, Outcome: command.Forbidden})
		} else {
			begin(child, child.head.Seq+1)
		}
	}
	t.changed.Deletions = true
	return seconds, held
}

// restrictedBy returns the user of a mute or ban, or "" if that user was deleted. All deleted users share one name.
func restrictedBy(action *Entry) string {
	if user := firstUserIn(text.Member(action.JSON, "data")); user != DeletedUser {
		return user
	}
	return ""
}

// covers reports whether the deletion applies to an entry. user is the muted or banned user.
func (b *bulkDeletion) covers(e *Entry, user string) bool {
	isInRange := e.TS >= b.Since && e.Seq >= b.First && e.Seq < b.Before
	hasText := e.Message() && e.Erased == 0
	if b.IsThorough {
		hasText = (e.Erased == 0 && (e.Message() || changesMessage(e.Type))) || isStubWithText(e)
	}
	if !isInRange || !hasText {
		return false
	}
	if b.IsClear {
		return !e.IsOfStaff()
	}
	return user != "" && e.User == user
}

// isStubWithText reports whether an earlier deletion has left the type or collapse_key that the sender chose.
func isStubWithText(e *Entry) bool {
	return e.Erased > 0 && e.Message() && (e.Type != TypeText || text.Member(e.JSON, "collapse_key") != nil)
}

func (t *tx) deleteMessages(c *command.DeleteMessages) command.Result {
	if len(c.Seqs) > maxPageMessages || len(c.Reactions) > maxPageMessages {
		detail := fmt.Sprintf("a command deletes at most %d messages", maxPageMessages)
		return command.Result{Outcome: command.Limit, Detail: detail}
	}
	d, k := t.room(c.Room), bulkDeletionKey(c.Room, c.Action)
	job := findRecord[bulkDeletion](t, k)
	if job == nil {
		return command.Result{Present: true}
	}
	if r := d.checkHold("this deletion waits"); r.Outcome != command.Done {
		return r
	}
	acted := t.room(d.room().Roster())
	if c.Action >= acted.head.First { // Otherwise retention has removed the action, and all messages before it.
		if action := t.entry(acted, c.Action); action != nil {
			t.deleteCovered(d, job, action, c.Seqs)
			t.deleteReactions(d, job, action, c.Reactions)
		}
	}
	if c.Before == 0 {
		t.del(k)
	} else {
		job.Before = min(job.Before, c.Before)
		t.set(k, encodeRecord(job))
	}
	return command.Result{Seq: d.head.Seq}
}

// deleteCovered deletes each message as the moderator's mod.delete does. A clear appends its entries later.
func (t *tx) deleteCovered(d *draft, job *bulkDeletion, action *Entry, seqs []uint64) {
	user, by := restrictedBy(action), t.moderatorOf(d, action)
	page := erasedPage{Action: action.Seq}
	for _, seq := range seqs {
		e := t.existingEntry(d, seq)
		if e == nil || !job.covers(e, user) {
			continue
		}
		e = t.messageOrErase(d, job, e, user)
		if e == nil {
			continue
		}
		if job.IsClear {
			page.Seqs = append(page.Seqs, e.Seq)
		} else {
			t.auditDeletion(d, e, t.pushDeletion(d, by, e.Seq), &command.Append{From: by})
		}
		t.endMessage(d, e)
		t.replaceEntry(d, job.stubOf(d.key, *e))
	}
	if len(page.Seqs) > 0 {
		t.set(erasedPageKey(d.key, slices.Max(page.Seqs)), encodeRecord(page))
		t.changed.Deletions = true
	}
}

// messageOrErase returns the message to delete for a covered entry. Without one, it removes the entry's own text.
func (t *tx) messageOrErase(d *draft, job *bulkDeletion, e *Entry, user string) *Entry {
	switch {
	case e.Erased > 0:
		t.replaceEntry(d, job.stubOf(d.key, *e))
	case e.Type == TypeReaction:
		t.removeReactionOf(d, e, e.User)
		t.changed.addReacted(Reacted{Room: d.key, Seq: e.target()})
		t.replaceByStub(d, e, changeStubTail(TypeReaction, e.target()))
	case e.Type == TypeEdit:
		message, _ := t.referencedMessage(d, e.target())
		if message == nil || message.Erased > 0 { // Retention can remove a message before its edits.
			t.replaceByStub(d, e, changeStubTail(TypeEdit, e.target()))
		} else if !job.covers(message, user) { // A covered one has its own turn, which keeps the order.
			return message
		}
	default:
		return e
	}
	return nil
}

// stubOf returns the stub of a message. A thorough deletion also drops the type and the collapse_key, which the sender
// has chosen too. The stored entry keeps the key, so that older messages stay replaced.
func (b *bulkDeletion) stubOf(k RoomKey, e Entry) *Entry {
	if !b.IsThorough {
		return e.stub(k, stubTail(e.Collapse))
	}
	e.Type = TypeText
	return e.stub(k, stubTail(""))
}

// moderatorOf returns the sender of the deletions that an action causes.
func (t *tx) moderatorOf(d *draft, action *Entry) command.Actor {
	if t.deleted(d.key.NS, action.User) {
		return command.Actor{User: DeletedUser}
	}
	return command.Actor{User: action.User}
}

func (t *tx) pushDeletion(d *draft, by command.Actor, target uint64) *Entry {
	e := &Entry{Type: TypeDelete, User: by.User, Expiry: t.inheritedExpiry(d, TypeDelete, target)}
	return t.pushEntry(d, e, by, t.member(d, by.User).Role, append(targetJSON(target), `,"data":{}`...), 0)
}

// coversReaction reports whether the deletion applies to a user's stored reaction. Only those of viewers have a time.
func (b *bulkDeletion) coversReaction(action *Entry, user string, record []byte) bool {
	if !b.IsThorough || len(record) <= kv.NumberBytes {
		return false
	}
	at := int64(kv.LastNumber(record))
	return at >= b.Since && at <= action.TS && (b.IsClear || user == restrictedBy(action))
}

func (t *tx) deleteReactions(d *draft, job *bulkDeletion, action *Entry, reactions []command.ReactionOf) {
	for _, r := range reactions {
		if k := reactionKey(d.key, r.Seq, r.User, r.Emoji); job.coversReaction(action, r.User, t.get(k)) {
			t.forgetReaction(&deleteTarget{user: UserKey{NS: d.key.NS, User: r.User}}, k)
		}
	}
}

// IsDeletingMessages reports whether the action with this seq has further messages to delete, also in children.
func (s *Store) IsDeletingMessages(k RoomKey, action uint64) (bool, error) {
	r, err := s.Room(k)
	if r == nil {
		return false, err
	}
	for _, room := range append([]string{k.Room}, r.Children...) {
		if b, err := s.read(bulkDeletionKey(RoomKey{NS: k.NS, Room: room}, action)); b != nil || err != nil {
			return b != nil, err
		}
	}
	return false, nil
}

// BulkDeletions returns at most limit unfinished deletions of each namespace, as commands for FillPage.
func (s *Store) BulkDeletions(limit int) (pages []*command.DeleteMessages, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		return scanEachNamespace(r, []byte{prefixBulkDeletion}, limit, func(k []byte) error {
			room, err := roomOfKey(k)
			pages = append(pages, &command.DeleteMessages{Room: room, Action: kv.LastNumber(k)})
			return err
		})
	})
	return pages, err
}

// FillPage adds the next messages to a command of BulkDeletions. It skips the sections of the log that lack the user.
func (s *Store) FillPage(page *command.DeleteMessages) error {
	var job bulkDeletion
	k := page.Room
	if _, err := s.getRecord(bulkDeletionKey(k, page.Action), &job); err != nil {
		return err
	}
	r, err := s.Room(k)
	if r == nil {
		return err
	}
	action, err := s.storedEntry(r.Roster(), page.Action)
	if action == nil || (restrictedBy(action) == "" && !job.IsClear) {
		return err
	}
	first, err := s.SeqSince(k, &r.Head, job.Since)
	if err != nil {
		return err
	}
	h, user := &r.Head, restrictedBy(action)
	for reads := 0; h.Index(job.Before) > h.Index(max(first, job.First)); reads++ {
		if reads >= maxPageReads || len(page.Seqs) == maxPageMessages {
			page.Before = job.Before
			break
		}
		section := h.At(h.Index(job.Before)-1) / sectionSeqs
		entries, err := s.sectionBefore(k, section, job.Before, user)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			job.Before = section * sectionSeqs
		}
		for _, e := range slices.Backward(entries) {
			if len(page.Seqs) == maxPageMessages {
				break
			}
			if job.covers(e, user) {
				page.Seqs = append(page.Seqs, e.Seq)
			}
			job.Before = e.Seq
		}
		reads += len(entries)
	}
	if page.Before == 0 && job.IsThorough {
		return s.addReactions(page, &job, action)
	}
	return nil
}

// addReactions adds the covered reactions to the last pages. In a large room they have no entries.
func (s *Store) addReactions(page *command.DeleteMessages, job *bulkDeletion, action *Entry) error {
	sections, err := s.SectionsNaming(page.Room, restrictedBy(action)) // the whole log for a clear
	prefix := key(prefixReaction, page.Room.NS, page.Room.Room)
	for i := 0; i < len(sections) && err == nil && page.Before == 0; i++ {
		err = s.scan(prefix, kv.AppendNumber(slices.Clip(prefix), sections[i].From), func(k, v []byte) (bool, error) {
			r, ok := cutReactionKey(k[len(prefix):])
			if ok && r.Seq <= sections[i].To && job.coversReaction(action, r.User, v) {
				page.Reactions = append(page.Reactions, command.ReactionOf(r))
			}
			if len(page.Reactions) == maxPageMessages {
				page.Before = max(job.Before, 1)
			}
			return r.Seq <= sections[i].To && page.Before == 0, nil
		})
	}
	return err
}

// sectionBefore returns the newest entries of a section below a seq, or none if the section does not name the user.
// A clear has no user.
func (s *Store) sectionBefore(k RoomKey, section, before uint64, user string) ([]*Entry, error) {
	if section > 0 && s.hasIndexOf(user) {
		if listed, err := s.read(namingSectionKey(k, section, user)); listed == nil {
			return nil, err
		}
	}
	return s.entriesBefore(k, before, int(min(before-section*sectionSeqs, sectionSeqs)), pageReadBytes)
}
