package ops

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// node has configurable answers for the operator's listener.
type node struct {
	live, ready []Check
	cluster     api.ClusterStatus
}

func (n *node) Live(context.Context) []Check  { return n.live }
func (n *node) Ready(context.Context) []Check { return n.ready }
func (n *node) Cluster() api.ClusterStatus    { return n.cluster }

func (n *node) Leader() Check { return Check{Name: "leader"} }

func (n *node) Capacity() Check { return Check{Name: "capacity"} }

func (n *node) Series(context.Context, int64) api.ClusterSeries { return api.ClusterSeries{} }

type noDigest struct{}

func (noDigest) Digest(storage.RoomKey) (storage.Digest, error) {
	return storage.Digest{}, errors.New("disk on fire")
}

var bob = command.Actor{User: "bob"}

// newLog returns a store with the rooms pub and open.
func newLog(t *testing.T) *callstest.Log {
	t.Helper()
	log := callstest.NewLog(t, storage.Options{Dir: "data", FS: vfs.NewMem()})
	for _, room := range []string{"pub", "open"} {
		apply(t, log, &command.RoomCreate{Room: storage.RoomKey{NS: "chat", Room: room}, By: bob, Kind: command.Public})
	}
	return log
}

func apply(t *testing.T, log *callstest.Log, c command.Command) {
	t.Helper()
	if res := log.Apply(c); res.Outcome != command.Done {
		t.Fatalf("%T: %+v", c, res)
	}
}

func answerOf(w *httptest.ResponseRecorder) string { return strings.TrimSuffix(w.Body.String(), "\n") }

// refused checks the status, code and text of a refusal.
func refused(t *testing.T, w *httptest.ResponseRecorder, status int, code problem.Code, says string) {
	t.Helper()
	var p struct {
		Code   problem.Code
		Detail string
		Status int
	}
	if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil || w.Code != status || p.Status != status || p.Code != code || !strings.Contains(p.Detail, says) {
		t.Errorf("%d %s, want %d %s saying %q", w.Code, w.Body, status, code, says)
	}
	if h := w.Header(); h.Get("Content-Type") != problem.ContentType || (h.Get("WWW-Authenticate") != "") != (status == http.StatusUnauthorized) {
		t.Errorf("%d with %v", w.Code, h)
	}
}

func newOps(t *testing.T, log *callstest.Log, n *node, change func(*Config)) func(line string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	metrics := prometheus.NewRegistry()
	c := prometheus.NewCounter(prometheus.CounterOpts{Name: "madang_test_total", Help: "Tests."})
	metrics.MustRegister(c)
	c.Inc()
	cfg := Config{Node: n, Digester: log.Store, Metrics: metrics}
	if change != nil {
		change(&cfg)
	}
	h := New(cfg)
	return func(line string, headers ...string) *httptest.ResponseRecorder {
		method, path, _ := strings.Cut(line, " ")
		req := httptest.NewRequest(method, path, nil)
		for _, h := range headers {
			name, value, _ := strings.Cut(h, ": ")
			req.Header.Add(name, value)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, req)
		if w.Header().Get("X-Content-Type-Options") != "nosniff" || w.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %v", line, w.Header())
		}
		return w
	}
}

func TestHealth(t *testing.T) {
	bad := errors.New("no leader")
	for _, c := range []struct {
		path          string
		live, ready   []Check
		status        int
		body, retryIn string
	}{
		{"/livez", []Check{{Name: "log"}}, []Check{{"log", bad}}, 200, "ok\n", ""},
		{"/livez", nil, nil, 200, "ok\n", ""},
		{"/livez?verbose", []Check{{Name: "log"}, {Name: "disk"}}, nil, 200, "[+]log ok\n[+]disk ok\nok\n", ""},
		{"/livez", []Check{{"log", bad}}, nil, 503, "[-]log: no leader\n1 of 1 checks failed\n", "1"},
		{"/readyz", nil, []Check{{Name: "log"}, {Name: "lobby"}}, 200, "ok\n", ""},
		{"/readyz?verbose", nil, []Check{{Name: "log"}, {Name: "lobby"}}, 200, "[+]log ok\n[+]lobby ok\nok\n", ""},
		{"/readyz", nil, []Check{{Name: "log"}, {"lobby", bad}}, 503, "[-]lobby: no leader\n1 of 2 checks failed\n", "1"},
		{"/readyz?verbose", nil, []Check{{Name: "log"}, {"lobby", bad}}, 503, "[+]log ok\n[-]lobby: no leader\n1 of 2 checks failed\n", "1"},
	} {
		get := newOps(t, newLog(t), &node{live: c.live, ready: c.ready}, nil)
		w := get("GET " + c.path)
		if w.Code != c.status || w.Body.String() != c.body || w.Header().Get("Retry-After") != c.retryIn {
			t.Errorf("%s: %d %q, want %d %q", c.path, w.Code, w.Body, c.status, c.body)
		}
	}
}

func TestAnswers(t *testing.T) {
	log := newLog(t)
	apply(t, log, &command.Append{Room: storage.RoomKey{NS: "chat", Room: "pub"}, From: bob, Type: "text", Tail: []byte(`,"text":"one"`)})
	apply(t, log, &command.RoomCreate{Room: storage.RoomKey{NS: "ns", Room: "theirs"}, By: bob, Kind: command.Public})
	n := &node{cluster: api.ClusterStatus{Node: "n1", Leader: "", Role: "follower", Term: 3, Applied: 9, Level: 1}}
	get := newOps(t, log, n, nil)
	empty := fmt.Sprintf("%x", sha256.Sum256(nil))
	for line, want := range map[string]string{
		"GET /cluster":                   `{"node":"n1","leader":"","role":"follower","term":3,"applied":9,"level":1,"nodes":[],"users_online":0}`,
		"GET /digest?room=open":          `{"room":"open","first":1,"head":0,"sha256":"` + empty + `"}`,
		"GET /digest?ns=ns&room=theirs":  `{"room":"theirs","first":1,"head":0,"sha256":"` + empty + `"}`,
		"GET /digest?ns=chat&room=open":  `{"room":"open","first":1,"head":0,"sha256":"` + empty + `"}`,
		"HEAD /digest?ns=chat&room=open": `{"room":"open","first":1,"head":0,"sha256":"` + empty + `"}`,
	} {
		w := get(line)
		if w.Code != 200 || w.Header().Get("Content-Type") != "application/json" {
			t.Errorf("%s: %d %v", line, w.Code, w.Header())
		}
		if diff := cmp.Diff(want, answerOf(w)); diff != "" {
			t.Errorf("%s: %s", line, diff)
		}
	}
	n.cluster.Leader, n.cluster.Nodes = "n2", []api.ClusterNode{{Node: "n2", Address: "127.0.0.2:7946", Voter: true}}
	if got := answerOf(get("GET /cluster")); !strings.Contains(got, `"leader":"n2"`) ||
		!strings.HasSuffix(got, `"nodes":[{"node":"n2","address":"127.0.0.2:7946","voter":true,"up":false,"connections":0}],"users_online":0}`) {
		t.Error(got)
	}
	first := answerOf(get("GET /digest?room=pub"))
	apply(t, log, &command.Append{Room: storage.RoomKey{NS: "chat", Room: "pub"}, From: bob, Type: "text", Tail: []byte(`,"text":"two"`)})
	if second := answerOf(get("GET /digest?room=pub")); first == second || !strings.HasPrefix(second, `{"room":"pub","first":1,"head":2,"sha256":"`) {
		t.Errorf("%s, then %s", first, second)
	}
	if w := get("GET /metrics"); w.Code != 200 || !strings.Contains(w.Body.String(), "madang_test_total 1") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	for _, p := range []string{"/debug/pprof/", "/debug/pprof/goroutine?debug=1", "/debug/pprof/cmdline", "/debug/pprof/symbol"} {
		if w := get("GET " + p); w.Code != 200 || w.Body.Len() == 0 {
			t.Errorf("%s: %d %.100s", p, w.Code, w.Body)
		}
	}
}

func TestRefuses(t *testing.T) {
	var out strings.Builder
	log := newLog(t)
	get := newOps(t, log, &node{}, nil)
	for _, c := range []struct {
		line   string
		status int
		code   problem.Code
		says   string
	}{
		{"GET /", 404, problem.NotFound, "/livez"},
		{"GET /api/v1/rooms", 404, problem.NotFound, "/livez"},
		{"GET /livez/x", 404, problem.NotFound, "/livez"},
		{"POST /livez", 405, problem.Unsupported, "GET"},
		{"DELETE /digest?room=pub", 405, problem.Unsupported, "GET"},
		{"POST /debug/pprof/profile", 405, problem.Unsupported, "GET"},
		{"GET /cluster/series?since=x", 400, problem.BadPayload, "since must be"},
		{"GET /digest", 400, problem.BadPayload, "room is required"},
		{"GET /digest?room=a%20b", 400, problem.BadPayload, "is not a valid room"},
		{"GET /digest?room=dm~bob~ann", 400, problem.BadPayload, "dm~ann~bob"},
		{"GET /digest?room=pub&ns=a/b", 400, problem.BadPayload, "room is required"},
		{"GET /digest?room=none", 404, problem.NotFound, "none"},
		{"GET /digest?room=pub&ns=other", 404, problem.NotFound, "other"},
	} {
		w := get(c.line)
		refused(t, w, c.status, c.code, c.says)
		if (w.Header().Get("Allow") != "") != (c.status == 405) {
			t.Errorf("%s: Allow %q", c.line, w.Header().Get("Allow"))
		}
	}
	get = newOps(t, log, &node{}, func(c *Config) { c.Digester, c.Logger = noDigest{}, slog.New(slog.NewTextHandler(&out, nil)) })
	w := get("GET /digest?room=pub")
	refused(t, w, 500, calls.Internal, "")
	if strings.Contains(w.Body.String(), "fire") || !strings.Contains(out.String(), "fire") {
		t.Errorf("%s; logged %s", w.Body, out.String())
	}
}

func TestToken(t *testing.T) {
	log := newLog(t)
	get := newOps(t, log, &node{}, func(c *Config) { c.Access = func() *Access { return &Access{Tokens: []string{"another", "s3cret"}} } })
	for _, p := range []string{"/livez/x", "/cluster/series", "/metrics", "/cluster", "/digest?room=pub", "/debug/pprof/", "/nothing"} {
		for _, h := range []string{"", "s3cret", "Basic s3cret", "Bearer", "Bearer s3cre", "Bearer s3cret2", "Bearer S3CRET"} {
			refused(t, get("GET "+p, "Authorization: "+h), http.StatusUnauthorized, problem.Unauthenticated, "Bearer TOKEN")
		}
	}
	if w := get("GET /metrics", "Authorization: Bearer s3cret"); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := get("GET /metrics", "Authorization: bearer  s3cret"); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func TestHosts(t *testing.T) {
	log := newLog(t)
	h := New(Config{Node: &node{}, Digester: log.Store, AllowHost: func(host string) bool { return host == "localhost" }})
	for host, status := range map[string]int{"localhost": 200, "evil.example": 421} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://"+host+"/livez", nil))
		if w.Code != status {
			t.Errorf("%s: %d %s", host, w.Code, w.Body)
		}
	}
}

func TestVerifyWithoutTLS(t *testing.T) {
	for _, state := range []*tls.ConnectionState{nil, {}} {
		if verify(state, nil) == nil {
			t.Error("nothing was shown and it is enough")
		}
	}
}

func TestProbesWithoutALoginGetTheStatusAlone(t *testing.T) {
	get := newOps(t, newLog(t), &node{live: []Check{{Name: "log"}}, ready: []Check{{"disk", errors.New("/data is full")}}}, func(c *Config) { c.Access = func() *Access { return &Access{Tokens: []string{"another", "s3cret"}} } })
	for _, c := range []struct{ path, token, want string }{
		{"/livez?verbose", "", "200 ok\n"},
		{"/readyz?verbose", "", "503 not ok\n"},
		{"/readyz?leader", "wrong", "503 not ok\n"},
		{"/readyz?leader", "s3cret", "503 [-]disk: /data is full\n1 of 2 checks failed\n"},
	} {
		if w := get("GET "+c.path, "Authorization: Bearer "+c.token); fmt.Sprint(w.Code, " ", w.Body) != c.want {
			t.Errorf("%+v: %d %q", c, w.Code, w.Body)
		}
	}
}
