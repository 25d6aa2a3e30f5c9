package api

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// rig is the API with a real store and a log that applies commands at once. The bearer tokens are user names.
type rig struct {
	*API
	t      testing.TB
	log    *callstest.Log
	tokens *callstest.Tokens
}

// change changes the default configuration of a rig.
type change func(*calls.Config, *Config)

func newRig(t testing.TB, changes ...change) *rig {
	t.Helper()
	log := callstest.NewLog(t, storage.Options{Dir: "data", FS: vfs.NewMem()})
	tokens := &callstest.Tokens{}
	limits := limit.Limits{Message: 1000, AckWait: time.Minute}
	cc := calls.Config{Log: log, Store: log.Store, Auth: tokens, Limits: limits.Fixed}
	ready := make(chan struct{})
	close(ready)
	c := Config{
		Accounts: Accounts{Password: "any", Register: "open"},
		Ready:    readiness(ready), Version: "v1",
		AllowOrigin: func(origin, host string) bool { return origin == "http://"+host || origin == "https://chat.example" },
	}
	for _, f := range changes {
		f(&cc, &c)
	}
	c.Calls = calls.New(cc)
	issuer, ok := cc.Auth.(accounts.Tokens) // a change may have replaced the logins too
	if !ok {
		issuer = tokens
	}
	c.Logins = accounts.New(accounts.Config{Calls: c.Calls, Store: log.Store, Auth: issuer, Node: "n1"})
	c.Transfer = transfer.New(transfer.Config{Calls: c.Calls, Store: log.Store})
	c.Files = files.New(files.Config{ // without uploads; the tests of package files have whole nodes
		Calls: c.Calls, Store: log.Store, Signer: noLinks{}, Logger: slog.New(slog.DiscardHandler),
		Limits: limits.Fixed, Barrier: func(context.Context) error { return nil },
	})
	t.Cleanup(c.Files.Close)
	rows := slices.Concat(c.Logins.Rows(), c.Calls.Rows(), c.Transfer.Rows(), c.Files.Rows())
	table, err := calls.NewTable(c.Calls, rows...)
	if err != nil {
		t.Fatal(err)
	}
	c.Table = table
	c.Rules = &publish.Rules{Access: access.Access{Rooms: log.Store}, Posting: c.Calls}
	a, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return &rig{API: a, t: t, log: log, tokens: tokens}
}

// noLinks accepts no link.
type noLinks struct{}

func (noLinks) Links(auth.Identity) (func(string) string, time.Time, error) {
	return strings.ToUpper, time.Unix(1, 0), nil
}

func (noLinks) VerifyLink(string, string) (auth.Identity, error) {
	return auth.Identity{}, problem.New(problem.Unauthenticated, "")
}

type readiness chan struct{}

func (r readiness) Ready() <-chan struct{} { return r }

// rooms creates the rooms pub and priv of alice, with bob as a member of priv, and open, where guests may write.
func (r *rig) rooms() *rig {
	r.t.Helper()
	key := func(room string) storage.RoomKey { return storage.RoomKey{NS: "chat", Room: room} }
	for _, c := range []command.Command{
		&command.RoomCreate{
			Room: key("pub"), By: command.Actor{User: "alice"}, Kind: command.Public, Name: "Public", Guest: command.GuestRead,
		},
		&command.RoomCreate{Room: key("priv"), By: command.Actor{User: "alice"}, Kind: command.Private},
		&command.Join{Room: key("priv"), By: command.Actor{User: "bob", Admin: true}},
		&command.RoomCreate{Room: key("open"), By: command.Actor{User: "alice"}, Kind: command.Public, Guest: command.GuestWrite},
	} {
		if res := r.log.Apply(c); res.Outcome != command.Done {
			r.t.Fatalf("%T: %+v", c, res)
		}
	}
	return r
}

// request makes a request. "POST /rooms" is relative to Base; a path that begins with /api or two slashes is used
// unchanged. Headers have the form "Name: value".
func request(token, line, body string, headers ...string) *http.Request {
	method, path, _ := strings.Cut(line, " ")
	if !strings.HasPrefix(path, "/api") && !strings.HasPrefix(path, "//") {
		path = Base + path
	}
	var b io.Reader
	if body != "" {
		b = strings.NewReader(body)
	}
	req := httptest.NewRequest(method, path, b)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Add(name, value)
	}
	return req
}

func (r *rig) do(token, line, body string, headers ...string) *httptest.ResponseRecorder {
	return r.serve(request(token, line, body, headers...))
}

func (r *rig) serve(req *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	r.ServeHTTP(w, req)
	r.conforms(w, req)
	return w
}

// answerOf returns the body of an answer without the line break at the end.
func answerOf(w *httptest.ResponseRecorder) string { return strings.TrimSuffix(w.Body.String(), "\n") }

// problemOf checks that an answer is a problem in the RFC 9457 format, and returns its code and detail.
func problemOf(t testing.TB, w *httptest.ResponseRecorder) (code problem.Code, detail string) {
	t.Helper()
	var p struct {
		Type, Title, Code, Detail string
		Status                    int
		RetryAfter                int64 `json:"retry_after"`
	}
	if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil {
		t.Fatalf("%d %q: %v", w.Code, w.Body, err)
	}
	if ct := w.Header().Get("Content-Type"); ct != "application/problem+json" {
		t.Errorf("content type %q", ct)
	}
	if p.Status != w.Code || p.Type != "urn:madang:problem:"+p.Code || p.Title == "" {
		t.Errorf("%d with %s", w.Code, w.Body)
	}
	if auth := w.Header().Get("WWW-Authenticate"); (auth != "") != (w.Code == http.StatusUnauthorized) {
		t.Errorf("%d with WWW-Authenticate %q", w.Code, auth)
	}
	if after := w.Header().Get("Retry-After"); (after != "") != (p.RetryAfter > 0) {
		t.Errorf("Retry-After %q, retry_after %d", after, p.RetryAfter)
	}
	return problem.Code(p.Code), p.Detail
}

// refused checks the status, code and text of a refusal.
func (r *rig) refused(w *httptest.ResponseRecorder, status int, code problem.Code, says string) {
	r.t.Helper()
	if w.Code < 400 {
		r.t.Errorf("answered %d %s, want %s", w.Code, w.Body, code)
		return
	}
	got, detail := problemOf(r.t, w)
	if w.Code != status || got != code || !strings.Contains(detail, says) {
		r.t.Errorf("%d %s %q, want %d %s saying %q", w.Code, got, detail, status, code, says)
	}
}

// logged returns a logger that writes to b.
func logged(b *strings.Builder) *slog.Logger { return slog.New(slog.NewTextHandler(b, nil)) }
