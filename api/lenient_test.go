package api

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/protocol/problem"
)

// wide returns text as PowerShell saves it: UTF-16 with a byte order mark.
func wide(s string) string {
	out := "\xff\xfe"
	for _, c := range []byte(s) {
		out += string([]byte{c, 0})
	}
	return out
}

// The requests are those that clients make when the caller sets no header, and those of programs that save files with a
// byte order mark.
func TestRequestsOfLibraries(t *testing.T) {
	const (
		form  = "Content-Type: application/x-www-form-urlencoded; charset=UTF-8"
		plain = "Content-Type: text/plain;charset=UTF-8"
	)
	r := newRig(t).rooms()
	for _, c := range []struct {
		name, line, body, header string
		status                   int
		says                     string
	}{
		{"jQuery: a form", "POST /auth/login", "user=alice&password=s%65cret", form, 200, `"token":"alice"`},
		{"curl -d with JSON", "POST /rooms", `{"room":"a1","name":"1 = 1"}`, form, 201, `"name":"1 = 1"`},
		{"curl -d with a form", "POST /rooms", `room=a2&name=a+%26%20b&kind=public`, form, 201, `"name":"a & b"`},
		{"a number in a form", "POST /rooms/pub/slow", `seconds=5`, form, 200, `"changed":true`},
		{"no number in a form", "POST /rooms/pub/slow", `seconds=x`, form, 400, "seconds"},
		{"a field twice", "POST /rooms", `room=a3&room=a4`, form, 400, "twice"},
		{"an unknown field", "POST /rooms", `room=a3&x=1`, form, 400, "x"},
		{"fetch with a string", "POST /rooms", `{"room":"b1"}`, plain, 201, `"b1"`},
		{"requests with bytes", "POST /rooms", `{"room":"b2"}`, "Content-Type: application/octet-stream", 201, `"b2"`},
		{"Dart and C#: null for what is not set", "POST /rooms", `{"room":"c1","name":null,"kind":null,"guest":null}`, asJSON, 201, `"c1"`},
		{"null for what is needed", "POST /rooms", `{"room":null}`, asJSON, 400, "room"},
		{"null as body", "POST /rooms/pub/join", `null`, asJSON, 200, `"pub"`},
		{"Notepad", "POST /rooms", "\xef\xbb\xbf{\"room\":\"d1\"}\r\n", asJSON, 201, `"d1"`},
		{"PowerShell", "POST /rooms", wide("{\"room\":\"d2\"}\r\n"), asJSON, 201, `"d2"`},
		{"UTF-16 without a mark", "POST /rooms", wide(`{"room":"d3"}`)[2:], asJSON, 400, "byte order mark"},
		{"a message from Notepad", "POST /rooms/pub/messages", "\xef\xbb\xbf{\"data\":{\"text\":\"hi\"}}\r\n", asJSON, 201, `"seq":2`},
		{"the same without a type", "POST /rooms/pub/messages", "\xef\xbb\xbf{\"data\":{\"text\":\"hi\"}}\r\n", form, 201, `"seq":3`},
		{"a publish from Notepad", "POST /publish", "\xef\xbb\xbf{\"topic\":\"chat/rooms/pub/send\",\"payload\":\"hi\"}", asJSON, 200, `"pub:4"`},
		{"a slash at the end", "POST /rooms/pub/join/", "", "", 200, `"pub"`},
		{"a missing id", "GET /rooms/", "", "", 404, "missing id"},
		{"an old proxy", "POST /rooms/pub", `{"name":"P"}`, "X-HTTP-Method-Override: patch", 200, `"name":"P"`},
		{"an unknown method", "POST /rooms/pub", "", "X-HTTP-Method-Override: GET", 400, "PUT, PATCH or DELETE"},
		{"axios: DELETE with data", "DELETE /users/bob", `{"mode":"x","id":5}`, asJSON, 400, "anonymise or erase"},
		{"jQuery: DELETE with data", "DELETE /users/bob", `mode=x`, form, 400, "anonymise or erase"},
		{"DELETE with an empty object", "DELETE /rooms/a1", `{}`, asJSON, 200, `"a1"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			var headers []string
			if c.header != "" {
				headers = []string{c.header}
			}
			token := "alice"
			if strings.HasPrefix(c.line, "DELETE /users") {
				token = "admin"
			}
			if w := r.do(token, c.line, c.body, headers...); w.Code != c.status || !strings.Contains(w.Body.String(), c.says) {
				t.Errorf("%d %s, want %d with %s", w.Code, w.Body, c.status, c.says)
			}
		})
	}
	if w := r.do("alice", "GET /rooms/pub/messages?limit=2", ""); strings.Count(w.Body.String(), `"data":{"text":"hi"}`) != 2 {
		t.Error(w.Body)
	}
}

func TestCompressedBodies(t *testing.T) {
	r := newRig(t).rooms()
	pack := func(text string, to func(io.Writer) io.WriteCloser) string {
		var b bytes.Buffer
		w := to(&b)
		if _, err := w.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	zip := func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) }
	raw := func(w io.Writer) io.WriteCloser {
		f, err := flate.NewWriter(w, flate.BestSpeed)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	const hello = `{"data":{"text":"hello"}}`
	for _, c := range []struct {
		encoding, body string
		status         int
		says           string
	}{
		{"gzip", pack(hello, zip), 201, `"seq":1`},
		{"X-GZIP", pack(hello, zip), 201, `"seq":2`},
		{"deflate", pack(hello, func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) }), 201, `"seq":3`},
		{"deflate", pack(hello, raw), 201, `"seq":4`}, // aiohttp
		{"gzip", hello, 400, "not valid gzip"},
		{"deflate", "\xff\xff\xff\xff", 400, "not valid deflate"},
		{"gzip", pack(hello, zip)[:20], 400, "incomplete"},
		{"br", hello, 415, "gzip, deflate"},
		{"gzip", pack(strings.Repeat(" ", 50<<20), zip), 413, "too large"}, // 50 KB
	} {
		w := r.do("bob", "POST /rooms/pub/messages", c.body, asJSON, "Content-Encoding: "+c.encoding)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.says) {
			t.Errorf("%s %.40q: %d %s, want %d with %s", c.encoding, c.body, w.Code, w.Body, c.status, c.says)
		}
		if accepts := w.Header().Get("Accept-Encoding"); (accepts == encodings) != (w.Code == 415) {
			t.Errorf("%s: %d with Accept-Encoding %q", c.encoding, w.Code, accepts)
		}
	}
}

func TestFormJSON(t *testing.T) {
	a := newRig(t).API
	schema := &huma.Schema{Properties: map[string]*huma.Schema{
		"n": {Type: huma.TypeInteger}, "ok": {Type: huma.TypeBoolean}, "s": {Type: huma.TypeString}, "any": {},
		"list": {Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeString}},
	}}
	for form, want := range map[string]string{
		"n=5&ok=true&s=5":                     `{"n":5,"ok":true,"s":"5"}`,
		"n=five&any=%7B%22a%22:1%7D":          `{"any":{"a":1},"n":"five"}`,
		"list[]=a&list[]=1":                   `{"list":["a","1"]}`,
		"list=a":                              `{"list":["a"]}`,
		"s=a&s=b":                             `{"s":"a","s":"b"}`,
		"s=%22%0A":                            `{"s":"\"\n"}`,
		` {"s":"a=b"}`:                        ` {"s":"a=b"}`,
		"s=" + strings.Repeat("x", 100) + "&": `{"s":"` + strings.Repeat("x", 100) + `"}`,
	} {
		if got, err := a.formJSON(schema, []byte(form)); err != nil || string(got) != want {
			t.Errorf("%s: %s, %v; want %s", form, got, err, want)
		}
	}
	for _, form := range []string{"s=%zz", "s=%ff"} {
		if got, err := a.formJSON(schema, []byte(form)); err == nil {
			t.Errorf("%s: %s", form, got)
		}
	}
}

// A browser asks before it sends headers that a library adds.
func TestPreflight(t *testing.T) {
	r := newRig(t).rooms()
	ask := []string{"Access-Control-Request-Method: POST", "Access-Control-Request-Headers: authorization,x-requested-with"}
	w := r.do("", "OPTIONS /rooms", "", append(ask, "Origin: https://chat.example")...)
	if got := w.Header().Get("Access-Control-Allow-Headers"); w.Code != 204 || !strings.HasSuffix(got, ", authorization,x-requested-with") {
		t.Errorf("%d %q", w.Code, got)
	}
	w = r.do("", "OPTIONS /rooms", "", append(ask, "Origin: https://evil.example")...)
	r.refused(w, 403, problem.Forbidden, `"https://evil.example" may not call this API: add it to listeners.web.origins`)
}

// An answer to HEAD ends at once, also for streams.
func TestHeadOfStreams(t *testing.T) {
	r := newRig(t).rooms()
	for line, want := range map[string]string{"HEAD /rooms/pub/events": "text/event-stream", "HEAD /rooms/pub/export": linesType} {
		w := httptest.NewRecorder()
		r.ServeHTTP(w, request("alice", line, ""))
		if w.Code != http.StatusOK || w.Header().Get("Content-Type") != want || w.Body.Len() != 0 {
			t.Errorf("%s: %d %v %q", line, w.Code, w.Header(), w.Body)
		}
	}
}

// Clients keep pages of the history and ask whether they have changed. Nobody gets the page of another user.
func TestETag(t *testing.T) {
	r := newRig(t).rooms()
	const page = "GET /rooms/priv/messages"
	r.do("alice", "POST /rooms/priv/messages", "one")
	w := r.do("alice", page, "")
	tag := w.Header().Get("ETag")
	if h := w.Header(); w.Code != 200 || len(tag) != 34 || h.Get("Cache-Control") != "private, no-store" ||
		!strings.Contains(h.Get("Vary"), "Authorization") {
		t.Fatalf("%d %v", w.Code, h)
	}
	for _, known := range []string{tag, "W/" + tag, `"other", ` + tag} {
		if w := r.do("alice", page, "", "If-None-Match: "+known); w.Code != 304 || w.Header().Get("ETag") != tag {
			t.Errorf("%s: %d %v", known, w.Code, w.Header())
		}
	}
	w = r.do("carol", page, "", "If-None-Match: "+tag)
	r.refused(w, 403, problem.NotMember, "")
	if h := w.Header(); h.Get("ETag") != "" || h.Get("Cache-Control") != "private, no-store" {
		t.Errorf("a refusal can be stored: %v", h)
	}
	r.do("alice", "POST /rooms/priv/messages", "two")
	if w := r.do("alice", page, "", "If-None-Match: "+tag); w.Code != 200 || !strings.Contains(w.Body.String(), "two") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	for _, line := range []string{"GET /health", "HEAD /rooms/priv/export", "GET /rooms/priv/events?wait=0", "POST /sync"} {
		w := httptest.NewRecorder()
		r.ServeHTTP(w, request("alice", line, ""))
		if h := w.Header(); h.Get("ETag") != "" || h.Get("Cache-Control") != "private, no-store" {
			t.Errorf("%s: %v", line, h)
		}
	}
}
