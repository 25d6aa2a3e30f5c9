package auth

import (
	"context"

	"github.com/madang-chat/madang/hooks"
)

// remoteCheck is Config.Remote for the users without a stored password. So the service never gets the password of an
// operator, and cannot log anybody in as one.
type remoteCheck struct{ c *Chain }

// CheckLogin implements hooks.LoginHook.
func (r remoteCheck) CheckLogin(ctx context.Context, l hooks.Login) (*hooks.Account, error) {
	c := r.c
	namespace, user, invalid := SplitLogin(l.User, c.cfg.DefaultNamespace)
	if invalid != nil || c.isServiceKey(l.Password) {
		return nil, nil //nolint:nilerr // the stored passwords decide: the users file may have such a name
	}
	u, refusal := c.account(namespace, user)
	if refusal != nil {
		return nil, refusal
	}
	if c.files.Load().users.has(namespace+"/"+user) || u != nil && u.Hash != "" {
		return nil, nil
	}
	account, err := limitedHook{c, c.cfg.Remote}.CheckLogin(ctx, l)
	if account != nil && !c.cfg.RemoteAdmins {
		account.Admin = false
	}
	return account, err
}

// isServiceKey reports whether a password is a valid service key, as when a backend sends its key with a user name.
func (c *Chain) isServiceKey(password string) bool {
	if !looksLikeServiceKey(password) {
		return false
	}
	_, err := c.service(password)
	return err == nil
}

// hookChecks returns the checks that come before Trust and the stored passwords.
func (c *Chain) hookChecks() (all []loginCheck) {
	if c.cfg.Hook != nil {
		all = append(all, loginCheck{limitedHook{c, c.cfg.Hook}, MethodHook})
	}
	if c.cfg.Remote != nil {
		all = append(all, loginCheck{remoteCheck{c}, MethodHook})
	}
	return all
}

// hasHook reports whether a hook checks logins.
func (c *Chain) hasHook() bool { return c.cfg.Hook != nil || c.cfg.Remote != nil }
