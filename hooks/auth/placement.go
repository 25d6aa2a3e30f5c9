package auth

import (
	"strings"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

// CheckNamespace returns a *Refusal if this cluster does not serve a namespace now, or it is suspended.
func (c *Chain) CheckNamespace(ns string) error {
	if r := c.refuseNamespace(ns); r != nil {
		return r
	}
	return c.awaitCleared(ns)
}

// awaitCleared admits a login to a resumed namespace. Recheck must not call it: the clearing waits for connections.
func (c *Chain) awaitCleared(ns string) error {
	if c.cfg.AwaitCleared == nil || c.cfg.AwaitCleared(ns) {
		return nil
	}
	const why = "this node is still ending the connections from before the namespace's deletion; try again"
	return &Refusal{Code: CodeNoQuorum, Title: why, RetryAfter: time.Second}
}

func (c *Chain) refuseNamespace(ns string) *Refusal {
	if c.cfg.Placement == nil {
		return nil
	}
	p := c.cfg.Placement(ns)
	if p.IsServed() {
		return c.refuseSuspended(ns)
	}
	write := p.Refusal(ns)
	r := &Refusal{Code: write.Outcome.String(), Title: write.Detail, IsUnserved: true, URLs: p.URLs}
	switch p.State {
	case command.NamespacePaused:
		r.RetryAfter = time.Second
	case command.NamespaceDeleted:
		r.Code, r.IsRevoked = CodeUnauthenticated, true
	default:
	}
	return r
}

// refuseNamespaceOf is refuseUnserved for a token that no key verifies. After a move, a client may bring a token of
// the new cluster to the old address. It must get the new address, and keep its login.
func (c *Chain) refuseNamespaceOf(t *token) *Refusal {
	ns, user, _ := strings.Cut(t.claims().text(claimSubject), "/")
	if !ValidNamespace(ns) {
		return nil
	}
	return c.refuseUnserved(c.withRoles(Identity{Namespace: ns, User: user}))
}

// refuseUnserved is refuseNamespace for an identity with its roles. Admins of the default namespace pass, since they manage
// each cluster. Call it before any check of a user's record: a deleted copy would end a login that is valid elsewhere.
func (c *Chain) refuseUnserved(id Identity) *Refusal {
	if id.Admin && id.Namespace == c.cfg.DefaultNamespace {
		return nil
	}
	r := c.refuseNamespace(id.Namespace)
	if r != nil && r.Code == CodeSuspended && id.IsOperatorCall && id.OfAll {
		return nil
	}
	return r
}
