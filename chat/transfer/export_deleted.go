package transfer

import (
	"encoding/json"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// isDeleted reports whether a user was deleted. If it cannot be read, the user counts as deleted, so that no name is
// shown by mistake.
func (s *Service) isDeleted(ns, user string) bool {
	if user == "" {
		return false
	}
	u, err := s.cfg.Store.User(ns, user)
	return err != nil || u != nil && u.Deleted != ""
}

// maxKnownUsers limits the memory of an export for isDeleted.
const maxKnownUsers = 10_000

// isDeleted is Service.isDeleted, and remembers the answers.
func (e *Export) isDeleted(ns, user string) bool {
	k := storage.UserKey{NS: ns, User: user}
	deleted, known := e.deletedUsers[k]
	if !known {
		deleted = e.service.isDeleted(ns, user)
		if e.deletedUsers == nil || len(e.deletedUsers) == maxKnownUsers {
			e.deletedUsers = map[storage.UserKey]bool{}
		}
		e.deletedUsers[k] = deleted
	}
	return deleted
}

// withoutDeleted replaces the names of deleted users in the mentions of an entry.
func (e *Export) withoutDeleted(ns string, entry []byte) []byte {
	list := text.Member(entry, "mentions")
	var users []string
	if list == nil || json.Unmarshal(list, &users) != nil {
		return entry
	}
	changed := false
	for i, user := range users {
		if e.isDeleted(ns, user) {
			users[i], changed = storage.DeletedUser, true
		}
	}
	names, err := json.Marshal(users)
	if !changed || err != nil {
		return entry
	}
	return text.WithMember(entry, "mentions", names)
}
