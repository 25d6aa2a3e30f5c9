package docs_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// apiCall is a call with its route, its rpc method, or both.
type apiCall struct {
	name, topic, scope, summary, description string

	method, path string     // of the route, as the document writes them
	op           *operation // nil = only over MQTT
	rpc          *rpcMethod // nil = only over HTTP
}

// allCalls returns the calls by name. The rpc method of a call must take all parameters of its route.
func allCalls(t *testing.T, n *testcluster.Node, doc *openAPI) (all []apiCall) {
	t.Helper()
	accepted := rpcParams(t, n)
	doc.checkRPC(t, accepted)
	for path, item := range doc.Paths {
		for method, op := range item {
			c := apiCall{
				name: op.OperationID, topic: op.Tags[0], summary: op.Summary, description: op.Description,
				method: method, path: path, op: op, rpc: doc.RPC[op.OperationID],
			}
			if op.Security != nil {
				c.scope = scope(n.Calls().Find(c.name))
			}
			for _, p := range doc.parametersOf(c) {
				isShared := c.rpc != nil && p.In != "header" && p.Name != "consistency"
				if isShared && !slices.Contains(accepted[c.name], p.Name) {
					t.Errorf("%s takes %s over HTTP, but over MQTT only %v", c.name, p.Name, accepted[c.name])
				}
			}
			all = append(all, c)
		}
	}
	for name, rpc := range doc.RPC {
		if slices.ContainsFunc(all, func(c apiCall) bool { return c.name == name }) {
			continue
		}
		row := n.Calls().Find(name)
		summary, description, _ := strings.Cut(row.Summary, "\n")
		all = append(all, apiCall{
			name: name, topic: row.Topic, scope: scope(row), summary: summary, description: description, rpc: rpc,
		})
	}
	slices.SortFunc(all, func(a, b apiCall) int { return cmp.Compare(a.name, b.name) })
	return all
}

// parametersOf returns the parameters of the route, then the fields of its body, then those that only MQTT takes.
func (doc *openAPI) parametersOf(c apiCall) (all []parameter) {
	if c.op != nil {
		all = slices.Clone(c.op.Parameters)
		for _, field := range doc.fieldsOf(c.op.RequestBody.Content[jsonType].Schema) {
			field.In = "body"
			all = append(all, field)
		}
	}
	if c.rpc != nil {
		for _, field := range doc.fieldsOf(c.rpc.Params) {
			field.In = "MQTT only"
			if !slices.ContainsFunc(all, func(p parameter) bool { return p.Name == field.Name }) {
				all = append(all, field)
			}
		}
	}
	return all
}

// fieldsOf returns the fields of an object, the required ones first.
func (doc *openAPI) fieldsOf(s *schema) []parameter {
	s = doc.resolve(s)
	var required, optional []parameter
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		field := parameter{Name: name, Schema: s.Properties[name], Description: s.Properties[name].Description}
		field.Required = slices.Contains(s.Required, name)
		if field.Required {
			required = append(required, field)
		} else {
			optional = append(optional, field)
		}
	}
	return append(required, optional...)
}

// success returns the lowest status of a route, and its response.
func (op *operation) success() (string, payload) {
	status := slices.Min(slices.Collect(maps.Keys(op.Responses)))
	return status, op.Responses[status]
}

// checkRPC checks that the document describes exactly the rpc methods and parameters that the node accepts.
func (doc *openAPI) checkRPC(t *testing.T, accepted map[string][]string) {
	t.Helper()
	if got, want := slices.Sorted(maps.Keys(doc.RPC)), slices.Sorted(maps.Keys(accepted)); !slices.Equal(got, want) {
		t.Errorf("x-rpc has the methods %v, but the node %v", got, want)
	}
	for name, method := range doc.RPC {
		got := slices.Sorted(maps.Keys(doc.resolve(method.Params).Properties))
		if !slices.Equal(got, accepted[name]) {
			t.Errorf("x-rpc has the parameters %v for %s, but the node takes %v", got, name, accepted[name])
		}
	}
}

var listed = regexp.MustCompile(`; (?:there are|it takes) (.*?)\.$`)

// rpcParams returns the parameters of every rpc method. It sends invalid names, because the errors list the valid ones.
func rpcParams(t *testing.T, n *testcluster.Node) map[string][]string {
	t.Helper()
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "admin", ClientID: "c"})
	c.Subscribe("chat/me/reply")
	ask := func(method, params string) []string {
		c.Publish(mqtttest.Message("chat/me/rpc/"+method, `{"params":`+params+`}`, 1))
		var answer struct{ Error struct{ Detail string } }
		if err := json.Unmarshal(c.Next().Payload, &answer); err != nil {
			t.Fatal(err)
		}
		m := listed.FindStringSubmatch(answer.Error.Detail)
		if m == nil {
			t.Fatalf("the error of %s lists no names: %s", method, answer.Error.Detail)
		}
		return strings.Fields(strings.ReplaceAll(strings.ReplaceAll(m[1], ",", ""), " and ", " "))
	}
	out := map[string][]string{}
	for _, method := range ask("none", `{}`) {
		names := ask(method, `{"?":1,"rooms":{}}`)
		if slices.Equal(names, []string{"none"}) {
			names = nil
		}
		slices.Sort(names)
		out[method] = names
	}
	return out
}

// scope returns the scope that a service key needs for a call. Calls that are not in the table need admin.
func scope(row *rpc.Call) string {
	switch {
	case row == nil:
		return auth.ScopeAdmin.String()
	case row.Scope == 0:
		return ""
	default:
		return row.Scope.String()
	}
}
