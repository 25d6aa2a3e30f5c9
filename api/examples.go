package api

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"
)

// examplesFile has requests and responses of a real node. Package internal/test/calls writes it.
//
//go:embed examples.json
var examplesFile []byte

// exampleSet has one example for each call, for each message of AsyncAPI, and for the schemas of OpenAPI.
type exampleSet struct {
	Calls map[string]struct {
		// Params has the values of the path and the query, or all params of a call without a route.
		Params       map[string]json.RawMessage
		Body, Result json.RawMessage
	}
	Messages, Schemas map[string]json.RawMessage
}

var examples = sync.OnceValue(func() (set exampleSet) {
	_ = json.Unmarshal(examplesFile, &set) // TestFieldsAreDescribed fails without the examples.
	return set
})

// addExamples adds an example to each parameter, JSON body and successful answer of an operation.
func addExamples(op *huma.Operation) {
	example := examples().Calls[op.OperationID]
	for _, p := range op.Parameters {
		if value := example.Params[p.Name]; value != nil {
			p.Example = value
		}
	}
	if op.RequestBody != nil && example.Body != nil {
		if m := op.RequestBody.Content["application/json"]; m != nil {
			m.Example = example.Body
		}
	}
	for status, answer := range op.Responses {
		m := answer.Content["application/json"]
		if m == nil || status[0] != '2' {
			continue
		}
		if name := answerSchemas[op.OperationID]; name != "" {
			m.Schema = &huma.Schema{Ref: schemaPrefix + name}
		}
		if m.Schema.Type == huma.TypeArray {
			list := *m.Schema
			list.Nullable = false
			m.Schema = &list
		}
		if example.Result != nil {
			m.Example = example.Result
		}
	}
}

// withExamples adds the examples to a call that has no route.
func (m rpcMethod) withExamples(name string) rpcMethod {
	if example, ok := examples().Calls[name]; ok {
		params, result := *m.Params, *m.Result
		params.Examples, result.Examples = []any{example.Params}, []any{example.Result}
		m.Params, m.Result = &params, &result
	}
	return m
}

// exampleRequest returns the first line of an example request below Base.
func exampleRequest(op *huma.Operation) string {
	path, query := op.Path, url.Values{}
	for _, p := range op.Parameters {
		raw, ok := p.Example.(json.RawMessage)
		if !ok {
			continue
		}
		value := strings.Trim(string(raw), `"`)
		if p.In == "path" {
			path = strings.ReplaceAll(path, "{"+p.Name+"}", value)
		} else {
			query.Set(p.Name, value)
		}
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return cmp.Or(op.Method, http.MethodGet) + " " + Base + path
}
