package accounts

import (
	"context"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// PushChecks checks what users store for push notifications; *push.Service implements it. Its errors are refusals.
type PushChecks interface {
	CheckToken(ns, provider, token string) (stored string, err error)
	CheckSetting(name string, value []byte) error
	// HasBegun returns false while new messages cause no pushes yet for a provider to which the node sends.
	HasBegun(ns, provider string) (bool, error)
}

// checkToken returns the token of devices.push in the form to store.
func (s *Service) checkToken(ns string, in *PushInput) (string, error) {
	if s.cfg.Push == nil || in.Token == "" {
		return in.Token, nil
	}
	token, err := s.cfg.Push.CheckToken(ns, in.Provider, in.Token)
	if len(token) > maxPush {
		return "", problem.New(problem.BadPayload, "token must have at most %d bytes in the form that browsers write.", maxPush)
	}
	return token, err
}

// awaitPush waits until new messages cause pushes. The leader turns the feed on only after the cluster's first token, and
// a message before that has no feed item. A broken store is logged elsewhere.
func (s *Service) awaitPush(ctx context.Context, ns string, in *PushInput) {
	if s.cfg.Push != nil && in.Token != "" {
		_ = s.calls.Settle(ctx, func() (bool, error) { return s.cfg.Push.HasBegun(ns, in.Provider) })
	}
}

// checkPushSettings checks the new values of settings.set that concern push.
func (s *Service) checkPushSettings(set []command.Attribute) error {
	for _, a := range set {
		if s.cfg.Push == nil || a.Value == nil {
			continue
		}
		if err := s.cfg.Push.CheckSetting(a.Name, a.Value); err != nil {
			return err
		}
	}
	return nil
}
