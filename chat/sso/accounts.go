package sso

import (
	"context"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// A person has an account in the default namespace and at each support desk, but Dex keeps only one refresh token for
// each user and client. So all accounts of a person share the newest token, and the leader refreshes it once for all.

// account is the state of one user who has a grant.
type account struct {
	key   storage.UserKey
	user  *storage.User
	grant *storage.Grant
}

// readAccount returns nil for a user without a grant, and in a moved namespace, whose new cluster has the token.
func (s *Service) readAccount(k storage.UserKey) (*account, error) {
	if placement := s.cfg.Store.Placement(k.NS); !placement.IsServed() {
		return nil, nil
	}
	u, err := s.cfg.Store.User(k.NS, k.User)
	if err != nil || u == nil || u.SSO == nil {
		return nil, err
	}
	g, err := s.cfg.Store.Grant(k)
	if g == nil {
		return nil, err
	}
	return &account{key: k, user: u, grant: g}, nil
}

// canRefresh is false for the token of a former issuer, which must not go to the present one.
func (s *Service) canRefresh(a *account) bool {
	return a.grant.Token.Value != "" && a.user.SSO.Issuer == s.cfg.Issuer
}

// otherAccounts returns the person's other accounts that the refresh token of a login is for too. One is in the
// login's own namespace if the person opens a password link although they have an account.
func (s *Service) otherAccounts(login *command.SSOLogin, claims auth.ProviderClaims) (others []*account) {
	if login.Token.Value == "" {
		return nil
	}
	shared := s.cfg.Calls.Config()
	for _, ns := range append([]string{shared.DefaultNamespace}, shared.Desks...) {
		user, err := s.cfg.Auth.SSOUser(ns, login.Subject, claims)
		if err != nil {
			continue // the person cannot log in there
		}
		a, _ := s.readAccount(storage.UserKey{NS: ns, User: user}) // the leader's next scan reports an error
		if a != nil && a.key != login.Key && s.canRefresh(a) && a.user.SSO.Subject == login.Subject {
			others = append(others, a)
		}
	}
	return others
}

// shareToken gives accounts the refresh token of a login. If that fails, the leader still finds the newest token.
func (s *Service) shareToken(ctx context.Context, others []*account, login *command.SSOLogin) {
	for _, a := range others {
		cmd := &command.SSORefresh{Key: a.key, Version: a.grant.Version, Token: login.Token, Admin: &login.Admin}
		if _, err := s.cfg.Calls.Write(context.WithoutCancel(ctx), cmd); err != nil {
			s.log.Warn("cannot give the provider's refresh token to another account of the same person",
				"user", a.key.NS+"/"+a.key.User, "err", err)
		}
	}
}
