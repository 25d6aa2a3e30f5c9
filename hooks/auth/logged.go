package auth

import "errors"

// withSubject adds the user of a token to its refusal. The signature of the token must be valid.
func (c *Chain) withSubject(err error, t token, byBroker bool) error {
	refusal, ok := errors.AsType[*Refusal](err)
	if !ok {
		return err
	}
	p := t.claims()
	ns, user, bad := c.userOf(p)
	if byBroker {
		ns, user, bad = SplitLogin(p.text(claimSubject), c.cfg.DefaultNamespace)
	}
	if bad != nil {
		return err
	}
	named := *refusal
	named.Subject = ns + "/" + user
	return &named
}

// LoggedLogin splits the user name of a refused login for the log. It returns nothing for a text that is no valid name, or
// that looks like a service key: clients also put secrets into this field.
func LoggedLogin(login, defaultNamespace string) (namespace, user string) {
	if looksLikeServiceKey(login) {
		return "", ""
	}
	namespace, user, _ = SplitLogin(login, defaultNamespace) // both are empty after an error
	return namespace, user
}
