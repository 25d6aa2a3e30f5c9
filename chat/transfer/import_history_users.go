package transfer

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file converts the user ids of a history as a login does, so that each user finds their own messages.

// convertUsers converts the ids of the writer, and of the users whom a message mentions or who reacted to it.
func (h *historyImport) convertUsers(m *HistoryMessage) (err error) {
	switch {
	case m.User == storage.SystemUser || m.User == command.SupportUser:
		return fmt.Errorf("user: %s is reserved for the node; use the name of your API key", m.User)
	case m.User != storage.DeletedUser && !topic.IsService(m.User):
		err = h.convertUser("user", &m.User)
	}
	for i := range m.Mentions {
		err = cmp.Or(err, h.convertUser("mentions", &m.Mentions[i]))
	}
	for _, r := range m.Reactions {
		for i := range r.Users {
			err = cmp.Or(err, h.convertUser("reactions", &r.Users[i]))
		}
	}
	return err
}

// convertUser converts one id, unless it is already a user id of Madang. field names its place in the line.
func (h *historyImport) convertUser(field string, user *string) error {
	if topic.ValidUser(*user) {
		return nil
	}
	id, err := h.service.calls.UserID(h.cmd.Room.NS, *user)
	if *user == storage.DeletedUser {
		err = errors.New("only the writer of a message can be anonymised")
	}
	if err != nil {
		return fmt.Errorf("%s: %.40q is not a valid user name: %w", field, *user, err)
	}
	*user = id
	return nil
}
