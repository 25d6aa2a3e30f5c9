package accounts

import (
	"cmp"
	"context"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file decides which names an invitation or an import may give to a new person.

// isNameFree adds the names of the configuration to Store.IsNameFree.
func (s *Service) isNameFree(k storage.UserKey, slackID string) (bool, error) {
	isReserved := s.shared.Desks.ReservesUser(k.NS, k.User) || topic.IsDots(k.User) || k.User == auth.TokenUser
	isInACL := s.shared.InACL(k.NS, k.User) || s.shared.InACL(k.NS, strings.ToLower(k.User))
	if isReserved || isInACL || s.cfg.Auth.Imitates(k.NS, k.User) {
		return false, nil
	}
	return s.cfg.Store.IsNameFree(k, slackID)
}

// putNewUser commits cmd only if its name is free.
func (s *Service) putNewUser(ctx context.Context, cmd *command.PutUser, slackID string) (*storage.User, error) {
	if slackID != "" {
		cmd.Set = []command.Attribute{{Name: storage.AttributeSlackID, Value: problem.AppendString(nil, slackID)}}
	}
	if err := s.cfg.Barrier(ctx); err != nil {
		return nil, err
	}
	isFree, err := s.isNameFree(cmd.Key, slackID)
	switch {
	case err != nil:
		return nil, s.calls.StoreError(err)
	case !isFree:
		return nil, problem.New(problem.Conflict,
			"The name %s is taken, or looks like one that is taken; choose another, or reset that user's password (reset).",
			cmd.Key.User)
	}
	cmd.IsNew = true
	return s.putUser(ctx, cmd)
}

// ImportCheckInput are the params of imports.check.
type ImportCheckInput struct {
	Source string `json:"source,omitempty" doc:"a user or room in the other system, such as slack:U024BE7LH"`
	User   string `json:"user,omitempty" doc:"the name that an imported user would get"`
}

// ImportCheck is the result of imports.check.
type ImportCheck struct {
	IsFree bool `json:"free" doc:"password.link accepts the name for an invitation"`

	Deleted command.DeleteMode `json:"deleted,omitempty" doc:"how the source, or else the user, was deleted"`
}

// CheckImport lets a converter plan an import without changing anything.
func (s *Service) CheckImport(_ context.Context, id auth.Identity, in ImportCheckInput) (ImportCheck, error) {
	if !id.Admin {
		return ImportCheck{}, problem.New(problem.Forbidden, "Only admins may import rooms.")
	}
	deleted, err := s.cfg.Store.DeletedSource(id.Namespace, in.Source)
	if err != nil {
		return ImportCheck{}, s.calls.StoreError(err)
	}
	if !topic.ValidUser(in.User) {
		return ImportCheck{Deleted: deleted}, nil
	}
	u, userErr := s.cfg.Store.User(id.Namespace, in.User)
	isFree, err := s.isNameFree(storage.UserKey{NS: id.Namespace, User: in.User}, "")
	if err := cmp.Or(userErr, err); err != nil {
		return ImportCheck{}, s.calls.StoreError(err)
	}
	if u != nil {
		deleted = cmp.Or(deleted, u.Deleted)
	}
	return ImportCheck{IsFree: isFree, Deleted: deleted}, nil
}
