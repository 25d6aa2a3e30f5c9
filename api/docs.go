package api

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
)

//go:embed docs.css
var docsStyle string

//go:embed docs.tmpl
var docsTemplate string

// docsPolicy allows the page only its own style sheet.
var docsPolicy = func() string {
	sum := sha256.Sum256([]byte(docsStyle))
	return "default-src 'none'; frame-ancestors 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}()

// docsPage is what the template shows.
type docsPage struct {
	Style             template.CSS
	Title, About      string
	Version, Base     string
	OpenAPI, AsyncAPI string
	Topics            []docsTopic
	Objects           []docsObject
	Codes             []docsCode
}

type docsTopic struct {
	Name  string
	Calls []docsCall
}

// docsCall is an operation.
type docsCall struct {
	Method, Path, ID, Summary, Description string
	Open                                   bool   // needs no authentication
	Scope                                  string // of service keys
	RPC                                    bool   // MQTT has the same call
	Request                                []docsField
	List                                   bool     // the body is a list of objects with these fields
	Media                                  []string // content types of the body beside JSON
	Example                                string
	Status, AnswerMedia                    string
	Answer                                 []docsField
	AnswerExample                          string
	AnswerList                             bool
	Errors                                 []docsError
}

type docsError struct{ Status, Means string }

// docsField is a parameter, or a field of an object.
type docsField struct {
	Name, In, Meaning string
	Type              docsType
	Required          bool // in a request
	Optional          bool // in an answer
	Values            []any
}

// docsType names a type, or links to the objects that it can be.
type docsType struct {
	Text  string
	Links []string
	List  bool
}

// docsObject is a schema to which fields refer.
type docsObject struct {
	Name, About, Example string
	Fields               []docsField
}

// docsCode is a row in the table of error codes.
type docsCode struct {
	Code   problem.Code
	Status int
	Title  string
}

// describe turns the OpenAPI document into a page for people. The page has no scripts and loads nothing.
func describe(doc *huma.OpenAPI, table *rpc.Table) ([]byte, error) {
	schemas, _ := doc.Components.Schemas.(*documented)
	page := docsPage{
		Style: template.CSS(docsStyle), Title: doc.Info.Title, About: doc.Info.Description, Version: doc.Info.Version, //nolint:gosec // our own file
		Base: Base, OpenAPI: OpenAPIPath, AsyncAPI: AsyncAPIPath, Topics: topics(doc, schemas, table), Objects: objects(schemas),
	}
	for _, c := range append(problem.Codes(), problem.Internal) {
		page.Codes = append(page.Codes, docsCode{c, c.Status(), c.Title()})
	}
	t, err := template.New("docs").Parse(docsTemplate)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = t.Execute(&b, page)
	return b.Bytes(), err
}

// operations returns the operations of a path.
func operations(item *huma.PathItem) []*huma.Operation {
	all := []*huma.Operation{item.Get, item.Put, item.Post, item.Patch, item.Delete}
	return slices.DeleteFunc(all, func(op *huma.Operation) bool { return op == nil })
}

// topics groups the calls as the table does. Topics that are not in it follow.
func topics(doc *huma.OpenAPI, schemas *documented, table *rpc.Table) []docsTopic {
	byName := map[string][]docsCall{}
	for _, item := range doc.Paths {
		for _, op := range operations(item) {
			byName[op.Tags[0]] = append(byName[op.Tags[0]], callOf(op, schemas, table))
		}
	}
	var names []string
	for _, c := range table.Rows() {
		names = append(names, c.Topic)
	}
	for name := range byName {
		names = append(names, name)
	}
	slices.Sort(names[len(table.Rows()):])
	var out []docsTopic
	for _, name := range names {
		if all := byName[name]; all != nil {
			slices.SortFunc(all, func(a, b docsCall) int { return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Method, b.Method)) })
			out = append(out, docsTopic{strings.ToUpper(name[:1]) + name[1:], all})
			delete(byName, name)
		}
	}
	return out
}

func callOf(op *huma.Operation, schemas *documented, table *rpc.Table) docsCall {
	c := docsCall{
		Method: op.Method, Path: op.Path, ID: op.OperationID, Summary: op.Summary, Description: op.Description,
		Open: len(op.Security) == 0, Example: exampleRequest(op),
	}
	if row := table.Find(op.OperationID); row != nil {
		c.Scope, c.RPC = row.Scope.String(), row.Params != nil && !row.Has(rpc.NoRPC)
	}
	for _, p := range op.Parameters {
		c.Request = append(c.Request, docsField{Name: p.Name, In: p.In, Meaning: p.Description, Type: typeOf(p.Schema), Required: p.Required, Values: p.Schema.Enum})
	}
	if op.RequestBody != nil {
		for media, m := range op.RequestBody.Content {
			if media != "application/json" {
				c.Media = append(c.Media, media)
				continue
			}
			c.List = m.Schema.Type == huma.TypeArray
			for _, f := range schemas.fields(m.Schema) {
				f.In, f.Required, f.Optional = "body", !f.Optional, false
				c.Request = append(c.Request, f)
			}
			c.Example += "\n\n" + indented(m.Example)
		}
		slices.Sort(c.Media)
	}
	for status, r := range op.Responses {
		switch {
		case status[0] >= '4':
			c.Errors = append(c.Errors, docsError{status, r.Description})
		case c.Status == "" || status < c.Status:
			c.Status, c.Answer, c.AnswerExample, c.AnswerMedia = status, nil, "", ""
			for media, m := range r.Content {
				if media == "application/json" {
					c.Answer, c.AnswerExample, c.AnswerList = schemas.fields(m.Schema), indented(m.Example), m.Schema.Type == huma.TypeArray
				} else {
					c.AnswerMedia = media
				}
			}
		}
	}
	slices.SortFunc(c.Errors, func(a, b docsError) int { return cmp.Compare(a.Status, b.Status) })
	return c
}

// fields returns the fields of an object, or of the objects in a list.
func (d *documented) fields(s *huma.Schema) []docsField {
	for s != nil && (s.Ref != "" || s.Type == huma.TypeArray) {
		if s.Type == huma.TypeArray {
			s = s.Items
		} else {
			s = d.SchemaFromRef(s.Ref)
		}
	}
	if s == nil {
		return nil
	}
	var out []docsField
	for _, name := range fieldNames(s) {
		p := s.Properties[name]
		out = append(out, docsField{Name: name, Meaning: p.Description, Type: typeOf(p), Optional: !slices.Contains(s.Required, name), Values: p.Enum})
	}
	return out
}

// typeOf names the type of a schema.
func typeOf(s *huma.Schema) docsType {
	switch {
	case s.Ref != "":
		return docsType{Links: []string{strings.TrimPrefix(s.Ref, schemaPrefix)}}
	case len(s.OneOf) > 0:
		var t docsType
		for _, one := range s.OneOf {
			t.Links = append(t.Links, typeOf(one).Links...)
		}
		return t
	case s.Type == huma.TypeArray:
		t := typeOf(s.Items)
		t.List = true
		return t
	}
	return docsType{Text: cmp.Or(s.Type, "any JSON")}
}

// objects returns the schemas to which fields refer, by name.
func objects(d *documented) []docsObject {
	linked := map[string]bool{}
	for _, s := range d.schemas {
		for _, f := range d.fields(s) {
			for _, name := range f.Type.Links {
				linked[name] = true
			}
		}
	}
	var out []docsObject
	for name := range linked {
		ref := &huma.Schema{Ref: schemaPrefix + name}
		out = append(out, docsObject{name, d.schemas[name].Description, indented(examples().Schemas[name]), d.fields(ref)})
	}
	slices.SortFunc(out, func(a, b docsObject) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// shortExample is the length up to which an example stays on one line.
const shortExample = 90

func indented(example any) string {
	text, _ := example.(json.RawMessage)
	if len(text) <= shortExample {
		return string(text)
	}
	var b bytes.Buffer
	if err := json.Indent(&b, text, "", "  "); err != nil {
		return fmt.Sprint(example)
	}
	return b.String()
}

func (a *API) serveDocs(w http.ResponseWriter, _ *http.Request) {
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", docsPolicy)
	a.writeDocument(w, a.page)
}

func (a *API) writeDocument(w http.ResponseWriter, document func() ([]byte, error)) {
	b, err := document()
	if err != nil {
		a.log.Error("make a description of the API", "err", err)
		writeProblem(w, problem.New(problem.Internal, ""))
		return
	}
	_, _ = w.Write(b) // ignore an error: the client is gone
}
