package auth

import (
	"context"
	"slices"
	"strings"
	"time"
)

// Another node may have issued a token for an account, a namespace or a secret that this node has not applied yet.
// A final refusal would log the user out.

const catchUpWait = 3 * time.Second

func errBehind() *Refusal {
	const why = "the token may be newer than the data of this node; try again, or use another node"
	return &Refusal{Code: CodeNoQuorum, Title: why, RetryAfter: time.Second}
}

// awaitSource lets this node catch up if a token of the broker, whose signature is valid, names a newer account or
// namespace than the store.
func (c *Chain) awaitSource(ctx context.Context, t *token) *Refusal {
	if c.cfg.CatchUp == nil {
		return nil
	}
	ns, user, _ := strings.Cut(t.claims().text(claimSubject), "/")
	source := t.source()
	isNewer := source.Namespace > uint64(c.namespaceCreation(ns)) || c.namesNewerSSOLogin(t)
	if source.Account != 0 && !isNewer {
		u, _ := c.account(ns, user) // the caller's own read reports a failure
		isNewer = source.Account > accountCreation(u)
	}
	if !isNewer || c.refuseNamespaceOf(t) != nil {
		return nil
	}
	return c.catchUp(ctx)
}

// catchUp waits until this node has all acknowledged writes.
func (c *Chain) catchUp(ctx context.Context) (refusal *Refusal) {
	if c.cfg.CatchUp == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpWait)
	defer cancel()
	callAround(ctx, func() {
		if c.cfg.CatchUp(ctx) != nil {
			refusal = errBehind()
		}
	})
	return refusal
}

// doubtSecret returns a temporary refusal for the name of an unknown secret while this node is behind. It does not
// catch up, because anybody can invent such a name.
func (c *Chain) doubtSecret(name string) *Refusal {
	list := c.broker.secrets.Load()
	if name == "" || list == nil || c.cfg.Behind == nil || c.cfg.Behind() == nil {
		return nil
	}
	if slices.ContainsFunc(list.all, func(s *numberedSecret) bool { return s.name == name }) {
		return nil
	}
	return errBehind()
}
