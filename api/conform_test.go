package api

import (
	"encoding/json"
	"errors"
	"mime"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// operation returns the operation in the OpenAPI document for a request, or nil for an unknown route.
func (r *rig) operation(req *http.Request) *huma.Operation {
	if !cleanPath(req.URL.EscapedPath()) {
		return nil
	}
	_, pattern := r.mux.Handler(req)
	method, path, _ := strings.Cut(pattern, " ")
	item := r.doc.Paths[strings.TrimPrefix(path, Base)]
	if item == nil {
		return nil
	}
	for _, op := range operations(item) {
		if op.Method == method {
			return op
		}
	}
	return nil
}

// conforms checks an answer against the OpenAPI document, which must describe its status, content type and body. All
// answers in the tests of this package are checked.
func (r *rig) conforms(w *httptest.ResponseRecorder, req *http.Request) {
	r.t.Helper()
	op := r.operation(req)
	if op == nil {
		return
	}
	name := req.Method + " " + op.Path
	resp := op.Responses[strconv.Itoa(w.Code)]
	if resp == nil {
		r.t.Errorf("%s answers %d, which is not documented: %s", name, w.Code, w.Body)
		return
	}
	if w.Code == http.StatusNotModified {
		if w.Body.Len() != 0 || w.Header().Get("ETag") == "" {
			r.t.Errorf("%s: 304 with %q and ETag %q", name, w.Body, w.Header().Get("ETag"))
		}
		return
	}
	ct, _, err := mime.ParseMediaType(w.Header().Get("Content-Type"))
	if err != nil || resp.Content[ct] == nil {
		r.t.Errorf("%s: %d is %q, which is not documented", name, w.Code, w.Header().Get("Content-Type"))
		return
	}
	if resp.Content[ct].Schema.Format == "binary" {
		return
	}
	var body any
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil {
		r.t.Errorf("%s: %d: %v: %s", name, w.Code, err, w.Body)
		return
	}
	for log, schema := range map[string]string{"/inbox~": "Notice", "/broadcast~": "Broadcast"} { // as the field messages says
		if page, ok := body.(map[string]any); ok && strings.Contains(req.URL.Path, log) && page["messages"] != nil {
			r.matches(name, &huma.Schema{Type: huma.TypeArray, Items: &huma.Schema{Ref: schemaPrefix + schema}}, page["messages"])
			page["messages"] = []any{}
		}
	}
	r.matches(name+": "+strconv.Itoa(w.Code), resp.Content[ct].Schema, body)
}

// matches checks a JSON value against a schema of the OpenAPI document.
func (r *rig) matches(name string, s *huma.Schema, value any) {
	r.t.Helper()
	var faults huma.ValidateResult
	huma.Validate(r.doc.Components.Schemas, s, huma.NewPathBuffer([]byte{}, 0), huma.ModeReadFromServer, value, &faults)
	if err := errors.Join(faults.Errors...); err != nil {
		r.t.Errorf("%s is not as documented: %v: %.300v", name, err, value)
	}
}
