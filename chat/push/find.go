package push

import (
	"slices"
	"time"

	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	// lookBack limits the entries in which an attempt searches for a message, if the newest one of its job has gone.
	lookBack = 32
	// largeMessage is the size above which no push can contain an entry.
	largeMessage = 4096
	// keptPlainTexts limits the recent texts whose conversion from Markdown is cached.
	keptPlainTexts = 128
)

// pushedMessage is a message as it is now. It is empty if the message has gone.
type pushedMessage struct {
	entry *storage.Entry
	*message
}

// findMessage is findNotifying without the entries that are too old for a push, or fell into the user's quiet hours.
func (s *Sender) findMessage(state *storage.Room, user string, choices Choices, from, to uint64) (by *storage.Entry, _ pushedMessage) {
	now := s.cfg.Store.Now()
	return s.findNotifying(state, user, from, to, func(by *storage.Entry) bool {
		return s.timeToLive(by, now) <= 0 || choices.Silent(time.UnixMilli(min(by.TS, now)))
	})
}

// findNotifying returns the newest of the entries from..to that still notifies a user, and its message. The entry
// is the message itself, or an edit that has added a mention of the user.
func (s *Sender) findNotifying(
	state *storage.Room, user string, from, to uint64, isSkipped func(by *storage.Entry) bool,
) (by *storage.Entry, _ pushedMessage) {
	store, k := s.cfg.Store, state.Key
	mark, err := store.Mark(k, user)
	now := store.Now()
	notify := mark.Choices().At(state, now).EffectiveNotify(state)
	if err != nil || notify == command.NotifyNone {
		return nil, pushedMessage{}
	}
	if mark.Mentions(state, now) == 0 {
		from = max(from, mark.Read+1)
	}
	for seq := to; seq >= max(from, 1) && to-seq < lookBack; seq-- {
		by = store.View(k).Message(seq)
		if by == nil || by.User == user || by.OpensStream() || isSkipped(by) {
			continue
		}
		e := by
		if stream := by.EndedStream(); stream != 0 {
			e = store.View(k).Message(stream)
		} else if by.Type == storage.TypeEdit {
			if target, users, _ := store.AddedMentions(k, by); slices.Contains(users, user) && mark.IsMentionedBy(target, now) {
				e = store.View(k).Message(target)
			}
		}
		if e == nil || !e.Message() || s.isErased(k.NS, e.User) {
			continue
		}
		m := pushedMessage{e, s.currentMessage(k, e)}
		if m.message == nil || !m.notifies || !s.isUnread(k, user, m) {
			continue
		}
		if notify == command.NotifyAll || state.MentionsAll(e.Seq) || slices.Contains(s.addressees(k, m), user) {
			return by, m
		}
	}
	return nil, pushedMessage{}
}

// isUnread reports whether a message is news for a user, also by the mark in its thread.
func (s *Sender) isUnread(k storage.RoomKey, user string, m pushedMessage) bool {
	if _, isNews := feed.IsNews(s.cfg.Store, k, user, m.entry); !isNews || m.thread == 0 {
		return isNews
	}
	mark, _ := s.cfg.Store.Mark(k, user) // a broken store is logged elsewhere
	return mark.IsMentionedBy(m.entry.Seq, s.cfg.Store.Now()) || s.readUpTo(k, user, m.thread) < m.entry.Seq
}

// addressees returns the users whom a message names, the writer of the message to which it replies, and the writers of its
// thread.
func (s *Sender) addressees(k storage.RoomKey, m pushedMessage) []string {
	users := slices.Clip(m.mentions)
	for _, seq := range [...]uint64{m.replyTo, m.thread} {
		if seq == 0 {
			continue
		}
		if target := s.cfg.Store.View(k).Message(seq); target != nil && target.Message() {
			users = append(users, target.User)
		}
	}
	if m.thread != 0 {
		writers, _ := s.cfg.Store.ThreadWriters(k, m.thread, m.entry.Seq) // a broken store is logged elsewhere
		users = append(users, writers...)
	}
	return users
}

// parsedMessage is a message after one of its edits.
type parsedMessage struct {
	room      storage.RoomKey
	seq, edit uint64
	message   message
}

// currentMessage returns a message after its newest edit, or nil if the store fails. The recipients of a large message
// share one parse.
func (s *Sender) currentMessage(k storage.RoomKey, e *storage.Entry) *message {
	if p := s.large.Load(); p != nil && p.room == k && p.seq == e.Seq {
		if fold, err := s.cfg.Store.Fold(k, e.Seq); err == nil && p.edit == newestEdit(&fold) {
			return &p.message
		}
	}
	m, err := current.Read(s.cfg.Store, nil, k, e)
	if err != nil {
		return nil
	}
	form := m.JSON()
	p := &parsedMessage{room: k, seq: e.Seq, edit: newestEdit(&m.Fold), message: parseMessage(form)}
	s.sharePlainText(&p.message)
	if len(form) > largeMessage {
		s.large.Store(p)
	} else if p.message.own == nil { // A sender who replaces the text keeps it from the push service.
		p.message.form = form
	}
	return &p.message
}

// sharePlainText makes all recipients of a message use one conversion of its Markdown.
func (s *Sender) sharePlainText(m *message) {
	if m.text == "" {
		return
	}
	s.plainTexts.Update(m.text, func(shared func() string, isKnown bool) func() string {
		if isKnown {
			m.plain = shared
		}
		return m.plain
	})
}

// newestEdit returns the seq of the newest edit of a message, or 0.
func newestEdit(f *storage.Fold) uint64 {
	if len(f.Edits) == 0 {
		return 0
	}
	return f.Edits[len(f.Edits)-1]
}

// readUpTo returns a member's read mark in a room, or their mark in a thread if that is higher; thread 0 = none.
func (s *Sender) readUpTo(k storage.RoomKey, user string, thread uint64) uint64 {
	mark, _ := s.cfg.Store.Mark(k, user) // a broken store is logged elsewhere
	if thread == 0 {
		return mark.Read
	}
	threads, _ := s.cfg.Store.ThreadMarks(k, user)
	return max(mark.Read, threads.ReadIn(thread))
}

// isErased reports whether a writer was deleted. Their entries are rewritten only later.
func (s *Sender) isErased(ns, writer string) bool {
	u, err := s.cfg.Store.User(ns, writer)
	return err != nil || writer == storage.DeletedUser || u != nil && u.Deleted != ""
}

func (s *Sender) isActive(ns, user string) bool {
	u, err := s.cfg.Store.User(ns, user)
	return err == nil && (u == nil || u.InactiveReason() == "")
}
