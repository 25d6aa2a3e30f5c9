package api

import (
	"html"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/problem"
)

// The page has all calls with their fields and examples, and all error codes. The browser loads nothing else for it.
func TestDocsPage(t *testing.T) {
	r := newRig(t, func(_ *calls.Config, c *Config) { c.Members = &members{} })
	w := r.do("", "GET "+DocsPath, "")
	h, page := w.Header(), w.Body.String()
	if w.Code != 200 || h.Get("Content-Type") != "text/html; charset=utf-8" || h.Get("X-Content-Type-Options") != "nosniff" ||
		!strings.HasPrefix(h.Get("Content-Security-Policy"), "default-src 'none'; frame-ancestors 'none'; style-src 'sha256-") {
		t.Fatalf("%d %v", w.Code, h)
	}
	if !strings.Contains(page, "<style>"+docsStyle+"</style>") {
		t.Error("the style is not the one the policy allows")
	}
	schemas, _ := r.doc.Components.Schemas.(*documented)
	for path, item := range r.doc.Paths {
		for _, op := range operations(item) {
			if !strings.Contains(page, `<a href="#`+op.OperationID+`">`) {
				t.Errorf("%s is not in the table of contents", op.OperationID)
			}
			_, part, _ := strings.Cut(page, `<section class="call" id="`+op.OperationID+`">`)
			part, _, _ = strings.Cut(part, "</section>")
			part = html.UnescapeString(part)
			want := []string{"</span> " + path + "</h3>", op.Summary, exampleRequest(op)}
			for status, answer := range op.Responses {
				if status != "202" && status != "304" {
					want = append(want, status)
				}
				if m := answer.Content["application/json"]; m != nil && status[0] == '2' {
					want = append(want, indented(m.Example))
					for _, f := range schemas.fields(m.Schema) {
						want = append(want, "<code>"+f.Name+"</code>", f.Meaning)
					}
				}
			}
			for _, p := range op.Parameters {
				want = append(want, "<code>"+p.Name+"</code>", p.Description)
			}
			for _, text := range want {
				if !strings.Contains(part, text) {
					t.Errorf("%s %s: the page does not have %s", op.Method, path, text)
				}
			}
		}
	}
	for _, c := range problem.Codes() {
		if !strings.Contains(page, "<code>"+string(c)+"</code>") {
			t.Errorf("%s is missing", c)
		}
	}
	for _, link := range strings.Split(page, `href="#`)[1:] {
		id, _, _ := strings.Cut(link, `"`)
		if id != "close" && !strings.Contains(page, ` id="`+id+`"`) { // #close only ends the target
			t.Errorf("a link leads to %s, which does not exist", id)
		}
	}
	for _, bad := range []string{"<script", "src=", " style="} {
		if strings.Contains(page, bad) {
			t.Errorf("the page has %s", bad)
		}
	}
}
