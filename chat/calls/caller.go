package calls

import (
	"context"
	"fmt"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Tokens verifies the callers; *auth.Chain implements it.
type Tokens interface {
	Guest(ctx context.Context) (auth.Identity, error)
	VerifyToken(ctx context.Context, token string) (auth.Identity, error)
	VerifyExpired(ctx context.Context, token string) (auth.Identity, error)
	Recheck(id auth.Identity) (auth.Identity, error)
	In(ctx context.Context, id auth.Identity, ns string) (auth.Identity, error)
	As(id auth.Identity, login string) (auth.Identity, error)
	Taken(ns, user string) bool
	TakenInAnyCase(ns, user string) bool
	UserID(ns, value string) (string, error)
}

// Identify returns the identity of a bearer token. An empty token is an anonymous guest, if guests are allowed.
func (c *Calls) Identify(ctx context.Context, token string) (auth.Identity, error) {
	if token == "" {
		id, err := c.cfg.Auth.Guest(ctx)
		if err == nil {
			return id, nil
		}
		if r := auth.AsRefusal(err); r.IsUnserved || r.IsOfGuestHook || r.Code == auth.CodeNoQuorum {
			return auth.Identity{}, rpc.ProblemFrom(err)
		}
		return auth.Identity{}, problem.New(problem.Unauthenticated,
			"A token is needed here; get one with POST /auth/login.")
	}
	id, err := c.cfg.Auth.VerifyToken(ctx, token)
	if err != nil {
		return auth.Identity{}, fmt.Errorf("%w (%w)", rpc.ProblemFrom(err), err) // the log needs the subject in err
	}
	return id, nil
}

// As returns the identity of a user ("alice" or "ns/alice") on whose behalf a service key acts.
func (c *Calls) As(id auth.Identity, login string) (auth.Identity, error) {
	id, err := c.cfg.Auth.As(id, login)
	if err != nil {
		return auth.Identity{}, rpc.ProblemFrom(err)
	}
	return id, nil
}

// UserID returns the id of a user whom the app's tokens name by value.
func (c *Calls) UserID(ns, value string) (string, error) { return c.cfg.Auth.UserID(ns, value) }

// StillThere checks an identity that was verified earlier. It returns an error if the identity would now be refused, or
// would have fewer roles or scopes.
func (c *Calls) StillThere(id auth.Identity) error {
	now, err := c.cfg.Auth.Recheck(id)
	switch {
	case err != nil:
		return rpc.ProblemFrom(err)
	case id.Admin && !now.Admin && !id.Service, id.Auditor && !now.Auditor, id.Scopes&^now.Scopes != 0:
		return problem.New(problem.Forbidden, "A role or scope was revoked; repeat the request to use your remaining rights.")
	}
	return nil
}

// RefuseSuspended refuses a request without a token for data of a suspended namespace.
func (c *Calls) RefuseSuspended(ns string) error {
	if c.cfg.Store.IsSuspended(ns) {
		return problem.New(problem.Suspended, "%s", rpc.Sentence(storage.SuspensionDetail(ns)))
	}
	return nil
}

// LoginOf returns the login that a command of id carries, so that a logout deletes its records.
func (c *Calls) LoginOf(id auth.Identity) *command.Login {
	return new(auth.LoginOf(id))
}

// OnlyUsers refuses guests and service keys, for which nothing is stored.
func OnlyUsers(id auth.Identity, what string) error {
	if err := guest.Refuse(id, "have "+what); err != nil {
		return err
	}
	if !topic.ValidUser(id.User) {
		return problem.New(problem.Forbidden, "Service keys have no %s; name a user in the header Madang-As.", what)
	}
	return nil
}
