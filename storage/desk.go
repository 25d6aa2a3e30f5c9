package storage

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// This file has the rules for the rooms of a support desk. Those for deletions begin at level 4.

// staffFields are the members of the data of a desk's record that name a user. None is the first member.
var staffFields = []string{"operator", "bot"}

// staffIn returns the operator and the bot in a record of a desk.
func staffIn(e *Entry) (users []string) {
	if e.User != command.SupportUser {
		return nil
	}
	data := text.Member(e.JSON, "data")
	for _, field := range staffFields {
		var user string
		if json.Unmarshal(text.Member(data, field), &user) == nil {
			users = append(users, user)
		}
	}
	return users
}

// NamesAsStaff reports whether the entry is a record of a desk that has a user as its operator or bot.
func (e *Entry) NamesAsStaff(user string) bool { return slices.Contains(staffIn(e), user) }

// withoutStaff replaces a user in a record of a desk.
func withoutStaff(entry []byte, user string) []byte {
	data := text.Member(entry, "data")
	for _, field := range staffFields {
		if string(text.Member(data, field)) == `"`+user+`"` {
			data = text.WithMember(data, field, []byte(`"`+DeletedUser+`"`))
		}
	}
	return text.WithMember(entry, "data", data)
}

// isStateOfDesk reports whether the state that a user has set in a room belongs to a support desk, as who is on duty and
// the tickets do. The state of a visitor is their own.
func (t *tx) isStateOfDesk(d *draft, user string) bool {
	return t.has(since.DeskErasure) && d.settings.Owner == command.SupportUser &&
		!strings.HasPrefix(user, command.VisitorPrefix)
}

// eraseVisitorOf erases the anonymous visitor of a conversation that was just deleted. One command does both, so neither a
// change of the leader nor the renewal of the visitor's token can come between them.
func (t *tx) eraseVisitorOf(d *draft) {
	user := command.AnonymousVisitorOf(d.key.Room)
	if t.has(since.DeskErasure) && user != "" && d.settings.Owner == command.SupportUser && !t.deleted(d.key.NS, user) {
		t.deleteUser(&command.DeleteUser{Key: UserKey{NS: d.key.NS, User: user}, By: command.Actor{Admin: true}, Mode: command.Erase})
	}
}

// endMailedLogins logs out the links in earlier mails when a visitor changes or removes their address. That address
// may have been a stranger's.
func (t *tx) endMailedLogins(d *draft, e *Entry) {
	if !t.has(since.MailedLogins) || e.Type != command.TypeContact || d.settings.Owner != command.SupportUser {
		return
	}
	if e.User == command.AnonymousVisitorOf(d.key.Room) {
		t.logout(&command.Logout{Key: UserKey{NS: d.key.NS, User: e.User}, Device: command.MailDevice})
	}
}
