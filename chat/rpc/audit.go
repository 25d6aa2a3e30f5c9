package rpc

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
)

// isExport reports whether a route passes out the data of users in bulk, or shows what one user does.
func (c *Call) isExport() bool {
	return strings.HasSuffix(c.Path, "/export") || strings.HasPrefix(c.Path, "/cluster/backup") || c.Path == "/trace" ||
		c.Path == "/users/{user}/events" || strings.HasSuffix(c.Path, "/delivery")
}

// isChange reports whether a call changes something other than the caller's messages and read marks.
func (c *Call) isChange() bool {
	if c.Path == "" {
		return c.Scope == auth.ScopeAdmin
	}
	return c.Method != http.MethodGet && !c.Has(Strong) && c.Scope != auth.ScopeSendAs && c.Scope != auth.ScopeRead
}

// isReadAsUser reports whether a service key reads with the memberships of a user.
func (c *Call) isReadAsUser(id auth.Identity) bool {
	return id.By != "" && c.Scope == auth.ScopeRead && !c.isExport()
}

// IsAudited reports whether a call gets an audit line: each change by an admin or a service key, also for a user, each
// read of a key for a user, each call of the operator in a tenant, and each export. Other users get none for a refused
// export, since audit lines have no limit.
func (c *Call) IsAudited(id auth.Identity, isRefused bool) bool {
	if id.Admin || id.Service || id.By != "" {
		return id.Home != nil || c.isChange() || c.isExport() || (c.isReadAsUser(id) && !isRefused)
	}
	return c.isExport() && !isRefused
}

// ErrLogBlocked refuses what would cause an audit line while the log has no space for it.
var ErrLogBlocked = problem.New(problem.StorageFull, "This node cannot write its log, so it refuses calls that need an audit line; "+
	"use another node, and check the program that reads the log.")

// CheckAudit refuses a call that can cause an audit line while the log has no space for it.
func (t *Table) CheckAudit(id auth.Identity, call *Call) error {
	readsAll := (id.Admin || id.Auditor || id.Service) && call.Scope == auth.ScopeRead
	if (readsAll || call.IsAudited(id, false)) && !t.cfg.Events.CanAudit() {
		return ErrLogBlocked
	}
	return nil
}

// Outcome is the end of a call, over MQTT or HTTP.
type Outcome struct {
	Call    *Call
	Caller  auth.Identity
	Addr    string
	Param   func(name string) string // from the path or the query; nil = no such params
	Body    []byte                   // JSON with the other params
	Topic   string                   // of a publish
	Refusal *problem.Problem         // nil = it succeeded
}

// Record records the audit event and the refusal of a call, if it has them.
func (t *Table) Record(o *Outcome) {
	events := t.cfg.Events
	isAudited := o.Refusal != ErrLogBlocked && o.Call.IsAudited(o.Caller, o.Refusal != nil)
	if events == nil || o.Refusal == nil && !isAudited {
		return
	}
	param := o.params()
	code := "ok"
	if o.Refusal != nil {
		e := logs.Refusal(o.Caller, o.Call.Name, o.Refusal)
		e.Addr, e.Room = o.Addr, param("room")
		e.SetTopic(o.Topic)
		events.Record(e)
		code = e.Code
	}
	if isAudited {
		e := logs.Event{Name: logs.Audit, Addr: o.Addr, Action: o.Call.Name, Target: o.Call.target(param), Code: code}
		e.By, e.As = CredentialOf(o.Caller)
		e.RequestID = o.Caller.RequestID
		if o.Call.isReadAsUser(o.Caller) {
			e.Action, e.Op, e.Target = logs.RoomRead, o.Call.Name, "room:"+cmp.Or(param("room"), "*")
		}
		events.Record(e)
	}
}

// CredentialOf returns the owner of the credential with which a call was made, and the user for whom it acts, if any.
func CredentialOf(id auth.Identity) (by, as string) {
	if id.Home != nil {
		return id.Home.Login(), id.Login()
	}
	if id.By == "" {
		return id.Login(), ""
	}
	return id.Namespace + "/" + id.By, id.Login()
}

// params returns a function that finds a param of the call that is a text or a number. It finds none of a malformed call,
// which may have a secret in the place of a name.
func (o *Outcome) params() func(name string) string {
	if o.Refusal != nil && o.Refusal.Code == problem.BadPayload {
		return func(string) string { return "" }
	}
	var body map[string]json.RawMessage
	_ = json.Unmarshal(o.Body, &body) // a body that is no object names nothing
	return func(name string) (value string) {
		if o.Param != nil {
			value = o.Param(name)
		}
		if raw := body[name]; value == "" && json.Unmarshal(raw, &value) != nil && len(bytes.Trim(raw, "0123456789")) == 0 {
			value = string(raw)
		}
		return value
	}
}

// target names what a call acts on, as in "room:lobby user:bob". It has no other params, which may be secrets or messages.
func (c *Call) target(param func(string) string) string {
	names := []string{"room", "user", "device", "node"}
	for _, m := range pathParam.FindAllStringSubmatch(c.Path, -1) {
		if !slices.Contains(names, m[1]) {
			names = append(names, m[1])
		}
	}
	var parts []string
	for _, name := range names {
		if value := param(name); value != "" {
			parts = append(parts, name+":"+value)
		}
	}
	return strings.Join(parts, " ")
}

// recordRPC records the end of an rpc. A method that the table lacks is named rpc, since clients choose these names.
func (t *Table) recordRPC(ctx context.Context, id auth.Identity, method string, params json.RawMessage, err error) {
	o := Outcome{Call: t.Find(method), Caller: id, Body: params}
	if o.Call == nil {
		o.Call = &Call{Name: "rpc"}
	}
	if err != nil {
		o.Refusal = ProblemFrom(err)
	}
	o.Addr = logs.Addr(auth.AddrOf(ctx))
	t.Record(&o)
}
