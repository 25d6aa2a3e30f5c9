package docs_test

import (
	"bytes"
	"encoding/json"
	"net/url"
	"path"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

// openAPI contains the parts of the OpenAPI document that describe calls.
type openAPI struct {
	Paths      map[string]map[string]*operation
	Components struct{ Schemas map[string]*schema }
	RPC        map[string]*rpcMethod `json:"x-rpc"`

	compiler *jsonschema.Compiler
}

type operation struct {
	OperationID, Summary, Description string
	Tags                              []string
	Security                          []json.RawMessage
	Parameters                        []parameter
	RequestBody                       payload
	Responses                         map[string]payload
}

type parameter struct {
	Name, In, Description string
	Required              bool
	Schema                *schema
	Example               json.RawMessage
}

// payload is the body of a request or of a response, by media type.
type payload struct {
	Description string
	Content     map[string]struct {
		Schema  *schema
		Example json.RawMessage
	}
}

type rpcMethod struct{ Params, Result *schema }

type schema struct {
	Ref                  string `json:"$ref"`
	Type                 any    // a name, or a list of a name and "null"
	Description          string
	Enum                 []any
	Examples             []json.RawMessage
	Required             []string
	Properties           map[string]*schema
	Items                *schema
	OneOf                []*schema
	AdditionalProperties json.RawMessage
}

const (
	jsonType    = "application/json"
	documentURL = "urn:madang:openapi"
)

func readOpenAPI(t *testing.T, n *testcluster.Node) *openAPI {
	t.Helper()
	text := get(t, "http://"+n.Addr("web")+"/api/openapi.json")
	doc := &openAPI{compiler: jsonschema.NewCompiler()}
	if err := json.Unmarshal(text, doc); err != nil {
		t.Fatal(err)
	}
	if err := doc.compiler.AddResource(documentURL, jsonValue(t, text)); err != nil {
		t.Fatal(err)
	}
	return doc
}

func jsonValue(t *testing.T, text []byte) any {
	t.Helper()
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return value
}

// resolve returns the schema that s refers to, or s if it is no reference. For nil it returns an empty schema.
func (doc *openAPI) resolve(s *schema) *schema {
	switch {
	case s == nil:
		return new(schema)
	case s.Ref == "":
		return s
	}
	return doc.Components.Schemas[path.Base(s.Ref)]
}

// validate checks an example against the schema to which the keys lead in the document.
func (doc *openAPI) validate(t *testing.T, example []byte, keys ...string) {
	t.Helper()
	pointer := documentURL + "#"
	for _, key := range keys {
		pointer += "/" + url.PathEscape(strings.ReplaceAll(key, "/", "~1"))
	}
	compiled, err := doc.compiler.Compile(pointer)
	if err != nil {
		t.Fatal(err)
	}
	if err := compiled.Validate(jsonValue(t, example)); err != nil {
		t.Errorf("the example %s does not fit %v: %v", example, keys, err)
	}
}
