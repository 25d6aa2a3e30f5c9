package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Choices are what a member has chosen for one room of their list. They are part of the member's mark, and end with it.
type Choices struct {
	Notify      command.Notify
	NotifyUntil int64 // log time at which Notify ends; 0 = never

	PinnedAt     int64  // log time; 0 = not pinned
	HiddenBefore uint64 // N of the first message after the room was hidden; 0 = not hidden
	Archived     bool
	MarkedUnread bool
}

// With returns the choices after a command, at a log time and in a room with n messages.
func (ch Choices) With(c *command.SetChoices, now int64, n uint64) Choices {
	if c.Notify != nil {
		ch.Notify, ch.NotifyUntil = *c.Notify, 0
		if c.Seconds > 0 && ch.Notify != command.NotifyDefault {
			ch.NotifyUntil = now + int64(c.Seconds)*1000
		}
	}
	switch {
	case c.Pinned == nil:
	case !*c.Pinned:
		ch.PinnedAt = 0
	case ch.PinnedAt == 0:
		ch.PinnedAt = max(now, 1)
	}
	if c.Hidden != nil {
		ch.HiddenBefore = countIf(*c.Hidden) * (n + 1)
	}
	if c.Archived != nil {
		ch.Archived = *c.Archived
	}
	if c.MarkedUnread != nil {
		ch.MarkedUnread = *c.MarkedUnread
	}
	return ch
}

// At returns the choices that hold at a log time. A temporary Notify ends, and a message brings a hidden one-to-one
// room back.
func (ch Choices) At(r *Room, now int64) Choices {
	if ch.NotifyUntil != 0 && ch.NotifyUntil <= now {
		ch.Notify, ch.NotifyUntil = command.NotifyDefault, 0
	}
	if r.IsOneToOne() && r.Head.N >= ch.HiddenBefore {
		ch.HiddenBefore = 0
	}
	return ch
}

// ChosenNotify returns what the member or the room's owner has chosen, or NotifyDefault. The choices must come from At.
func (ch Choices) ChosenNotify(r *Room) command.Notify {
	notify := ch.Notify
	if notify == command.NotifyDefault {
		notify = r.Notify
	}
	if notify != command.NotifyNone && !r.IsOneToOne() && (ch.Archived || ch.HiddenBefore > 0) {
		return command.NotifyMentions
	}
	return notify
}

// EffectiveNotify is ChosenNotify, but the size of the room decides if nobody has chosen.
func (ch Choices) EffectiveNotify(r *Room) command.Notify {
	switch notify := ch.ChosenNotify(r); {
	case notify != command.NotifyDefault:
		return notify
	case r.Members > largeRoom:
		return command.NotifyMentions
	}
	return command.NotifyAll
}

// IsNearLarge reports whether the last joins or leavings may have changed the default of notify.
func (r *Room) IsNearLarge() bool {
	const leavings, joins = 10, 50 // that may come between two looks of a reader
	return r.Members >= largeRoom-leavings && r.Members <= largeRoom+joins
}

// Badge returns what a room adds to the badge of its member at a log time.
func (r *MarkedRoom) Badge(now int64) uint64 {
	ch := r.Mark.Choices().At(r.Room, now)
	switch ch.EffectiveNotify(r.Room) {
	case command.NotifyAll:
		return max(r.Unread, countIf(ch.MarkedUnread))
	case command.NotifyMentions:
		return max(r.Mentions, countIf(ch.MarkedUnread))
	}
	return 0
}

func (t *tx) setChoices(c *command.SetChoices) command.Result {
	d := t.room(c.Room)
	switch {
	case !d.exists():
		return noRoom(c.Room)
	case t.member(d, c.User).Role == "":
		return command.Result{Outcome: command.NotMember, Detail: "only members have a room in their list; join it first"}
	case c.Notify != nil && !c.Notify.Known():
		return unknownNotify()
	}
	m := t.mark(d, c.User)
	was := m.Choices()
	now := was.With(c, t.now, d.head.N)
	if now != was {
		m.setExtra(now, m.mentions())
		t.changeRow(d, c.User)
	}
	return command.Result{TS: t.now, Present: now == was}
}

func unknownNotify() command.Result {
	return command.Result{Outcome: command.Conflict, Detail: "unknown value of notify"}
}

func notifyAllKey(k RoomKey, user string) []byte {
	return appendName(key(prefixNotifyAll, k.NS, k.Room), user)
}

// writeNotifyAll updates the index of the members who chose NotifyAll.
func (t *tx) writeNotifyAll(d *draft, m *draftMark) {
	switch isAll := m.Choices().Notify == command.NotifyAll; {
	case isAll && !m.isIndexed:
		t.setUncached(notifyAllKey(d.key, m.user), []byte{recordVersion})
	case !isAll && m.isIndexed:
		t.delUncached(notifyAllKey(d.key, m.user))
	}
}

// MembersAtAll returns at most limit members who chose NotifyAll, in byte order, starting after the given name. It reads
// no other members. A choice may have ended or be limited, so callers ask each member's Choices.
func (s *Store) MembersAtAll(k RoomKey, after string, limit int) (users []string, err error) {
	prefix := notifyAllKey(k, "")
	err = s.scan(prefix, append(notifyAllKey(k, after), separator), func(key, _ []byte) (bool, error) {
		users = append(users, string(key[len(prefix):]))
		return len(users) < limit, nil
	})
	return users, err
}

func (c *verifier) notifyAll(k, _ []byte) error {
	n, err := splitNames(k, 2)
	if err != nil {
		return err
	}
	var m Mark
	if err := kv.View(c.db, markKey(n[0], n[2], n[1]), func(b []byte) (err error) {
		m, err = decodeMark(b)
		return err
	}); err != nil {
		return err
	}
	if m.Choices().Notify != command.NotifyAll {
		return fmt.Errorf("%w: the user has not chosen all notifications", ErrEntry)
	}
	return nil
}
