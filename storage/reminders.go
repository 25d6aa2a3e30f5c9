package storage

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/storage/command"
)

// FeedUnread is the Event of a reminder. The Room of its item is the user's inbox, and Data is a command.Reminder.
const FeedUnread = "unread"

// reminder records in a mark that a webhook has got an event about the room. It ends when the member reads the message.
type reminder struct {
	hook string
	seq  uint64 // of the message
}

func (m *Mark) reminders() []reminder {
	if m.extra == nil {
		return nil
	}
	return m.extra.reminders
}

// RemindedOf returns the message of which a webhook has reminded the member, or 0 if they have read it since.
func (m *Mark) RemindedOf(hook string) (seq uint64) {
	for _, r := range m.reminders() {
		if r.hook == hook {
			return r.seq
		}
	}
	return 0
}

// withoutReminders returns the reminders for which isOver is false. It leaves the slice unchanged.
func withoutReminders(all []reminder, isOver func(reminder) bool) []reminder {
	if !slices.ContainsFunc(all, isOver) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), isOver)
}

func (m *draftMark) setReminders(all []reminder) {
	m.extra, m.changed = newMarkExtra(m.Choices(), m.mentions(), all), true
}

func (m *draftMark) endReminders(isOver func(reminder) bool) {
	if kept := withoutReminders(m.reminders(), isOver); len(kept) < len(m.reminders()) {
		m.setReminders(kept)
	}
}

func (t *tx) remind(c *command.Remind) command.Result {
	rooms := 0
	for _, u := range c.Users {
		rooms += len(u.Rooms)
	}
	switch {
	case rooms > command.MaxRemindedRooms:
		detail := fmt.Sprintf("a command reminds of at most %d rooms", command.MaxRemindedRooms)
		return command.Result{Outcome: command.Limit, Detail: detail}
	case t.webhook(c.Hook) == nil:
		return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("webhook %q does not exist", c.Hook)}
	}
	for _, u := range c.Users {
		var added command.Reminder
		for _, r := range u.Rooms {
			if t.changeReminder(c, u.User, r) {
				added.Rooms = append(added.Rooms, r)
			}
		}
		if len(added.Rooms) > 0 {
			data, _ := json.Marshal(added) // it has only strings and numbers
			t.appendFeed(FeedItem{Room: command.InboxLog(c.NS, u.User), At: t.now, Event: FeedUnread, Data: data, Only: c.Hook})
		}
	}
	return command.Result{}
}

// changeReminder applies a command to one mark.
func (t *tx) changeReminder(c *command.Remind, user string, r command.RemindedRoom) (isAdded bool) {
	d := t.room(RoomKey{NS: c.NS, Room: r.Room})
	if !d.exists() || r.Message == 0 || t.member(d, user).Role == "" {
		return false
	}
	m, x := t.mark(d, user), reminder{hook: strings.Clone(c.Hook), seq: r.Message}
	if c.IsUndo {
		m.endReminders(func(old reminder) bool { return old == x })
		return false
	}
	if !m.exists || m.RemindedOf(c.Hook) != 0 {
		return false
	}
	kept := m.reminders()
	kept = kept[max(0, len(kept)-MaxWebhooks+1):] // removed webhooks leave theirs behind
	m.setReminders(append(slices.Clip(kept), x))
	return true
}
