package api

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/protocol/problem"
)

const formType = "application/x-www-form-urlencoded"

// mislabelled are content types that clients send with JSON if the caller sets none.
var mislabelled = []string{"text/plain", "text/json", "application/octet-stream", formType}

// jsonBodies returns the schema of each route whose body is always JSON, by the pattern of the mux. For DELETE it is that
// of the query, which many clients send as a body.
func jsonBodies(doc *huma.OpenAPI) map[string]*huma.Schema {
	all := map[string]*huma.Schema{}
	for path, item := range doc.Paths {
		for _, op := range operations(item) {
			pattern := op.Method + " " + Base + path
			switch {
			case op.Method == http.MethodDelete:
				all[pattern] = &huma.Schema{Properties: map[string]*huma.Schema{}}
				for _, p := range op.Parameters {
					all[pattern].Properties[p.Name] = p.Schema
				}
			case op.RequestBody != nil && len(op.RequestBody.Content) == 1 && op.RequestBody.Content["application/json"] != nil:
				all[pattern] = resolve(doc, op.RequestBody.Content["application/json"].Schema)
			}
		}
	}
	return all
}

func resolve(doc *huma.OpenAPI, s *huma.Schema) *huma.Schema {
	if s.Ref != "" {
		return doc.Components.Schemas.SchemaFromRef(s.Ref)
	}
	return s
}

// acceptBody lets a route take JSON under the content types that libraries choose by themselves, and forms. It changes
// only the header and the body of r.
func (a *API) acceptBody(r *http.Request, pattern string) {
	schema := a.bodies[pattern]
	if schema == nil || r.Body == nil || r.Body == http.NoBody {
		return
	}
	media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if !slices.Contains(mislabelled, media) {
		return
	}
	r.Header = r.Header.Clone()
	r.Header.Set("Content-Type", "application/json")
	if media == formType {
		r.Body = &formBody{ReadCloser: r.Body, convert: func(form []byte) ([]byte, error) { return a.formJSON(schema, form) }}
	}
}

// formBody is a body that is converted as a whole.
type formBody struct {
	io.ReadCloser
	convert func([]byte) ([]byte, error)
	content io.Reader
}

// Read returns bytes of the converted body.
func (f *formBody) Read(p []byte) (int, error) {
	if f.content == nil {
		sent, err := io.ReadAll(io.LimitReader(f.ReadCloser, maxSmallBody))
		if err != nil {
			return 0, err
		}
		if len(sent) < maxSmallBody { // else it is too large in any form
			if sent, err = f.convert(sent); err != nil {
				return 0, err
			}
		}
		f.content = bytes.NewReader(sent)
	}
	return f.content.Read(p)
}

// formJSON converts a form into a JSON object whose values have the types of the schema. Validation follows later.
func (a *API) formJSON(schema *huma.Schema, form []byte) ([]byte, error) {
	if text := bytes.TrimSpace(form); len(text) == 0 || text[0] == '{' || text[0] == '[' || !bytes.ContainsRune(text, '=') {
		return form, nil // JSON from a client that calls every body a form, such as curl -d
	}
	fields, err := url.ParseQuery(string(form))
	if err != nil || !allUTF8(fields) {
		return nil, problem.New(problem.BadPayload, "The form is not well formed.")
	}
	out := []byte{'{'}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		key := strings.TrimSuffix(name, "[]") // jQuery and PHP mark lists
		values := fields[name]
		field := schema.Properties[key]
		if field == nil {
			field = &huma.Schema{Type: huma.TypeString}
		}
		field = resolve(a.doc, field)
		if field.Type == huma.TypeArray {
			out = append(append(problem.AppendString(appendComma(out), key), ':'), '[')
			for _, v := range values {
				out = appendFormValue(appendComma(out), resolve(a.doc, field.Items), v)
			}
			out = append(out, ']')
			continue
		}
		for _, v := range values { // the parser refuses repeated keys
			out = appendFormValue(append(problem.AppendString(appendComma(out), key), ':'), field, v)
		}
	}
	return append(out, '}'), nil
}

func appendComma(b []byte) []byte {
	if c := b[len(b)-1]; c == '{' || c == '[' {
		return b
	}
	return append(b, ',')
}

// appendFormValue appends a value as a string, unless its field has another type and the value is valid for one.
func appendFormValue(b []byte, field *huma.Schema, v string) []byte {
	if field.Type != huma.TypeString && json.Valid([]byte(v)) {
		return append(b, v...)
	}
	return problem.AppendString(b, v)
}
