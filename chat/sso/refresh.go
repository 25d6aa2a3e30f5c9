package sso

import (
	"cmp"
	"context"
	"errors"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxScanPause = 5 * time.Minute
	retryPause   = 30 * time.Second // before the next scan, after a failure
	maxRefreshes = 4                // at the same time

	failurePause = time.Second // after each failed refresh, so that a provider in trouble gets few requests

	// commitPatience is how long a refresh token waits for the log. The provider may have invalidated the stored one.
	commitPatience = time.Minute
)

// KeepGrants asks the provider about each logged-in user, until ctx ends. Only the leader may run it, because a
// provider that rotates refresh tokens treats a second use as theft.
func (s *Service) KeepGrants(ctx context.Context) {
	defer s.failure.Store(nil)
	for pause := retryPause; clock.Sleep(ctx, min(s.cfg.RefreshInterval/4, pause)); {
		pause = retryPause
		if !s.scanGrants(ctx) {
			pause = maxScanPause
			s.failure.Store(nil)
		}
	}
}

// Failing returns why the last refresh of some user has failed, or "" if none has. Only the leader knows of failures.
// s may be nil.
func (s *Service) Failing() string {
	if s == nil {
		return ""
	}
	return *cmp.Or(s.failure.Load(), new(""))
}

// scanGrants refreshes or deletes the grants that are due, and reports whether that has failed for some user.
func (s *Service) scanGrants(ctx context.Context) bool {
	people, err := s.duePeople(ctx)
	if err != nil && ctx.Err() == nil {
		s.log.Error("read the grants of single sign-on", "err", err)
	}
	var refreshes errgroup.Group
	refreshes.SetLimit(maxRefreshes)
	for _, keys := range people {
		if ctx.Err() != nil {
			break
		}
		refreshes.Go(func() error {
			err := s.keepPerson(ctx, keys)
			if err == nil || ctx.Err() != nil {
				return nil
			}
			user := keys[0].NS + "/" + keys[0].User
			s.failure.Store(new(user + ": " + err.Error()))
			s.failures.Do(func() {
				s.log.Warn("cannot refresh a single sign-on; the node retries, and suspends the login after 24 hours",
					"user", user, "err", err)
			})
			clock.Sleep(ctx, failurePause)
			return err
		})
	}
	return refreshes.Wait() != nil
}

// duePeople returns the accounts of each person who has a grant that is due.
func (s *Service) duePeople(ctx context.Context) (people [][]storage.UserKey, err error) {
	bySubject, isDue := map[string][]storage.UserKey{}, map[string]bool{}
	scanErr := s.cfg.Store.EachGrant(func(k storage.UserKey, g *storage.Grant) bool {
		u, readErr := s.cfg.Store.User(k.NS, k.User)
		if placement := s.cfg.Store.Placement(k.NS); u != nil && u.SSO != nil && placement.IsServed() {
			bySubject[u.SSO.Subject] = append(bySubject[u.SSO.Subject], k)
			isDue[u.SSO.Subject] = isDue[u.SSO.Subject] || s.isDue(g)
		}
		err = cmp.Or(err, readErr)
		return ctx.Err() == nil
	})
	for subject, keys := range bySubject {
		if isDue[subject] {
			people = append(people, keys)
		}
	}
	return people, errors.Join(err, scanErr)
}

// ageOf returns the time since a log time. A time in the future comes from a wrong clock, and counts as just overdue.
func (s *Service) ageOf(logTime int64) time.Duration {
	age := time.Duration(s.cfg.Store.Now()-logTime) * time.Millisecond
	if age < -maxScanPause {
		return unconfirmedTTL
	}
	return age
}

func (s *Service) isDue(g *storage.Grant) bool {
	if g.Token.Value == "" {
		return s.ageOf(g.LoggedIn) >= unconfirmedTTL
	}
	age, ttl := s.ageOf(g.Confirmed), time.Duration(g.Token.TTL)*time.Millisecond
	return age >= s.cfg.RefreshInterval || (ttl > 0 && age >= ttl/2)
}

// keepPerson deletes the grants of a person that are no longer needed, and refreshes the others.
func (s *Service) keepPerson(ctx context.Context, keys []storage.UserKey) error {
	var used []*account
	var newest *storage.Grant
	for _, k := range keys {
		a, err := s.readAccount(k)
		if err != nil {
			return err
		}
		if a == nil || (!s.canRefresh(a) && !s.isDue(a.grant)) {
			continue
		}
		if s.canRefresh(a) && (newest == nil || a.grant.Version > newest.Version) {
			newest = a.grant
		}
		isUsed, err := s.isUsed(a)
		if err != nil {
			return err
		}
		if isUsed && s.canRefresh(a) {
			used = append(used, a)
		} else if err := s.commit(ctx, &command.SSOEnd{Key: k, Version: a.grant.Version}); err != nil {
			return err
		}
	}
	if used == nil {
		return nil
	}
	err := s.refresh(ctx, used, newest.Token)
	if err != nil && ctx.Err() == nil {
		return errors.Join(err, s.recordFailure(ctx, used))
	}
	return err
}

// refresh asks the provider about a person, and stores its answer in their accounts.
func (s *Service) refresh(ctx context.Context, all []*account, stored command.ProviderToken) error {
	p, err := s.discovery.get()
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	// Once the request is sent, its response must reach the log, even through another leader.
	token, err := p.refresh(context.WithoutCancel(ctx), stored.Value)
	if revokesLogin(err) {
		return s.refuse(ctx, all, err.Error())
	}
	if err != nil {
		return err
	}
	claims, userInfo, failure := p.refreshedClaims(ctx, token, all[0].user.SSO.Subject, stored.UserInfo)
	hasClaims := failure == nil && claims != nil
	if rule := s.cfg.Required.Refusing(claims); hasClaims && rule != "" {
		return s.refuse(ctx, all, "the user no longer matches "+rule+" in auth.oidc.required_claims")
	}
	for _, a := range all {
		cmd := &command.SSORefresh{Key: a.key, Version: a.grant.Version, Token: refreshTokenOf(token, userInfo)}
		if hasClaims {
			cmd.Admin = new(s.cfg.Admins.MatchAny(claims))
		} else if failure == nil {
			cmd.Admin = &a.user.SSO.Admin
		}
		if err := s.commit(ctx, cmd); err != nil {
			return errors.Join(failure, err)
		}
		if hasClaims {
			s.cfg.Auth.RecordProfile(ctx, a.key, claims)
		}
	}
	return failure
}

// refreshedClaims returns the user's claims after a refresh, or nil if the provider offers none. The ID token is
// optional there. sentBefore and sent are those of complete.
func (p *provider) refreshedClaims(
	ctx context.Context, token *oauth2.Token, subject string, sentBefore []string,
) (claims auth.ProviderClaims, sent []string, err error) {
	claims = auth.ProviderClaims{"sub": subject}
	if token.Extra("id_token") != nil {
		who, err := p.verify(ctx, token)
		if err == nil && who.subject != subject {
			err = errors.New("the refreshed ID token is that of another user")
		}
		if err != nil {
			return nil, sentBefore, err
		}
		claims = who.claims
	} else if !p.hasUserInfo() {
		return nil, nil, nil
	}
	sent, err = p.complete(ctx, token, claims, sentBefore)
	return claims, sent, err
}

// recordFailure starts the time after which the logins of a person are suspended, or suspends them.
func (s *Service) recordFailure(ctx context.Context, all []*account) error {
	for _, before := range all {
		a, err := s.readAccount(before.key) // the refresh may have stored a rotated token
		if err != nil {
			return err
		}
		isConfirmed := a == nil || a.grant.Confirmed != before.grant.Confirmed // by a login meanwhile
		if isConfirmed || !a.grant.RecordsFailure(a.user.SSO, s.cfg.Store.Now()) {
			continue
		}
		if err := s.commit(ctx, &command.SSOFailure{Key: a.key, Version: a.grant.Version}); err != nil {
			return err
		}
		if u, _ := s.cfg.Store.User(a.key.NS, a.key.User); u != nil && u.SSO != nil && u.SSO.SuspendedAt != 0 {
			s.log.Warn("the provider has not confirmed a user for 24 hours, so their logins and pushes are suspended",
				"user", a.key.NS+"/"+a.key.User)
		}
	}
	return nil
}

// isUsed reports whether the user may still have a token, a refresh token or a push token. An admin's grant counts as
// used, because their invitations are valid only while the provider confirms the role.
func (s *Service) isUsed(a *account) (bool, error) {
	renewals, renewalsErr := accounts.ValidRenewals(s.cfg.Store, a.key.NS, a.key.User)
	pushes, pushesErr := s.cfg.Store.PushDevices(a.key.NS, a.key.User)
	isUsed := len(renewals) > 0 || len(pushes) > 0 || s.ageOf(a.grant.LoggedIn) < s.cfg.Auth.TokenLife()
	return a.user.InactiveReason() == "" && (isUsed || a.user.SSO.Admin), errors.Join(renewalsErr, pushesErr)
}

func (s *Service) refuse(ctx context.Context, all []*account, reason string) error {
	for _, a := range all {
		s.log.Info("the provider no longer confirms a user, so they must log in again",
			"user", a.key.NS+"/"+a.key.User, "reason", reason)
		if err := s.commit(ctx, &command.SSOEnd{Key: a.key, Version: a.grant.Version, IsRefused: true}); err != nil {
			return err
		}
	}
	return nil
}

// commit writes a command, which is idempotent. It retries during an election, but not while the node stops.
func (s *Service) commit(ctx context.Context, cmd command.Command) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitPatience)
	defer cancel()
	stop := context.AfterFunc(s.cfg.Running, cancel)
	defer stop()
	for {
		_, err := s.cfg.Calls.Write(ctx, cmd)
		if err == nil {
			return nil
		}
		code := rpc.ProblemFrom(err).Code
		isTemporary := code == problem.NoQuorum || code == problem.OutcomeUnknown || code == problem.RateLimited
		if !isTemporary || !clock.Sleep(ctx, failurePause) {
			return err
		}
	}
}
