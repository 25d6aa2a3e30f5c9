package rpc

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/topic"
)

// Config configures a Table.
type Config struct {
	Timeout     time.Duration     // for a call over MQTT or from a Go program
	Refusals    *limit.Refusals   // counts the calls that a limit refuses; nil = not counted
	Events      *logs.Events      // gets audit lines and refusals; nil = not recorded
	Logger      *slog.Logger      // required
	ForPrograms map[string]Method // for Run: methods of rows that only package api implements
}

// Table lists the calls of a node. The rpc methods, the scopes of service keys, the
// routes of package api and the OpenAPI document come from it. Routes that are not in it, such as those of the cluster,
// need the scope admin. It is safe for concurrent use.
type Table struct {
	cfg    Config
	rows   []*Call
	byName map[string]*Call
}

// NewTable joins the rows of all packages, in the order of the documents. It fails if a name or a route is
// used twice, or if a path names a param that its call does not have.
func NewTable(cfg Config, rows ...*Call) (*Table, error) {
	t := &Table{cfg: cfg, rows: rows, byName: map[string]*Call{}}
	byRoute := map[string]*Call{}
	for _, row := range t.rows {
		if row.Name == "" || row.Topic == "" {
			return nil, fmt.Errorf("the call %q must have a name and a topic; pass its row to rpc.About", row.Name)
		}
		if t.byName[row.Name] != nil {
			return nil, fmt.Errorf("two calls are named %s; rename one", row.Name)
		}
		t.byName[row.Name] = row
		if row.Path == "" {
			continue
		}
		route := row.Method + " " + pathParam.ReplaceAllString(row.Path, "{}")
		if first := byRoute[route]; first != nil {
			return nil, fmt.Errorf("the calls %s and %s have the same route, %s %s; change one", first.Name, row.Name, row.Method, row.Path)
		}
		byRoute[route] = row
		if err := row.checkPath(); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// Rows returns the calls in the order of the documents. The caller must not change them.
func (t *Table) Rows() []*Call { return t.rows }

// Find returns the row with that name, or nil.
func (t *Table) Find(name string) *Call { return t.byName[name] }

// isRead reports whether an rpc method of the table changes nothing, so that a repeat may run again.
func (t *Table) isRead(name string) bool {
	c := t.Find(name)
	return c != nil && c.isRPC() && (c.Method == "GET" || c.Has(Strong) || c.Scope == auth.ScopeRead)
}

// IsReadTopic reports whether a publish to a topic is a call that changes nothing.
func (t *Table) IsReadTopic(name string) bool {
	p, _ := topic.ParsePublish(name)
	return p.Kind == topic.RPC && t.isRead(p.Method)
}

// Call is a row of Table.
type Call struct {
	Name    string       // of the rpc method, and of the operation in OpenAPI
	Method  string       // of the HTTP route; "" = only an rpc
	Path    string       // below /api/v1
	Topic   string       // groups the calls in documents
	Scope   auth.Scope   // that a service key needs; 0 = none
	Summary string       // one line; more lines are a description
	Params  reflect.Type // a struct; nil = package api or broker implements the call
	Result  reflect.Type // nil without Params
	options Option

	newParams func() any
	run       func(ctx context.Context, id auth.Identity, params any) (any, error)
}

// Option is a set of properties that few calls have.
type Option uint

// All options but NoRPC concern the HTTP route.
const (
	NoRPC       Option = 1 << iota // there is only the HTTP route
	OwnRoute                       // package api implements the route, because its body or result differs from the rpc
	Creates                        // the status of a success is 201
	Conflict                       // the answer may be 409
	NotFound                       // the answer may be 404, as for all paths with a param
	Strong                         // the query may have consistency=strong
	Heavy                          // the call reads many entries, so that few of them run at once
	NeedsBody                      // a body is required although all of its fields are optional
	NoQuota                        // the call does not count against the caller's quota, although it is not a GET
	NoLogin                        // the call needs no token, even if the node refuses guests
	Conditional                    // If-Match and If-None-Match apply; see command.ConditionOf
	LargeBody                      // the body has a part of a file
	InSuspended                    // the operator and keys for all namespaces can make the call in a suspended one
)

// Has reports whether the call has an option.
func (c *Call) Has(o Option) bool { return c.options&o != 0 }

// ParamNames returns the names of the params, in the order of the struct. It is empty without Params.
func (c *Call) ParamNames() []string {
	if c.Params == nil || c.Params.Kind() != reflect.Struct {
		return nil
	}
	return paramNames(c.Params)
}

// pathParam matches a param in a path, such as {room}.
var pathParam = regexp.MustCompile(`\{([^}]*)\}`)

// checkPath checks that the params have each name in the path, unless package api reads the path itself.
func (c *Call) checkPath() error {
	if c.run == nil || c.Has(OwnRoute) {
		return nil
	}
	for _, m := range pathParam.FindAllStringSubmatch(c.Path, -1) {
		if !slices.Contains(c.ParamNames(), m[1]) {
			return fmt.Errorf("the path of the call %s names %s, which is not a param; add the field to %s", c.Name, m[0], c.Params)
		}
	}
	return nil
}

// isRPC reports whether the row's function serves the call as an rpc method.
func (c *Call) isRPC() bool { return c.run != nil && !c.Has(NoRPC) }

// Define returns the row of a call that f implements. route is an HTTP method and a path, or "". The fields of In
// that the path does not name come from the query or the body.
func Define[In, Out any](
	name, route string, scope auth.Scope, summary string,
	f func(context.Context, auth.Identity, In) (Out, error), options ...Option,
) *Call {
	c := Declare(name, route, scope, summary, options...)
	c.Params, c.Result = reflect.TypeFor[In](), reflect.TypeFor[Out]()
	c.newParams = func() any { return new(In) }
	c.run = func(ctx context.Context, id auth.Identity, params any) (any, error) {
		return f(ctx, id, *params.(*In))
	}
	return c
}

// Declare returns the row of a call that package api or broker implements.
func Declare(name, route string, scope auth.Scope, summary string, options ...Option) *Call {
	c := &Call{Name: name, Scope: scope, Summary: summary}
	c.Method, c.Path, _ = strings.Cut(route, " ")
	for _, o := range options {
		c.options |= o
	}
	return c
}

// About sets the topic under which the documents list the calls.
func About(topic string, all ...*Call) []*Call {
	for _, c := range all {
		c.Topic = topic
	}
	return all
}

// NewParams returns a pointer to params for Do.
func (c *Call) NewParams() any { return c.newParams() }

// Do makes the call for id, which Table.Allow has returned. params are those of NewParams.
func (c *Call) Do(ctx context.Context, id auth.Identity, params any) (any, error) {
	return c.run(ctx, id, params)
}
