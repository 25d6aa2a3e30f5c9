package api

import (
	"maps"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/rpc"
)

// rpcExtension is the key of the OpenAPI document that describes the calls over MQTT. The client library's types come from it.
const rpcExtension = "x-rpc"

// rpcMethod describes a call on me/rpc/{method}.
type rpcMethod struct {
	Summary string       `json:"summary"`
	Params  *huma.Schema `json:"params"`
	Result  *huma.Schema `json:"result"`
}

// connectionCalls has the params and results of the calls that package broker implements, whose rows have no types.
var connectionCalls = map[string]struct{ params, result reflect.Type }{
	"auth.renew": {
		reflect.TypeFor[struct {
			Token string `json:"token" doc:"a new token of the same user"`
		}](),
		reflect.TypeFor[struct {
			User      string `json:"user"`
			ExpiresAt int64  `json:"expires_at" doc:"end of the token, in ms since the epoch"`
		}](),
	},
	"session.set": {
		reflect.TypeFor[struct {
			Backlog uint64   `json:"backlog,omitempty" doc:"limit of the earlier entries of each room"`
			Focus   []string `json:"focus,omitempty" nullable:"false" doc:"up to 100 rooms that are delivered first"`
		}](),
		reflect.TypeFor[struct {
			Backlog uint64   `json:"backlog"`
			Focus   []string `json:"focus" nullable:"false"`
		}](),
	},
	"replay": {
		reflect.TypeFor[struct {
			Room  string `json:"room" doc:"id of the room"`
			Since uint64 `json:"since,omitempty" doc:"deliver the entries after this seq"`
			Last  int    `json:"last,omitempty" doc:"instead of since: how many of the newest to deliver"`
		}](),
		reflect.TypeFor[struct {
			Room string `json:"room"`
			From uint64 `json:"from" doc:"seq at which the replay begins"`
			Head uint64 `json:"head" doc:"seq of the newest entry"`
		}](),
	},
}

// rpcDescriber finds the schemas of calls over MQTT.
type rpcDescriber struct {
	routes  map[string]*huma.Operation
	schemas huma.Registry // names types as the document does
}

// withRPC returns a copy of the document for clients that also describes the calls over MQTT.
func withRPC(doc *huma.OpenAPI, table *rpc.Table) *huma.OpenAPI {
	d := rpcDescriber{map[string]*huma.Operation{}, huma.NewMapRegistry(schemaPrefix, huma.DefaultSchemaNamer)}
	for _, item := range doc.Paths {
		for _, op := range operations(item) {
			d.routes[op.OperationID] = op
		}
	}
	methods := map[string]rpcMethod{}
	for _, c := range table.Rows() {
		summary, _, _ := strings.Cut(c.Summary, "\n")
		if types, ok := connectionCalls[c.Name]; ok {
			methods[c.Name] = rpcMethod{summary, d.inline(types.params), d.inline(types.result)}
		} else if c.Params != nil && !c.Has(rpc.NoRPC) {
			methods[c.Name] = rpcMethod{summary, d.params(c), d.result(c)}
		}
	}
	for name, method := range methods {
		if d.routes[name] == nil {
			methods[name] = method.withExamples(name)
		}
	}
	all := maps.Clone(d.schemas.Map())
	maps.Copy(all, doc.Components.Schemas.Map())
	out, components := *doc, *doc.Components
	components.Schemas = &documented{Registry: doc.Components.Schemas, schemas: all}
	out.Components, out.Extensions = &components, map[string]any{rpcExtension: methods}
	return &out
}

func (d rpcDescriber) inline(t reflect.Type) *huma.Schema { return huma.SchemaFromType(d.schemas, t) }

// params returns the schema of a call's params. A call without a struct for them takes the body of its route.
func (d rpcDescriber) params(c *rpc.Call) *huma.Schema {
	if c.Params.Kind() == reflect.Struct {
		return d.inline(c.Params)
	}
	return d.routes[c.Name].RequestBody.Content["application/json"].Schema
}

// result returns the schema of a call's result, which is that of its route if it has one.
func (d rpcDescriber) result(c *rpc.Call) *huma.Schema {
	switch {
	case c.Name == "presence.get": // it has two routes; see registerPresence
		return &huma.Schema{OneOf: []*huma.Schema{d.answer(c.Name), d.answer("presence.room")}}
	case d.routes[c.Name] == nil:
		return d.schemas.Schema(c.Result, true, "")
	}
	return d.answer(c.Name)
}

// answer returns the schema of a route's successful answer.
func (d rpcDescriber) answer(name string) *huma.Schema {
	responses := d.routes[name].Responses
	if created := responses[strconv.Itoa(http.StatusCreated)]; created != nil {
		return created.Content["application/json"].Schema
	}
	return responses[strconv.Itoa(http.StatusOK)].Content["application/json"].Schema
}
