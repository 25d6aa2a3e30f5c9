package accounts

import (
	"context"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// UserSearchInput are the params of user.search.
type UserSearchInput struct {
	Query string `json:"q,omitempty" doc:"part of an id or a name, ignoring case; optional for admins"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"users per page, 50 by default, at most 200"`
	After string `json:"after,omitempty" doc:"next of the previous page"`
}

// UsersPage is a page of users.
type UsersPage struct {
	Users []calls.Profile `json:"users"`
	Next  string          `json:"next,omitempty"`
	More  bool            `json:"more"`
}

// UserSearch finds users by a part of their id or name. Only admins may list all users.
func (s *Service) UserSearch(_ context.Context, id auth.Identity, in UserSearchInput) (UsersPage, error) {
	if err := guest.Refuse(id, "look users up"); err != nil {
		return UsersPage{}, err
	}
	if err := s.calls.RefuseIfBackendOnly(id, "search for users"); err != nil {
		return UsersPage{}, err
	}
	if !id.Admin && s.cfg.Store.Rules(id.Namespace).FindUsers == command.FindNone {
		return UsersPage{}, problem.New(problem.Forbidden, "Only admins may search for users in this namespace (find_users is none); use the exact id.")
	}
	fold := text.LowerName(in.Query)
	if fold == "" && !id.Admin {
		return UsersPage{}, problem.New(problem.BadPayload, "q: give a part of an id or a name.")
	}
	if !text.Fits(fold, calls.MaxUserName) || !utf8.ValidString(fold) || strings.ContainsRune(fold, 0) {
		return UsersPage{}, problem.New(problem.BadPayload, "q must be UTF-8 of at most %d characters.", calls.MaxUserName)
	}
	if in.Limit <= 0 {
		in.Limit = defaultUsers
	}
	found, err := s.cfg.Store.FindUsers(id.Namespace, fold, in.After, min(in.Limit, maxUsers))
	if err != nil {
		return UsersPage{}, s.calls.StoreError(err)
	}
	page := UsersPage{Users: make([]calls.Profile, 0, len(found.Users))}
	left := rpc.MaxPageItems
	for i, u := range found.Users {
		if s.shared.Desks.ReservesUser(id.Namespace, u.Key.User) { // an admin has given the visitor a profile
			continue
		}
		p := s.calls.ProfileOf(u, id.Admin || (u.Key.User == id.User && !id.Service))
		size := calls.ProfileSize(&p)
		if left -= size; left < 0 && i > 0 {
			page.Next = found.Positions[i-1]
			break
		}
		page.Users = append(page.Users, p)
	}
	if page.Next == "" {
		page.Next = found.Next
	}
	page.More = page.Next != ""
	return page, nil
}
