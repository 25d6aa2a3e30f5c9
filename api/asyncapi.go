package api

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"go.yaml.in/yaml/v3"
)

//go:embed asyncapi.yaml
var asyncAPI []byte

// asyncDocument returns the AsyncAPI document for MQTT as JSON. Package interop tests a running broker against it.
func asyncDocument() ([]byte, error) {
	var doc map[string]any
	if err := yaml.Unmarshal(asyncAPI, &doc); err != nil {
		return nil, fmt.Errorf("read the AsyncAPI document: %w", err)
	}
	components, _ := doc["components"].(map[string]any)
	messages, _ := components["messages"].(map[string]any)
	for name, payload := range examples().Messages {
		if message, ok := messages[name].(map[string]any); ok {
			message["examples"] = []any{map[string]any{"payload": payload}}
		}
	}
	b, err := json.Marshal(doc)
	if err != nil {
		return nil, fmt.Errorf("encode the AsyncAPI document: %w", err)
	}
	return b, nil
}

// sharedNames are the schemas of the AsyncAPI document that the OpenAPI document has too, with their names there.
var sharedNames = map[string]string{"Message": "Message", "from": "Sender", "told": "Notice", "broadcast": "Broadcast", "state": "StateValue"}

// sharedSchemas returns the schemas in sharedNames for the OpenAPI document. References to other schemas, which are single
// values such as user, are replaced by their content.
func sharedSchemas() (map[string]*huma.Schema, error) {
	nodes, err := sharedNodes()
	if err != nil {
		return nil, err
	}
	out := map[string]*huma.Schema{}
	for name, node := range nodes {
		s := &huma.Schema{}
		if err := node.Decode(s); err != nil {
			return nil, fmt.Errorf("schema %s of the AsyncAPI document: %w", name, err)
		}
		s.PrecomputeMessages()
		out[sharedNames[name]] = s
	}
	return out, nil
}

// sharedNodes parses the document once for all nodes of a process, and returns the schemas in sharedNames.
var sharedNodes = sync.OnceValues(func() (map[string]*yaml.Node, error) {
	var doc struct {
		Components struct{ Schemas map[string]yaml.Node }
	}
	if err := yaml.Unmarshal(asyncAPI, &doc); err != nil {
		return nil, fmt.Errorf("read the schemas of the AsyncAPI document: %w", err)
	}
	out := map[string]*yaml.Node{}
	for name := range sharedNames {
		node := doc.Components.Schemas[name]
		replaceRefs(&node, doc.Components.Schemas)
		out[name] = &node
	}
	return out, nil
})

// replaceRefs changes the references below a node as sharedSchemas says. It also replaces the schema true, which means any
// value, since package huma has no such schema.
func replaceRefs(node *yaml.Node, all map[string]yaml.Node) {
	for i := 0; i+1 < len(node.Content) && node.Kind == yaml.MappingNode; i += 2 {
		key, value := node.Content[i].Value, node.Content[i+1]
		if key == "properties" {
			for j := 1; j < len(value.Content); j += 2 {
				if value.Content[j].Value == "true" {
					value.Content[j] = &yaml.Node{Kind: yaml.MappingNode}
				}
			}
		}
		if key != "$ref" {
			continue
		}
		name := strings.TrimPrefix(value.Value, schemaPrefix)
		if shared := sharedNames[name]; shared != "" {
			value.Value = schemaPrefix + shared
			continue
		}
		rest := slices.Delete(slices.Clone(node.Content), i, i+2)
		node.Content = append(rest, all[name].Content...)
	}
	for _, inner := range node.Content {
		replaceRefs(inner, all)
	}
}

func (a *API) serveAsyncAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	a.writeDocument(w, a.async)
}
