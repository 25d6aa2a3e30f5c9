package auth

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
)

// maxHookUser limits the user names that a hook gets, in bytes. The back-off keeps them in memory.
const maxHookUser = 320

// loginCheck is one way to check a user name and password. Its errors are of type *Refusal.
type loginCheck struct {
	hooks.LoginHook
	method string // of the identities that it accepts
}

// loginChecks returns the checks in their order. The built-in check is the last, and leaves no login undecided.
func (c *Chain) loginChecks() []loginCheck {
	all := c.hookChecks()
	if c.cfg.Trust {
		return append(all, loginCheck{trustAll{}, MethodTrust})
	}
	return append(all, loginCheck{storedPasswords{c}, MethodPassword})
}

// password authenticates a user name and password by the first check that decides.
func (c *Chain) password(ctx context.Context, l hooks.Login) (Identity, error) {
	return c.firstDecision(ctx, c.checks, l, errWrongPassword())
}

// firstDecision returns the answer of the first check that accepts or refuses, else undecided.
func (c *Chain) firstDecision(ctx context.Context, checks []loginCheck, l hooks.Login, undecided *Refusal) (Identity, error) {
	if user, ok := strings.CutPrefix(l.User, c.cfg.DefaultNamespace+"/"); ok && !strings.Contains(user, "/") {
		l.User = user // a hook sees one spelling of each user
	}
	for _, check := range checks {
		if check.method == MethodPassword {
			return c.storedPassword(ctx, check, l)
		}
		account, err := check.CheckLogin(ctx, l)
		if err != nil {
			return Identity{}, err
		}
		if account != nil {
			return c.admit(acceptedLogin(l.User, account.User), account, check.method)
		}
	}
	return Identity{}, undecided
}

// storedPassword authenticates by the users file or a registered password. It refuses the login if the password changes
// during the check, since the login would count as newer than that change.
func (c *Chain) storedPassword(ctx context.Context, check loginCheck, l hooks.Login) (Identity, error) {
	checked := c.currentPassword(l.User)
	account, err := check.CheckLogin(ctx, l)
	if err != nil {
		return Identity{}, err
	}
	id, err := c.admit(acceptedLogin(l.User, account.User), account, check.method)
	if err != nil {
		return Identity{}, err
	}
	id.Password = c.filePassword(id.Login())
	if c.currentPassword(l.User) != checked {
		return Identity{}, errWrongPassword()
	}
	if c.SuspendsPassword(id.Namespace, id.User) {
		return Identity{}, errSuspendedPassword()
	}
	return id, nil
}

// acceptedLogin returns the login name of an account. A user without a namespace stays in the one that the client named.
func acceptedLogin(sent, accepted string) string {
	if namespace, _, ok := strings.Cut(sent, "/"); ok && accepted != "" && !strings.Contains(accepted, "/") {
		return namespace + "/" + accepted
	}
	return cmp.Or(accepted, sent)
}

// admit returns the identity of an accepted login. It refuses invalid and reserved names, and users who are disabled
// or deleted.
func (c *Chain) admit(login string, a *hooks.Account, method string) (Identity, error) {
	namespace, user, err := SplitLogin(login, c.cfg.DefaultNamespace)
	if err != nil {
		return Identity{}, unauthenticated(err.Error())
	}
	id := Identity{Namespace: namespace, User: user, Method: method, LoginID: newID(), AdminByHook: a.Admin, Expires: a.Expires}
	if id.Expired(clock.Now()) {
		return Identity{}, unauthenticated("the account has expired")
	}
	if name := displayName(a.Name); !text.NamesBroker(name) {
		id.Name = name
	}
	if method == MethodHook {
		id.Claims = newClaims(id.Name, "", clock.Now(), time.Time{})
	}
	return c.now(c.withRoles(id))
}

// trustAll accepts every login (auth.trust).
type trustAll struct{}

// CheckLogin implements hooks.LoginHook.
func (trustAll) CheckLogin(context.Context, hooks.Login) (*hooks.Account, error) {
	return &hooks.Account{}, nil
}

// storedPasswords checks logins against the users file and the registered users.
type storedPasswords struct{ c *Chain }

// CheckLogin implements hooks.LoginHook.
func (s storedPasswords) CheckLogin(ctx context.Context, l hooks.Login) (*hooks.Account, error) {
	c := s.c
	namespace, user, err := c.splitLogin(l.User)
	if err != nil {
		return nil, unauthenticated(err.Error())
	}
	if c.files.Load().users == nil && c.cfg.Accounts == nil {
		return nil, unauthenticated("there is no login with a password here; use a token as the password")
	}
	id := Identity{Namespace: namespace, User: user}
	hash, known, refusal := c.hashOf(id)
	if refusal != nil {
		return nil, refusal
	}
	if err := c.check(ctx, hash, known, id.Login(), []byte(l.Password), l.Addr); err != nil {
		return nil, err
	}
	return &hooks.Account{User: id.Login(), Name: c.files.Load().users.spelling(id.Login())}, nil
}

// limitedHook is a hook behind the back-off, which it shares with the stored passwords.
type limitedHook struct {
	c    *Chain
	hook hooks.LoginHook
}

// CheckLogin implements hooks.LoginHook.
func (h limitedHook) CheckLogin(ctx context.Context, l hooks.Login) (*hooks.Account, error) {
	c := h.c
	if len(l.User) > maxHookUser {
		return nil, errWrongPassword()
	}
	login := l.User
	namespace, user, invalid := c.splitLogin(login)
	if invalid == nil {
		login = namespace + "/" + user
	}
	key := newBackOffKey(login, l.Addr)
	if err := c.paused(key); err != nil {
		return nil, err
	}
	account, err := h.ask(ctx, l)
	if err := c.paused(key); err != nil { // parallel guesses have failed meanwhile: hide the answer to this one
		return nil, err
	}
	if refusal, ok := errors.AsType[*hooks.Refusal](err); ok {
		h.countFailure(ctx, key, l)
		return nil, unauthenticated(cmp.Or(refusal.Reason, errWrongPassword().Title))
	}
	switch {
	case err != nil:
		c.hookFailures.Do(func() { c.log.Warn("the login hook failed; clients are asked to try again", "err", err) })
		return nil, &Refusal{Code: CodeNoQuorum, Title: "this node cannot check the login now, try again", RetryAfter: time.Second}
	case account != nil:
		c.back.succeeded(key)
	case invalid != nil: // the stored passwords count only the failures of valid names
		h.countFailure(ctx, key, l)
	}
	return account, nil
}

// countFailure counts a refused login unless it is a repeat. A hook may have a password for each client id, so the same
// password with another id is a new guess.
func (h limitedHook) countFailure(ctx context.Context, key backOffKey, l hooks.Login) {
	if ctx.Value(uncountedKey{}) != nil {
		return
	}
	if h.c.back.addWrong(key, []byte(l.ClientID+"\x00"+l.Password), &passwordHash{}) {
		h.c.countFailure(key, l.Addr)
	}
}

// uncountedKey marks the context of a login whose refusal by a hook is no failed login.
type uncountedKey struct{}

type aroundKey struct{}

// AroundHook returns a context with which a login calls Config.Hook, and waits for a hash or the log, through around. The broker uses it to
// pass on the turn of a CONNECT that waits.
func AroundHook(ctx context.Context, around func(call func())) context.Context {
	return context.WithValue(ctx, aroundKey{}, around)
}

// callAround calls call through the function of AroundHook, if ctx has one.
func callAround(ctx context.Context, call func()) {
	if around, ok := ctx.Value(aroundKey{}).(func(func())); ok {
		around(call)
	} else {
		call()
	}
}

func (h limitedHook) ask(ctx context.Context, l hooks.Login) (account *hooks.Account, err error) {
	callAround(ctx, func() { account, err = h.hook.CheckLogin(ctx, l) })
	return account, err
}
