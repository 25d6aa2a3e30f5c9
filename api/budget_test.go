package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/problem"
)

// slowBody is a request body that does not end.
type slowBody struct {
	first   []byte
	waiting chan struct{} // closed when first has been read
	end     chan struct{}
}

func (s *slowBody) Read(p []byte) (int, error) {
	if len(s.first) > 0 {
		n := copy(p, s.first)
		s.first = s.first[n:]
		return n, nil
	}
	close(s.waiting)
	<-s.end
	return 0, io.ErrUnexpectedEOF
}

// The bodies of all requests share a memory limit. When it is exceeded, the slowest body is cut and other requests are
// served.
func TestSlowestBodyIsCut(t *testing.T) {
	r := newRig(t, func(c *calls.Config, _ *Config) { c.Limits().Message = 64 << 10 }).rooms()
	r.budgets.bodies.limit = 100 << 10
	slow := &slowBody{first: make([]byte, 60<<10), waiting: make(chan struct{}), end: make(chan struct{})}
	req := request("bob", "POST /rooms/pub/messages", "", asText)
	req.Body = io.NopCloser(slow)
	answer := make(chan *httptest.ResponseRecorder)
	go func() { answer <- r.serve(req) }()
	<-slow.waiting
	if w := r.do("alice", "POST /rooms/pub/messages", strings.Repeat("x", 60<<10), asText); w.Code != 201 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	close(slow.end) // httptest has no deadline that would end the body
	w := <-answer
	r.refused(w, 503, problem.RateLimited, "too much")
	if w.Header().Get("Retry-After") == "" {
		t.Error("no Retry-After")
	}
	// A single request may be larger than the limit.
	r.budgets.bodies.limit = 100
	if w := r.do("alice", "POST /rooms/pub/messages", strings.Repeat("x", 60<<10), asText); w.Code != 201 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if b := &r.budgets.bodies; b.held != 0 || b.order.Len() != 0 {
		t.Errorf("%d bytes of %d bodies are left", b.held, b.order.Len())
	}
}

func TestTransfers(t *testing.T) {
	ts := transfers{limit: 100}
	var cut []string
	begin := func(name string, bytes int64) *inTransit {
		x := ts.begin(netip.Addr{}, func() { cut = append(cut, name) })
		x.grow(bytes)
		return x
	}
	a, b := begin("a", 40), begin("b", 40)
	begin("c", 10).end()
	d := begin("d", 50) // cuts a
	a.grow(1000)        // has no effect after the cut
	b.grow(40)          // cuts b itself, which is the oldest
	e := begin("e", 300)
	if got := strings.Join(cut, ""); got != "abd" || ts.held != 300 || ts.order.Len() != 1 {
		t.Errorf("cut %q, held %d by %d", got, ts.held, ts.order.Len())
	}
	for _, x := range []*inTransit{a, b, d, e, e} {
		x.end()
	}
	if ts.held != 0 || ts.order.Len() != 0 {
		t.Errorf("%d bytes of %d are left", ts.held, ts.order.Len())
	}
}

// unfinished starts a server with the handler do, sends it the beginning of a request and waits until do runs.
func unfinished(t *testing.T, send string, do func(w http.ResponseWriter, r *http.Request) error) (net.Conn, <-chan error) {
	t.Helper()
	done := make(chan error, 1)
	srv := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { done <- do(w, r) }))
	conn, err := sim.Dial(t.Context(), "tcp", srv.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.(interface{ SetReadBuffer(int) error }).SetReadBuffer(64 << 10)
	if _, err := io.WriteString(conn, send); err != nil {
		t.Fatal(err)
	}
	return conn, done
}

// cutSoon checks that the handler ends at once, with an error.
func cutSoon(t *testing.T, done <-chan error) {
	t.Helper()
	defer sim.ExpectTime(t, "the handler ends", time.Now(), 0, 0)
	select {
	case err := <-done:
		if err == nil {
			t.Error("it went through")
		}
	case <-time.After(sim.Patience):
		t.Fatal("it goes on")
	}
}

// A client that does not read a large answer is disconnected when other requests need the memory.
func TestUnreadAnswerIsCut(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		ts := transfers{limit: 20 << 20}
		conn, done := unfinished(t, "GET / HTTP/1.1\r\nHost: x\r\n\r\n", func(w http.ResponseWriter, _ *http.Request) error {
			_, err := ts.send(w, netip.Addr{}, make([]byte, 20<<20))
			return err
		})
		if _, err := io.ReadFull(conn, make([]byte, 15)); err != nil { // the answer is being sent
			t.Fatal(err)
		}
		x := ts.begin(netip.Addr{}, func() { t.Error("the newest was cut") })
		x.grow(1)
		cutSoon(t, done)
		x.end()
	})
}

// The same applies to a client that does not send its announced body.
func TestUnsentBodyIsCut(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		ts := transfers{limit: 10}
		read := make(chan struct{})
		_, done := unfinished(t, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n12345", func(w http.ResponseWriter, r *http.Request) error {
			b := &body{ReadCloser: r.Body, of: &ts, control: http.NewResponseController(w), left: 100}
			defer b.finish(r, 0)
			if _, err := io.ReadFull(b, make([]byte, 5)); err != nil {
				return err
			}
			close(read)
			_, err := io.ReadFull(b, make([]byte, 5))
			if !errors.Is(err, errBodies) {
				t.Error(err)
			}
			return err
		})
		<-read
		x := ts.begin(netip.Addr{}, func() { t.Error("the newest was cut") })
		x.grow(6)
		cutSoon(t, done)
		x.end()
	})
}

// The number of pages built at the same time is limited. A request waits for its turn no longer than it lasts.
func TestReadsTakeTurns(t *testing.T) {
	r := newRig(t).rooms()
	var done func()
	for i := range maxReads {
		done, _ = r.budgets.read(contextOf(auth.Identity{User: fmt.Sprint("u", i)}))
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	for _, page := range []string{"/rooms/pub/messages", "/me/inbox", "/broadcast"} {
		w := r.serve(request("alice", "GET "+page, "").WithContext(ctx))
		r.refused(w, 503, problem.RateLimited, "")
	}
	done()
	if w := r.do("alice", "GET /rooms/pub/messages", ""); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if _, err := r.budgets.read(ctx); err != nil && !errors.Is(err, overloaded()) {
		t.Error(err)
	}
}

func TestStateKeyNamedLikeTheRouteOfParts(t *testing.T) {
	t.Parallel()
	r := newRig(t, func(c *calls.Config, _ *Config) { c.Limits().Message = 1 << 20 }).rooms()
	value := `{"data":"` + strings.Repeat("x", 2*maxLargeBody) + `"}`
	if w := r.do("alice", "PUT /rooms/pub/state/uploads", value, "Content-Type: application/json"); w.Code != http.StatusOK {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

// contextOf returns the context of a request that does not wait.
func contextOf(id auth.Identity) context.Context {
	ctx, cancel := context.WithCancel(context.WithValue(context.Background(), identityKey{}, &who{Identity: id}))
	cancel()
	return ctx
}

func TestOneUserGetsOnlyAShareOfReadsAndExports(t *testing.T) {
	takeAll := func(take func(context.Context) (func(), error), id auth.Identity) int {
		for n := 0; ; n++ {
			if _, err := take(contextOf(id)); err != nil {
				return n
			}
		}
	}
	b, eve, bob := newBudgets(), auth.Identity{User: "eve"}, auth.Identity{User: "bob"}
	got := [...]int{
		takeAll(b.read, eve), takeAll(b.read, bob), takeAll(b.export, eve), takeAll(b.export, bob),
		takeAll(newBudgets().export, auth.Identity{Service: true}),
	}
	if want := [...]int{12, 4, 2, 2, 4}; got != want {
		t.Errorf("got %v turns, want %v", got, want)
	}
}

func TestFloodingAddressLosesItsOwnTransfers(t *testing.T) {
	ts, cuts := transfers{limit: 100}, 0
	ts.begin(netip.MustParseAddr("192.0.2.1"), func() { t.Error("the slow client was cut") }).grow(10)
	for range 20 {
		ts.begin(netip.MustParseAddr("192.0.2.2"), func() { cuts++ }).grow(10)
	}
	if cuts != 11 {
		t.Errorf("%d transfers were cut", cuts)
	}
}
