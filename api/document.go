package api

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

const schemaPrefix = "#/components/schemas/"

// named adds a schema to the registry and returns a reference to it.
func named(r huma.Registry, name string, s *huma.Schema) *huma.Schema {
	s.PrecomputeMessages()
	r.Map()[name] = s
	return &huma.Schema{Ref: schemaPrefix + name}
}

// documented is a registry whose schemas are described for clients. They are copies, because huma validates requests with
// the originals, which accept more.
type documented struct {
	huma.Registry
	schemas map[string]*huma.Schema
}

// Map returns the schemas by name.
func (d *documented) Map() map[string]*huma.Schema { return d.schemas }

// SchemaFromRef returns the schema of a reference, or nil.
func (d *documented) SchemaFromRef(ref string) *huma.Schema {
	return d.schemas[strings.TrimPrefix(ref, schemaPrefix)]
}

// MarshalJSON returns the schemas as JSON.
func (d *documented) MarshalJSON() ([]byte, error) { return json.Marshal(d.schemas) }

// answerSchemas are the schemas of answers that package calls passes on as bytes, by operation.
var answerSchemas = map[string]string{"broadcast.list": "BroadcastPage", "state.get": "StateValue"}

// clientDocument returns the OpenAPI document for clients: with descriptions and values of all fields, with examples,
// and with the schemas of messages from the AsyncAPI document.
func clientDocument(doc *huma.OpenAPI) (*huma.OpenAPI, error) {
	shared, err := sharedSchemas()
	if err != nil {
		return nil, err
	}
	d := &documented{Registry: doc.Components.Schemas, schemas: map[string]*huma.Schema{}}
	for name, s := range doc.Components.Schemas.Map() {
		d.schemas[name] = copySchema(s)
	}
	d.schemas["BroadcastPage"] = copySchema(d.schemas["Page"])
	maps.Copy(d.schemas, shared)
	for key, p := range shared["Broadcast"].Properties { // a message without a room
		if same := shared["Message"].Properties[key]; same != nil {
			p.Description = same.Description
		}
	}
	out, components := *doc, *doc.Components
	components.Schemas, out.Components = d, &components
	requests := map[string]bool{}
	for _, item := range doc.Paths {
		for _, op := range operations(item) {
			if op.RequestBody != nil {
				for _, m := range op.RequestBody.Content {
					d.markUsed(requests, m.Schema)
				}
			}
		}
	}
	for name, s := range d.schemas {
		d.describe(name, s, !requests[name])
	}
	for _, item := range doc.Paths {
		for _, op := range operations(item) {
			addExamples(op)
		}
	}
	return &out, nil
}

func copySchema(s *huma.Schema) *huma.Schema {
	c := *s
	c.Properties = make(map[string]*huma.Schema, len(s.Properties))
	for name, p := range s.Properties {
		property := *p
		c.Properties[name] = &property
	}
	return &c
}

// markUsed adds the names of the schemas that s refers to.
func (d *documented) markUsed(used map[string]bool, s *huma.Schema) {
	if s == nil {
		return
	}
	if name := strings.TrimPrefix(s.Ref, schemaPrefix); name != "" {
		if !used[name] {
			used[name] = true
			d.markUsed(used, d.schemas[name])
		}
		return
	}
	d.markUsed(used, s.Items)
	for _, p := range s.Properties {
		d.markUsed(used, p)
	}
}

// describe completes the fields of a schema with fieldDocs. Lists of answers are never null.
func (d *documented) describe(name string, s *huma.Schema, answer bool) {
	for key, p := range s.Properties {
		general, special := fieldDocs[key], fieldDocs[name+"."+key]
		p.Description = cmp.Or(special.doc, p.Description, general.doc)
		if items := cmp.Or(special.items, general.items); items != "" && p.Items != nil {
			p.Items = &huma.Schema{Ref: schemaPrefix + items}
		}
		if values := special.values; len(p.Enum) == 0 && p.Type == huma.TypeString {
			if values == nil && special.doc == "" && answer {
				values = general.values
			}
			p.Enum = values
		}
		if answer {
			p.Nullable = false
		}
		p.PrecomputeMessages()
	}
	s.PrecomputeMessages()
}

// fieldNames returns the names of the fields of an object, the required ones first.
func fieldNames(s *huma.Schema) []string {
	names := slices.Clone(s.Required)
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
