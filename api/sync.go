package api

import (
	"github.com/danielgtaylor/huma/v2"
)

// synced is the schema of calls.Synced, which writes its own JSON.
type synced struct{}

// Schema describes the rooms of the result: each has either the missing entries or an error.
func (synced) Schema(r huma.Registry) *huma.Schema {
	number := func(what string) *huma.Schema {
		return &huma.Schema{Type: huma.TypeInteger, Format: "int64", Description: what}
	}
	text, flag := &huma.Schema{Type: huma.TypeString}, &huma.Schema{Type: huma.TypeBoolean}
	room := named(r, "SyncedRoom", &huma.Schema{
		Type: huma.TypeObject, Required: []string{"room", "from", "to", "gap", "first", "live", "messages"}, AdditionalProperties: false,
		Properties: map[string]*huma.Schema{
			"room": text, "gap": flag, "live": flag,
			"from":     number("seq of the first missing entry"),
			"to":       number("you now have all entries up to this seq; if live is false, call again with it"),
			"first":    number("seq of the oldest stored entry"),
			"messages": {Type: huma.TypeArray, Items: &huma.Schema{}},
		},
	})
	refused := named(r, "SyncRefusal", &huma.Schema{
		Type: huma.TypeObject, Required: []string{"room", "error"}, AdditionalProperties: false,
		Properties: map[string]*huma.Schema{"room": text, "error": (*problemDetails)(nil).Schema(r)},
	})
	return named(r, "Synced", &huma.Schema{
		Type: huma.TypeObject, Required: []string{"rooms", "more"}, AdditionalProperties: false,
		Properties: map[string]*huma.Schema{
			"rooms": {Type: huma.TypeArray, Items: &huma.Schema{OneOf: []*huma.Schema{room, refused}}},
			"more":  flag,
		},
	})
}

var _ huma.SchemaProvider = synced{}
