package accounts

import (
	"context"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Values of Config.Register: who may register users.
const (
	RegisterOpen   = "open"   // everybody
	RegisterToken  = "token"  // everybody with a registration token, admins and service keys
	RegisterClosed = "closed" // admins and service keys
)

// UserRegisterInput are the params of user.register.
type UserRegisterInput struct {
	User       string                 `json:"user" doc:"name of the new user"`
	Password   string                 `json:"password,omitempty" doc:"their password"`
	Name       string                 `json:"name,omitempty" doc:"display name"`
	Attributes calls.AttributeChanges `json:"attributes,omitempty" doc:"initial attributes"`
	Token      string                 `json:"token,omitempty" doc:"registration token"`
}

// UserRegister creates a user. Config.Register decides who may do that. Admins, and service keys with the scope users,
// always may, even with the name of a deleted user.
func (s *Service) UserRegister(ctx context.Context, id auth.Identity, in UserRegisterInput) (calls.Profile, error) {
	ns, user, err := s.mayRegister(ctx, id, &in)
	if err != nil {
		return calls.Profile{}, err
	}
	if err := s.calls.ProtectConfigured(id, ns, user); err != nil {
		return calls.Profile{}, err
	}
	if s.shared.Desks.ReservesUser(ns, user) {
		return calls.Profile{}, problem.New(problem.Forbidden,
			"user: names that begin with visitor. belong to the support desk of this namespace; choose another.")
	}
	if !id.Admin && s.cfg.Auth.SuspendsPassword(ns, user) {
		return calls.Profile{}, problem.New(problem.Forbidden,
			"Passwords are off here (auth.oidc.password_form); log in with single sign-on.")
	}
	if topic.IsDots(user) {
		if u, err := s.cfg.Store.User(ns, user); err == nil && !u.HasAccount() {
			return calls.Profile{}, calls.Unreachable(problem.BadPayload, "user", user)
		}
	}
	if err := s.refuseImitation(id, ns, user); err != nil {
		return calls.Profile{}, err
	}
	cmd := &command.PutUser{Key: storage.UserKey{NS: ns, User: user}, By: command.Actor{User: user}, Register: true}
	if id.Admin {
		cmd.By, cmd.Again = calls.ActorOf(id), true
	} else if s.setsFirstPassword(ctx, in.Token, cmd.Key) {
		cmd.Register, cmd.IfHash = false, new("")
	}
	id.Namespace = ns // a caller without a login has none
	if in.Name != "" {
		if err := s.setName(id, cmd, in.Name); err != nil {
			return calls.Profile{}, err
		}
	}
	if cmd.Set, err = s.attributes(id, in.Attributes); err != nil {
		return calls.Profile{}, err
	}
	switch { // last, because hashing is the most expensive step
	case in.Password != "":
		if err := s.cfg.Auth.MaySetPassword(id, ns, user); err != nil {
			return calls.Profile{}, rpc.ProblemFrom(err)
		}
		hash, err := s.hashNewPassword(ctx, in.Password)
		if err != nil {
			return calls.Profile{}, rpc.ProblemFrom(err)
		}
		cmd.Hash = &hash
	case !id.Admin:
		return calls.Profile{}, problem.New(problem.BadPayload, "password is required.")
	}
	u, err := s.putUser(ctx, cmd)
	if err != nil {
		return calls.Profile{}, err
	}
	return s.calls.ProfileOf(u, true), nil
}

// setsFirstPassword reports whether a registration token may give an existing user their first password.
func (s *Service) setsFirstPassword(ctx context.Context, token string, k storage.UserKey) bool {
	u, err := s.cfg.Store.User(k.NS, k.User)
	if err != nil {
		return false
	}
	return s.cfg.Auth.SetsFirstPassword(ctx, token, u) && s.checkLinkMaker(k, auth.MakerOf(token)) == nil
}

// mayRegister returns the namespace and name that a caller may register.
func (s *Service) mayRegister(
	ctx context.Context, id auth.Identity, in *UserRegisterInput,
) (ns, user string, err error) {
	def := s.shared.DefaultNamespace
	if id.Admin {
		def = id.Namespace
	}
	if ns, user, err = auth.SplitLogin(in.User, def); err != nil {
		return "", "", problem.New(problem.BadPayload, "user: %s.", strings.TrimPrefix(err.Error(), auth.ErrBadName.Error()+": "))
	}
	if id.Admin {
		if ns != id.Namespace {
			return "", "", problem.New(problem.Forbidden, "You may register users only in the namespace %s.", id.Namespace)
		}
		return ns, user, nil
	}
	if wait := s.takeRegistration(ctx); wait > 0 {
		return "", "", problem.Over(problem.RateLimited, limit.RegisterRate, "Too many registrations from this address; try again later.").After(wait)
	}
	switch {
	case s.cfg.Register == RegisterOpen && in.Token == "":
		if ns != s.shared.DefaultNamespace {
			return "", "", problem.New(problem.Forbidden,
				"Without a token you can register only in the namespace %s.", s.shared.DefaultNamespace)
		}
		return ns, user, s.refuseNameOfACL(ns, user)
	case s.cfg.Register == RegisterClosed:
		return "", "", problem.New(problem.Forbidden, "Self-registration is disabled (auth.register is closed); ask an admin.")
	case in.Token == "":
		return "", "", problem.New(problem.Forbidden, "Registration needs a token (auth.register is token); ask an admin for one.")
	}
	forNS, forUser, err := s.cfg.Auth.VerifyRegister(ctx, in.Token)
	switch {
	case err != nil:
		return "", "", rpc.ProblemFrom(err)
	case !strings.Contains(in.User, "/"):
		ns = forNS
	}
	if ns != forNS || forUser != "" && user != forUser {
		return "", "", problem.New(problem.Forbidden, "The token is for another name.")
	}
	if link := auth.MakerOf(in.Token); link.Maker != nil {
		maker, err := s.makerNow(ns, link)
		if err != nil {
			return "", "", err
		}
		if !maker.Admin {
			return "", "", problem.New(problem.Unauthenticated,
				"The token was revoked with the rights of its creator; ask an admin for a new one.")
		}
	}
	if forUser == "" {
		return ns, user, s.refuseNameOfACL(ns, user)
	}
	return ns, user, nil
}

// takeRegistration counts a registration of the caller's address. Above the limit it returns the time to wait.
func (s *Service) takeRegistration(ctx context.Context) time.Duration {
	q := s.cfg.Registers.Acquire(quota.Address(auth.AddrOf(ctx)))
	defer q.Done()
	return q.Take(0)
}

// refuseNameOfACL refuses a name that the caller has chosen if the ACL file gives it rights.
func (s *Service) refuseNameOfACL(ns, user string) error {
	if s.shared.InACL(ns, user) {
		return nameTaken(user)
	}
	return nil
}
