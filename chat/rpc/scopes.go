package rpc

import (
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// Allow returns the identity to use for a call. Users keep theirs. A service key with the required scope may act on all
// rooms and users of its namespace. A user on whose behalf a key acts keeps their own rights, but the key needs the
// scope too. Visitors have only a few calls.
func (t *Table) Allow(id auth.Identity, call string) (auth.Identity, error) {
	if id.Visitor {
		return id, access.CheckVisitorCall(id, call)
	}
	if !id.Service && id.By == "" {
		return id, nil
	}
	need := auth.ScopeAdmin
	if row := t.Find(call); row != nil {
		need = row.Scope
	}
	if call == "namespace.set" && id.Scopes&auth.ScopeModerate != 0 { // SetNamespace checks which rules it sets.
		need = auth.ScopeModerate
	}
	if need != 0 && id.Scopes&(need|auth.ScopeAdmin) == 0 {
		return id, problem.New(problem.Forbidden, "For %s a service key needs the scope %s; this one has %s.", call, need, id.Scopes)
	}
	switch {
	case !id.Service: // as a user
	case need == auth.ScopeUsers, need == auth.ScopeRooms, need == auth.ScopeModerate:
		id.Admin = true
	}
	return id, nil
}

// LacksScope reports whether the caller is a service key without a scope, also when it acts for a user.
func LacksScope(id auth.Identity, s auth.Scope) bool {
	return (id.Service || id.By != "") && id.Scopes&(s|auth.ScopeAdmin) == 0
}
