package accounts

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// refuseImitation refuses the id of a new user if people can take it for an existing one. Admins may assign any id,
// because a program that copies users from elsewhere cannot rename them. Existing users keep their ids.
func (s *Service) refuseImitation(id auth.Identity, ns, user string) error {
	if id.Admin {
		return nil
	}
	if s.cfg.Auth.Imitates(ns, user) {
		return nameTaken(user)
	}
	same, err := s.cfg.Store.User(ns, user)
	if err != nil {
		return s.calls.StoreError(err)
	}
	if same.HasAccount() {
		return nil // the log refuses it
	}
	like, err := s.cfg.Store.UserLike(ns, user)
	if err != nil {
		return s.calls.StoreError(err)
	}
	if like != "" {
		return problem.New(problem.Conflict, "The name %s looks like %s, which is taken; choose another.", user, like)
	}
	return nil
}

func nameTaken(user string) error {
	return problem.New(problem.Conflict, "The name %s is taken, or looks like one that is taken; choose another.", user)
}

// refuseBrokerName refuses a display name with which a user could speak for the broker. Users who have such a name keep
// it, and admins may assign it.
func (s *Service) refuseBrokerName(id auth.Identity, k storage.UserKey, name string) error {
	if id.Admin || !text.NamesBroker(name) {
		return nil
	}
	u, err := s.cfg.Store.User(k.NS, k.User)
	if err != nil {
		return s.calls.StoreError(err)
	}
	if u != nil && u.Name == name && !u.IsNameClaimed {
		return nil
	}
	return problem.New(problem.BadPayload, "name: %s looks like a reserved name; choose another.", name)
}
