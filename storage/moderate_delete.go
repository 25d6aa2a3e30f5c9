package storage

import (
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// A mute or ban can delete the recent messages of its user. Its command only stores a record. The leader then finds the
// messages, newest first, and proposes them in pages. Each page moves the record, so a new leader continues there.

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
}

func bulkDeletionKey(k RoomKey, action uint64) []byte {
	return kv.AppendNumber(key(prefixBulkDeletion, k.NS, k.Room), action)
}

// beginBulkDeletion stores the record if the action asks for it, and returns the seconds that it covers.
func (t *tx) beginBulkDeletion(d *draft, c *command.Moderate, action *Entry) (seconds int64) {
	if c.DeleteSeconds <= 0 || (c.Act != command.ActMute && c.Act != command.ActBan) {
		return 0
	}
	seconds = min(c.DeleteSeconds, MaxDeleteSeconds)
	job := bulkDeletion{Since: action.TS - seconds*1000, Before: action.Seq}
	if !c.By.Admin {
		job.First = d.settings.FirstVisible(t.member(d, c.By.User), false)
	}
	t.set(bulkDeletionKey(d.key, action.Seq), encodeRecord(job))
	t.changed.Deletions = true
	return seconds
}

// restrictedBy returns the user of a mute or ban, or "" if that user was deleted. All deleted users share one name.
func restrictedBy(action *Entry) string {
	if user := firstUserIn(text.Member(action.JSON, "data")); user != DeletedUser {
		return user
	}
	return ""
}

func (b *bulkDeletion) covers(e *Entry, user string) bool {
	isInRange := e.TS >= b.Since && e.Seq >= b.First && e.Seq < b.Before
	return isInRange && user != "" && e.User == user && e.Message() && e.Erased == 0
}

func (t *tx) deleteMessages(c *command.DeleteMessages) command.Result {
	if len(c.Seqs) > maxPageMessages {
		detail := fmt.Sprintf("a command deletes at most %d messages", maxPageMessages)
		return command.Result{Outcome: command.Limit, Detail: detail}
	}
	d, k := t.room(c.Room), bulkDeletionKey(c.Room, c.Action)
	job := findRecord[bulkDeletion](t, k)
	if job == nil {
		return command.Result{Present: true}
	}
	if c.Action >= d.head.First { // Otherwise retention has removed the action, and all messages before it.
		if action := t.entry(d, c.Action); action != nil {
			t.deleteCovered(d, job, action, c.Seqs)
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

// deleteCovered deletes each message as the moderator's mod.delete does.
func (t *tx) deleteCovered(d *draft, job *bulkDeletion, action *Entry, seqs []uint64) {
	user, by := restrictedBy(action), command.Actor{User: action.User}
	if t.deleted(d.key.NS, by.User) {
		by.User = DeletedUser
	}
	for _, seq := range seqs {
		message, _ := t.referencedMessage(d, seq)
		if message == nil || !job.covers(message, user) {
			continue
		}
		e := &Entry{Type: TypeDelete, User: by.User, Expiry: t.inheritedExpiry(d, TypeDelete, seq)}
		t.pushEntry(d, e, by, t.member(d, by.User).Role, append(targetJSON(seq), `,"data":{}`...), 0)
		t.eraseMessage(d, message, e, &command.Append{From: by})
	}
}

// IsDeletingMessages reports whether the mute or ban with this seq has further messages to delete.
func (s *Store) IsDeletingMessages(k RoomKey, action uint64) (bool, error) {
	b, err := s.read(bulkDeletionKey(k, action))
	return b != nil, err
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
	action, err := s.storedEntry(k, page.Action)
	if action == nil || restrictedBy(action) == "" {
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
	return nil
}

// sectionBefore returns the newest entries of a section below a seq, or none if the section does not name the user.
func (s *Store) sectionBefore(k RoomKey, section, before uint64, user string) ([]*Entry, error) {
	if section > 0 && s.hasIndexOf(user) {
		if listed, err := s.read(namingSectionKey(k, section, user)); listed == nil {
			return nil, err
		}
	}
	return s.EntriesBefore(k, before, int(min(before-section*sectionSeqs, sectionSeqs)), pageReadBytes)
}
