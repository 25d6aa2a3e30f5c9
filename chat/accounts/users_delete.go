package accounts

import (
	"cmp"
	"context"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// UserDeleteInput are the params of user.delete.
type UserDeleteInput struct {
	User string             `json:"user" doc:"name of the user"`
	Mode command.DeleteMode `json:"mode" required:"true" enum:"anonymise,erase" doc:"only erase removes their texts"`
}

// UserDeleted is the result of UserDelete. The user's messages are changed later, in the background. UserGet shows
// admins the progress, and afterwards what was removed.
type UserDeleted struct {
	User     string             `json:"user"`
	Mode     command.DeleteMode `json:"mode"`
	Deleting bool               `json:"deleting,omitempty" doc:"the user's messages are being changed; user.get shows an admin when that is done, and what was removed"`
}

// UserDelete deletes a user. Users may delete themselves, admins everybody. On return the user is logged out everywhere
// and can no longer write.
func (s *Service) UserDelete(ctx context.Context, id auth.Identity, in UserDeleteInput) (UserDeleted, error) {
	k, full, err := s.calls.UserKey(id, in.User)
	if err != nil {
		return UserDeleted{}, err
	}
	if !full {
		return UserDeleted{}, problem.New(problem.Forbidden, "Only admins and service keys with the scope users may delete other users.")
	}
	err = cmp.Or(s.calls.RefuseIfBackendOnly(id, "delete users"), s.calls.ProtectConfigured(id, k.NS, k.User))
	if err != nil {
		return UserDeleted{}, err
	}
	if in.Mode != command.Anonymise && in.Mode != command.Erase {
		return UserDeleted{}, problem.New(problem.BadPayload,
			"mode must be anonymise or erase: anonymise keeps the texts of the user's messages, and erase removes them.")
	}
	if _, err := s.calls.Write(ctx, &command.DeleteUser{Key: k, By: calls.ActorOf(id), Mode: in.Mode}); err != nil {
		return UserDeleted{}, err
	}
	deleting := false
	err = s.calls.Settle(ctx, func() (bool, error) {
		u, err := s.cfg.Store.User(k.NS, k.User)
		deleting = u != nil && u.Deletion != nil
		return u != nil && u.Deleted != "", err
	})
	if err != nil {
		return UserDeleted{}, s.calls.StoreError(err)
	}
	s.log.Info("audit: user deleted", "user", k.NS+"/"+k.User, "mode", in.Mode, "by", id.Login())
	return UserDeleted{User: in.User, Mode: in.Mode, Deleting: deleting}, nil
}
