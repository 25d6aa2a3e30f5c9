package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// document is the part of OpenAPI 3.1 that the tests check.
type document struct {
	OpenAPI string
	Info    struct{ Title, Version string }
	Servers []struct{ URL string }
	Paths   map[string]map[string]struct {
		OperationID string
		Summary     string
		Security    []map[string][]string
		Parameters  []struct {
			Name, In string
			Required bool
			Schema   map[string]any
		}
		RequestBody *struct {
			Content map[string]struct{ Schema map[string]any }
		}
		Responses map[string]struct {
			Description string
			Content     map[string]struct{ Schema map[string]any }
		}
	}
	Components struct {
		Schemas         map[string]map[string]any
		SecuritySchemes map[string]struct{ Type, Scheme string }
	}
}

func documentOf(t *testing.T, r *rig) (document, []byte) {
	t.Helper()
	w := r.do("", "GET "+OpenAPIPath, "")
	if w.Code != 200 || w.Header().Get("Content-Type") != "application/json" {
		t.Fatalf("%d %v", w.Code, w.Header())
	}
	var d document
	if err := json.Unmarshal(w.Body.Bytes(), &d); err != nil {
		t.Fatal(err)
	}
	return d, w.Body.Bytes()
}

// The document describes exactly the routes that are served, which are those of the table and four without a login.
func TestOpenAPIRoutes(t *testing.T) {
	r := newRig(t).rooms()
	d, _ := documentOf(t, r)
	if d.OpenAPI != "3.1.0" || d.Info.Title == "" || d.Info.Version != "v1" || len(d.Servers) != 1 || d.Servers[0].URL != Base {
		t.Errorf("%+v %+v %+v", d.OpenAPI, d.Info, d.Servers)
	}
	var routes []string
	for path, ops := range d.Paths {
		for method := range ops {
			routes = append(routes, strings.ToUpper(method)+" "+path)
		}
	}
	want := []string{"GET /health", "POST /auth/guest", "POST /auth/login", "POST /auth/renew"}
	for _, c := range r.cfg.Table.Rows() {
		if c.Path != "" {
			want = append(want, c.Method+" "+c.Path)
		}
	}
	sort.Strings(want)
	sort.Strings(routes)
	if diff := cmp.Diff(want, routes); diff != "" {
		t.Error(diff)
	}
	for path, ops := range d.Paths {
		at := strings.ReplaceAll(path, "{room}", "none")
		// Every described route is served: the answer is neither an unknown path nor a wrong method.
		for method := range ops {
			w := r.do("alice", strings.ToUpper(method)+" "+at, "")
			if w.Code == http.StatusMethodNotAllowed || strings.Contains(w.Body.String(), OpenAPIPath) {
				t.Errorf("%s %s: %d %s", method, path, w.Code, w.Body)
			}
		}
		// A described path serves no other methods.
		var served []string
		for _, method := range []string{"delete", "get", "patch", "post", "put"} {
			if w := r.do("alice", strings.ToUpper(method)+" "+at, ""); w.Code != http.StatusMethodNotAllowed {
				served = append(served, method)
			}
		}
		var described []string
		for method := range ops {
			described = append(described, method)
		}
		if sort.Strings(described); !slices.Equal(served, described) {
			t.Errorf("%s: served %v, described %v", path, served, described)
		}
	}
}

var inPath = regexp.MustCompile(`\{([^}]+)\}`)

func TestOpenAPIOperations(t *testing.T) {
	d, raw := documentOf(t, newRig(t))
	ids := map[string]string{}
	for path, ops := range d.Paths {
		for method, op := range ops {
			name := method + " " + path
			if op.OperationID == "" || op.Summary == "" || ids[op.OperationID] != "" {
				t.Errorf("%s: id %q, summary %q, the same id as %s", name, op.OperationID, op.Summary, ids[op.OperationID])
			}
			ids[op.OperationID] = name
			var declared, needed []string
			for _, p := range op.Parameters {
				if !slices.Contains([]string{"path", "query", "header"}, p.In) || p.Schema["type"] == nil || p.In == "path" && !p.Required {
					t.Errorf("%s: parameter %+v", name, p)
				}
				if p.In == "path" {
					declared = append(declared, p.Name)
				}
			}
			for _, m := range inPath.FindAllStringSubmatch(path, -1) {
				needed = append(needed, m[1])
			}
			if diff := cmp.Diff(needed, declared); diff != "" {
				t.Errorf("%s: parameters in the path: %s", name, diff)
			}
			good := 0
			for status, resp := range op.Responses {
				switch {
				case resp.Description == "" || len(status) != 3:
					t.Errorf("%s: response %q %+v", name, status, resp)
				case status == "304":
					if len(resp.Content) != 0 {
						t.Errorf("%s: 304 has a body: %+v", name, resp.Content)
					}
				case status[0] == '2':
					good++
					if resp.Content["application/json"].Schema == nil && resp.Content[linesType].Schema == nil && resp.Content[bytesType].Schema == nil {
						t.Errorf("%s: %s has no schema", name, status)
					}
				case len(resp.Content) != 1 && op.OperationID != "publish.bulk" || resp.Content["application/problem+json"].Schema["$ref"] != "#/components/schemas/Problem":
					t.Errorf("%s: %s is no problem: %+v", name, status, resp.Content)
				}
			}
			want := 1
			if op.OperationID == "publish.bulk" { // 202 if some of them are refused
				want = 2
			}
			if op.Responses["200"].Content[bytesType].Schema != nil { // 206 for a range
				want = 2
			}
			if good != want || op.Responses["422"].Description != "" {
				t.Errorf("%s: responses %v", name, op.Responses)
			}
			for _, s := range op.Security {
				for scheme := range s {
					if d.Components.SecuritySchemes[scheme].Type != "http" {
						t.Errorf("%s: there is no scheme %s", name, scheme)
					}
				}
			}
			open := path == healthPath || path == "/auth/login" || path == "/auth/renew" || path == "/auth/guest"
			if open != (len(op.Security) == 0) {
				t.Errorf("%s: security %v", name, op.Security)
			}
			named := path == "/me/contacts/{user}" || path == "/me/blocks/{user}" // the path has all params
			if (op.RequestBody != nil) != (method == "patch" || method == "post" || method == "put" && !named) {
				t.Errorf("%s: body %v", name, op.RequestBody)
			}
		}
	}
	refs(t, d, raw)
}

// refs checks that every $ref has a target and that every schema is used.
func refs(t *testing.T, d document, raw []byte) {
	t.Helper()
	used := map[string]bool{}
	for _, m := range regexp.MustCompile(`"\$ref":"([^"]*)"`).FindAllSubmatch(raw, -1) {
		name, ok := strings.CutPrefix(string(m[1]), "#/components/schemas/")
		if !ok || d.Components.Schemas[name] == nil {
			t.Errorf("%s leads nowhere", m[1])
		}
		used[name] = true
	}
	for name, s := range d.Components.Schemas {
		if !used[name] {
			t.Errorf("schema %s is not used", name)
		}
		props, _ := s["properties"].(map[string]any)
		required, _ := s["required"].([]any)
		for _, r := range required {
			if props[fmt.Sprint(r)] == nil {
				t.Errorf("schema %s needs %v, which it does not have", name, r)
			}
		}
	}
}

// Each field has a description, and each example is valid. Requests like the examples are accepted.
func TestFieldsAreDescribed(t *testing.T) {
	r := newRig(t, func(_ *calls.Config, c *Config) { c.Members = &members{} })
	used := map[string]bool{}
	for name, s := range r.doc.Components.Schemas.Map() {
		for key, p := range s.Properties {
			used[key], used[name+"."+key] = true, true
			if p.Description == "" {
				t.Errorf("%s.%s has no description: add a doc tag, or a row to fieldDocs", name, key)
			}
		}
	}
	for name := range fieldDocs {
		if !used[name] {
			t.Errorf("fieldDocs describes %s, which does not exist", name)
		}
	}
	for path, item := range r.doc.Paths {
		for _, op := range operations(item) {
			name := op.Method + " " + path
			body := ""
			if op.RequestBody != nil && op.RequestBody.Content["application/json"] != nil {
				m := op.RequestBody.Content["application/json"]
				r.matchesJSON(name+": request", m.Schema, m.Example)
				raw, _ := m.Example.(json.RawMessage)
				body = string(raw)
			}
			for status, answer := range op.Responses {
				if m := answer.Content["application/json"]; m != nil && status[0] == '2' {
					r.matchesJSON(name+": "+status, m.Schema, m.Example)
				}
			}
			if slices.Contains([]string{"room.import", "room.export", "user.export"}, op.OperationID) { // files, not JSON
				continue
			}
			w := r.do("ann", exampleRequest(op), body)
			if w.Code == 415 || strings.Contains(w.Body.String(), string(problem.BadPayload)) {
				t.Errorf("%s %s: %d %s", exampleRequest(op), body, w.Code, w.Body)
			}
		}
	}
}

func TestNoticeHasEachTypeOfTheInbox(t *testing.T) {
	described := newRig(t).doc.Components.Schemas.Map()["Notice"].Properties["type"].Enum
	for _, name := range []string{
		storage.InboxInvited, storage.InboxInvitation, storage.InboxRemoved, storage.InboxRole,
		storage.InboxMentioned, storage.InboxContact,
	} {
		if !slices.Contains(described, any(name)) {
			t.Errorf("the types %v lack %s", described, name)
		}
	}
}

func (r *rig) matchesJSON(name string, s *huma.Schema, example any) {
	r.t.Helper()
	text, err := json.Marshal(example)
	if err != nil {
		r.t.Errorf("%s: %v", name, err)
	}
	var value any
	if err := json.Unmarshal(text, &value); err != nil || value == nil {
		r.t.Errorf("%s has no example: %s", name, text)
		return
	}
	r.matches(name+": the example", s, value)
}
