package accounts

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits for user profiles.
const (
	maxLevel      = 1<<53 - 1
	defaultUsers  = 50
	maxUsers      = 200
	defaultInvite = 7 * 24 * time.Hour
	maxInvite     = 90 * 24 * time.Hour
)

// UserInput are the params of user.get.
type UserInput struct {
	User string `json:"user" doc:"name of the user"`
}

// UserSetInput are the params of user.set. Absent fields stay unchanged; an attribute with the value null is removed.
type UserSetInput struct {
	User        string                 `json:"user" doc:"name of the user"`
	Name        *string                `json:"name,omitempty" doc:"display name"`
	Password    *string                `json:"password,omitempty" doc:"new password"`
	OldPassword string                 `json:"old_password,omitempty" doc:"required to change your own password"`
	Attributes  calls.AttributeChanges `json:"attributes,omitempty" doc:"attributes to change; null removes an attribute"`
	Disabled    *bool                  `json:"disabled,omitempty" doc:"true refuses all logins of the user; for admins"`
}

// UserGet returns the profile of a user, as far as the caller may see it.
func (s *Service) UserGet(ctx context.Context, id auth.Identity, in UserInput) (calls.Profile, error) {
	k, full, err := s.calls.UserKey(id, in.User)
	if err != nil {
		return calls.Profile{}, err
	}
	u, err := s.lookUp(id, k)
	if err != nil {
		return calls.Profile{}, err
	}
	if u == nil || !u.HasProfile() && !(id.Admin && u.Deleted != "") {
		return calls.Profile{}, calls.NoUser(in.User)
	}
	if full { // the version also covers attributes that other users must not guess
		calls.ReportVersion(ctx, u)
	}
	return s.calls.ProfileOf(u, full), nil
}

// lookUp returns a user, or nil if the user does not exist or is hidden from the caller.
func (s *Service) lookUp(id auth.Identity, k storage.UserKey) (*storage.User, error) {
	if may, err := s.calls.MayLookUp(id, k.User); !may {
		return nil, err
	}
	u, err := s.cfg.Store.User(k.NS, k.User)
	if err != nil {
		return nil, s.calls.StoreError(err)
	}
	return u, nil
}

// UserSet changes a user. It also creates a profile for a user who is known only from a token or the users file. Users
// may change themselves, admins everybody.
func (s *Service) UserSet(ctx context.Context, id auth.Identity, in UserSetInput) (calls.Profile, error) {
	k, full, err := s.calls.UserKey(id, in.User)
	if err != nil {
		return calls.Profile{}, err
	}
	if !full {
		return calls.Profile{}, problem.New(problem.Forbidden,
			"Only admins and service keys with the scope users may change other users.")
	}
	if in.Name == nil && in.Password == nil && in.Attributes == nil && in.Disabled == nil {
		return calls.Profile{}, problem.New(problem.BadPayload,
			"There is nothing to change; give name, password, attributes or disabled.")
	}
	if in.Password != nil || in.Disabled != nil {
		if err := s.calls.ProtectConfigured(id, k.NS, k.User); err != nil {
			return calls.Profile{}, err
		}
	}
	cmd := &command.PutUser{Key: k, By: calls.ActorOf(id), Disabled: in.Disabled}
	if in.Disabled != nil && !id.Admin {
		return calls.Profile{}, problem.New(problem.Forbidden, "Only admins may set disabled.")
	}
	if in.Name != nil {
		if err := s.setName(id, cmd, *in.Name); err != nil {
			return calls.Profile{}, err
		}
	}
	if cmd.Set, err = s.attributes(id, in.Attributes); err != nil {
		return calls.Profile{}, err
	}
	if in.Password != nil {
		if err := s.setPassword(ctx, id, cmd, &in); err != nil {
			return calls.Profile{}, err
		}
	}
	u, err := s.putUser(ctx, cmd)
	if err != nil {
		return calls.Profile{}, err
	}
	return s.calls.ProfileOf(u, true), nil
}

// setPassword sets a new password. Users need their old password for that; admins may omit it. It ends all
// logins of the user but the one that sets it.
func (s *Service) setPassword(ctx context.Context, id auth.Identity, cmd *command.PutUser, in *UserSetInput) error {
	if err := s.cfg.Auth.MaySetPassword(id, cmd.Key.NS, cmd.Key.User); err != nil {
		return rpc.ProblemFrom(err)
	}
	if !id.Admin || id.User == cmd.Key.User && in.OldPassword != "" {
		old, err := s.cfg.Auth.CheckPassword(ctx, id, in.OldPassword, auth.AddrOf(ctx))
		if err != nil {
			p := rpc.ProblemFrom(err)
			if p.Code == problem.Unauthenticated {
				return problem.New(problem.Forbidden, "old_password is wrong, or the user has no password on this cluster.")
			}
			return p
		}
		cmd.IfHash = &old
	}
	hash, err := s.hashNewPassword(ctx, *in.Password)
	if err != nil {
		return rpc.ProblemFrom(err)
	}
	if cmd.Hash = &hash; id.User == cmd.Key.User {
		cmd.Login = s.calls.LoginOf(id)
	}
	return nil
}

func (s *Service) hashNewPassword(ctx context.Context, password string) (string, error) {
	if least := s.cfg.MinPasswordLength; password != "" && utf8.RuneCountInString(password) < least {
		return "", problem.New(problem.BadPayload,
			"password must have at least %d characters (auth.min_password_length).", least)
	}
	return s.cfg.Auth.HashPassword(ctx, password)
}

// putUser commits a change and returns the changed user.
func (s *Service) putUser(ctx context.Context, cmd *command.PutUser) (*storage.User, error) {
	res, err := s.calls.Write(ctx, cmd)
	if err != nil {
		return nil, err
	}
	u := &storage.User{Key: cmd.Key}
	err = s.calls.Settle(ctx, func() (bool, error) {
		now, err := s.cfg.Store.User(cmd.Key.NS, cmd.Key.User)
		if now != nil {
			u = now
		}
		return now != nil && now.Updated >= res.TS, err
	})
	if err != nil {
		return nil, s.calls.StoreError(err)
	}
	return u, nil
}

// attributes parses changes of attributes, and refuses those that the caller may not set.
func (s *Service) attributes(id auth.Identity, in map[string]json.RawMessage) ([]command.Attribute, error) {
	out, err := calls.ReadAttributes(in, func(name string) error { return s.calls.CheckAttribute(id, name) })
	if err != nil {
		return nil, err
	}
	for _, a := range out {
		if a.Name == storage.AttributeLevel && a.Value != nil {
			if n, err := strconv.ParseInt(string(a.Value), 10, 64); err != nil || n > maxLevel || n < -maxLevel {
				return nil, problem.New(problem.BadPayload, "attributes: level must be an integer below 2^53.")
			}
		}
	}
	return out, nil
}

// setName checks and sets a display name. It must be one line, so that it cannot imitate other parts of a user
// interface.
func (s *Service) setName(id auth.Identity, cmd *command.PutUser, name string) error {
	if err := s.calls.RefuseIfBackendOnly(id, "set names"); err != nil {
		return err
	}
	name = strings.TrimSpace(name)
	if name != "" && !auth.ValidDisplayName(name) {
		return problem.New(problem.BadPayload, "name must be one line of at most %d characters.", calls.MaxUserName)
	}
	if err := s.refuseBrokerName(id, cmd.Key, name); err != nil {
		return err
	}
	u, err := s.cfg.Store.User(cmd.Key.NS, cmd.Key.User)
	if err != nil {
		return s.calls.StoreError(err)
	}
	stored := ""
	if u != nil {
		stored = u.Name
	}
	if name, err = s.calls.FilterName(id, cmd.Key.NS, name, stored); err != nil {
		return err
	}
	cmd.Name, cmd.Fold = &name, text.LowerName(name)
	return nil
}
