package sso

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/hooks/accounts"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxScanPause = 5 * time.Minute
	maxRefreshes = 4 // at the same time

	failurePause = time.Second // after each failed refresh, so that a provider in trouble gets few requests

	// commitPatience is how long a refresh token waits for the log. The provider may have invalidated the stored one.
	commitPatience = time.Minute
)

// KeepGrants asks the provider about each logged-in user, until ctx ends. Only the leader may run it, because a
// provider that rotates refresh tokens treats a second use as theft.
func (s *Service) KeepGrants(ctx context.Context) {
	for clock.Sleep(ctx, min(s.cfg.RefreshInterval/4, maxScanPause)) {
		s.scanGrants(ctx)
	}
}

func (s *Service) scanGrants(ctx context.Context) {
	var refreshes errgroup.Group
	refreshes.SetLimit(maxRefreshes)
	var warning, alarm sync.Once
	err := s.cfg.Store.EachGrant(func(k storage.UserKey, g *storage.Grant) bool {
		age := s.ageOf(g.Confirmed)
		if !s.isDue(k, g) {
			return ctx.Err() == nil
		}
		refreshes.Go(func() error {
			err := s.keepGrant(ctx, k, g)
			switch {
			case err == nil || ctx.Err() != nil:
				return nil
			case age > unconfirmedTTL:
				alarm.Do(func() {
					s.log.Error("the provider has not confirmed a user for a day, so removed users may still have access; "+
						"check auth.oidc and the provider", "user", k.NS+"/"+k.User, "err", err)
				})
			default:
				warning.Do(func() {
					s.log.Warn("cannot refresh a single sign-on; it stays valid, and the node retries",
						"user", k.NS+"/"+k.User, "err", err)
				})
			}
			clock.Sleep(ctx, failurePause)
			return nil
		})
		return ctx.Err() == nil
	})
	_ = refreshes.Wait() // they log their errors
	if err != nil && ctx.Err() == nil {
		s.log.Error("read the grants of single sign-on", "err", err)
	}
}

// ageOf returns the time since a log time. A time in the future comes from a wrong clock, and counts as just overdue.
func (s *Service) ageOf(logTime int64) time.Duration {
	age := time.Duration(s.cfg.Store.Now()-logTime) * time.Millisecond
	if age < -maxScanPause {
		return unconfirmedTTL
	}
	return age
}

func (s *Service) isDue(k storage.UserKey, g *storage.Grant) bool {
	if placement := s.cfg.Store.Placement(k.NS); !placement.IsServed() {
		return false // its new cluster has the same token
	}
	if g.Token.Value == "" {
		return s.ageOf(g.LoggedIn) >= unconfirmedTTL
	}
	age, ttl := s.ageOf(g.Confirmed), time.Duration(g.Token.TTL)*time.Millisecond
	return age >= s.cfg.RefreshInterval || (ttl > 0 && age >= ttl/2)
}

// keepGrant refreshes or deletes a grant that is due.
func (s *Service) keepGrant(ctx context.Context, k storage.UserKey, g *storage.Grant) error {
	u, err := s.cfg.Store.User(k.NS, k.User)
	if err != nil || u == nil || u.SSO == nil {
		return err
	}
	isUsed, err := s.isUsed(k, g)
	if err != nil {
		return err
	}
	// The token of a former issuer must not go to the present one.
	// An admin's grant stays, because their invitations are valid only while the provider confirms the role.
	if (!isUsed && !u.SSO.Admin) || g.Token.Value == "" || u.SSO.Issuer != s.cfg.Issuer {
		return s.commit(ctx, &command.SSOEnd{Key: k, Version: g.Version})
	}
	p, err := s.discovery.get()
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	// Once the request is sent, its response must reach the log, even through another leader.
	token, err := p.refresh(context.WithoutCancel(ctx), g.Token.Value)
	if needsLogin(err) {
		return s.refuse(ctx, k, g, err.Error())
	}
	if err != nil {
		return err
	}
	cmd := &command.SSORefresh{Key: k, Version: g.Version, Token: refreshTokenOf(token)}
	claims, err := p.refreshedClaims(ctx, token, u.SSO.Subject)
	switch {
	case err != nil:
		return errors.Join(err, s.commit(ctx, cmd))
	case claims == nil:
		cmd.Admin = &u.SSO.Admin
		return s.commit(ctx, cmd)
	case !s.cfg.Required.matchAll(claims):
		return s.refuse(ctx, k, g, "the user no longer matches auth.oidc.required_claims")
	}
	cmd.Admin = new(s.cfg.Admins.matchAny(claims))
	if err := s.commit(ctx, cmd); err != nil {
		return err
	}
	s.cfg.Auth.RecordProfile(ctx, k, claims)
	return nil
}

// refreshedClaims returns the user's claims after a refresh, or nil if the provider offers none. The ID token is
// optional there.
func (p *provider) refreshedClaims(
	ctx context.Context, token *oauth2.Token, subject string,
) (auth.ProviderClaims, error) {
	if token.Extra("id_token") == nil {
		if !p.hasUserInfo() {
			return nil, nil
		}
		claims := auth.ProviderClaims{"sub": subject}
		return claims, p.complete(ctx, token, claims)
	}
	who, err := p.verify(ctx, token)
	if err != nil {
		return nil, err
	}
	if who.subject != subject {
		return nil, errors.New("the refreshed ID token is that of another user")
	}
	return who.claims, p.complete(ctx, token, who.claims)
}

// isUsed reports whether the user may still have a token, a refresh token or a push token.
func (s *Service) isUsed(k storage.UserKey, g *storage.Grant) (bool, error) {
	renewals, renewalsErr := accounts.ValidRenewals(s.cfg.Store, k.NS, k.User)
	pushes, pushesErr := s.cfg.Store.PushDevices(k.NS, k.User)
	isUsed := len(renewals) > 0 || len(pushes) > 0 || s.ageOf(g.LoggedIn) < s.cfg.Auth.TokenLife()
	return isUsed, errors.Join(renewalsErr, pushesErr)
}

func (s *Service) refuse(ctx context.Context, k storage.UserKey, g *storage.Grant, reason string) error {
	s.log.Info("the provider no longer confirms a user, so they must log in again",
		"user", k.NS+"/"+k.User, "reason", reason)
	return s.commit(ctx, &command.SSOEnd{Key: k, Version: g.Version, IsRefused: true})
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
		code := calls.ProblemFrom(err).Code
		isTemporary := code == problem.NoQuorum || code == problem.OutcomeUnknown || code == problem.RateLimited
		if !isTemporary || !clock.Sleep(ctx, failurePause) {
			return err
		}
	}
}
