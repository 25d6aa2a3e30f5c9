package auth

import "slices"

// refusePassword returns why a user cannot log in with a password now, or nil. Logins, their tokens, refresh tokens,
// wills and pushes all depend on it.
func (c *Chain) refusePassword(id Identity) *Refusal {
	if c.cfg.Trust || c.files.Load().users.has(id.Login()) {
		return nil
	}
	u, unreadable := c.account(id.Namespace, id.User)
	switch {
	case unreadable == nil && (u == nil || u.Hash == "" || u.InactiveReason() != ""):
		return errUserGone()
	case c.SuspendsPassword(id.Namespace, id.User):
		return errSuspendedPassword()
	}
	return nil
}

func errSuspendedPassword() *Refusal {
	return unauthenticated("this user must log in with single sign-on (auth.oidc.password_form); " +
		"ask an admin for a link that connects the account")
}

// SuspendsPassword reports whether single sign-on replaces the stored password of a user. Nothing is deleted, because
// the configuration may be wrong.
func (c *Chain) SuspendsPassword(ns, user string) bool {
	isDefault := ns == c.cfg.DefaultNamespace
	if !c.cfg.SSOOnly || c.cfg.Trust || (!isDefault && !c.cfg.Desks.Has(ns)) || c.Taken(ns, user) {
		return false
	}
	return !slices.ContainsFunc(c.cfg.PasswordUsers, func(login string) bool {
		return login == ns+"/"+user || (isDefault && login == user)
	})
}
