package auth

import (
	"context"
	"fmt"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Tenants has what the operator has decided about namespaces. *storage.Store implements it.
type Tenants interface {
	Tenant(ns string) storage.Tenant
	Usage(ns string) storage.Usage
	HasNamespace(ns string) (bool, error)
	Has(rule int) bool
}

// suspendedPause is how long clients should wait before they try a suspended namespace again.
const suspendedPause = 30 * time.Second

// IsOperator reports whether an identity may manage namespaces: an admin of the default namespace, or a key with the
// scope namespaces that belongs to the default namespace or to all.
func IsOperator(id Identity) bool {
	hasRight := id.Admin
	if id.Service { // Admin can then stand for a lesser scope.
		hasRight = id.May(ScopeNamespaces)
	}
	return hasRight && (id.OfAll || id.Namespace == defaultNamespace)
}

func (c *Chain) tenant(ns string) storage.Tenant {
	if c.cfg.Tenants == nil {
		return storage.Tenant{}
	}
	return c.cfg.Tenants.Tenant(ns)
}

// refuseSuspended returns a temporary refusal, so that clients keep their logins and unsent messages.
func (c *Chain) refuseSuspended(ns string) *Refusal {
	if c.tenant(ns).SuspendedAt == 0 {
		return nil
	}
	return &Refusal{Code: CodeSuspended, Title: storage.SuspensionDetail(ns), RetryAfter: suspendedPause, IsUnserved: true}
}

// refuseUncreated applies auth.namespaces. Call it only for valid credentials, because it can make this node catch up
// with a creation that another node has just confirmed.
func (c *Chain) refuseUncreated(ctx context.Context, ns string) *Refusal {
	if !c.cfg.OnlyCreated || ns == c.cfg.DefaultNamespace || c.cfg.Desks.Has(ns) {
		return nil
	}
	isFound, err := c.cfg.Tenants.HasNamespace(ns)
	if !isFound && err == nil {
		if refusal := c.catchUp(ctx); refusal != nil {
			return refusal
		}
		isFound, err = c.cfg.Tenants.HasNamespace(ns)
	}
	switch {
	case err != nil:
		c.log.Error("look up a namespace", "namespace", ns, "err", err)
		return errBehind()
	case !isFound:
		const title = "there is no namespace %q; check its name, or create it with PUT /namespaces/%[1]s (auth.namespaces)"
		return refuse(CodeForbidden, fmt.Sprintf(title, ns))
	}
	return nil
}

// recordWithinLimit is record for a login. In a namespace with a limit of users, a new user waits for the log, which
// decides who gets the last places.
func (c *Chain) recordWithinLimit(ctx context.Context, id Identity, wait bool) (Identity, error) {
	limits := c.tenant(id.Namespace)
	if limits.MaxUsers == 0 || id.Guest || id.Visitor || id.Service || c.passesLimit(id) || c.isCounted(id) {
		return c.record(ctx, id, wait), nil
	}
	check := func() command.Result { return limits.CheckUsers(c.cfg.Tenants.Usage(id.Namespace), 1) }
	if check().Outcome == command.Done {
		id = c.record(ctx, id, true)
	}
	if r := check(); r.Outcome != command.Done && !c.isCounted(id) {
		return Identity{}, refuse(CodeLimit, r.Detail)
	}
	return id, nil
}

// passesLimit reports whether a login may exceed max_users. An admin must get in to make room for others.
func (c *Chain) passesLimit(id Identity) bool {
	return id.Admin && c.cfg.Tenants != nil && c.cfg.Tenants.Has(since.FreePlaces)
}

func (c *Chain) isCounted(id Identity) bool {
	u, refusal := c.account(id.Namespace, id.User)
	return refusal != nil || u.IsCounted() // The login has just read the account, so a failure now decides nothing.
}
