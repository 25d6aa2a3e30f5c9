package api_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// nodeDocument is the part of a node's OpenAPI document that has the names of calls and the examples of fields.
type nodeDocument struct {
	Paths      map[string]map[string]struct{ OperationID string }
	RPC        map[string]any `json:"x-rpc"`
	Components struct {
		Schemas map[string]struct {
			Properties map[string]struct{ Enum, Examples []any }
		}
	}
}

// Each example belongs to a call, and no field has the example of a namesake with other values.
func TestExamplesFitTheCallsOfANode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		var doc nodeDocument
		if err := json.Unmarshal([]byte(ask(t, "GET "+web(n)+api.OpenAPIPath, "").body), &doc); err != nil {
			t.Fatal(err)
		}
		hasRoute := map[string]bool{}
		for _, ops := range doc.Paths {
			for _, op := range ops {
				hasRoute[op.OperationID] = true
			}
		}
		for _, table := range api.ExamplesByCall {
			for name, example := range table {
				if !hasRoute[name] && doc.RPC[name] == nil {
					t.Errorf("there is an example of %s, which is no call", name)
				}
				if !json.Valid([]byte(example)) {
					t.Errorf("the example of %s is no JSON: %s", name, example)
				}
			}
		}
		for name, s := range doc.Components.Schemas {
			for key, p := range s.Properties {
				if len(p.Enum) > 0 && len(p.Examples) > 0 && !slices.Contains(p.Enum, p.Examples[0]) {
					t.Errorf("%s.%s has the example %v, but the values %v", name, key, p.Examples[0], p.Enum)
				}
			}
		}
	})
}
