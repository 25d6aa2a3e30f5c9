package auth

// Configured returns the identity of a user with the roles of the configuration. It checks no login, so use it only to
// explain the user's rights.
func (c *Chain) Configured(ns, user string) Identity {
	return c.withRoles(Identity{Namespace: ns, User: user})
}
