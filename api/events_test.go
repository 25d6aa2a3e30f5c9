package api

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// events is a client of an event stream.
type events struct {
	t    *testing.T
	resp *http.Response
	r    *bufio.Scanner
}

func (r *rig) follow(t *testing.T, url, token, query string, headers ...string) *events {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+Base+query, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	resp, err := webtest.Client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = resp.Body.Close() })
	e := &events{t: t, resp: resp, r: bufio.NewScanner(resp.Body)}
	e.r.Buffer(nil, 1<<20)
	return e
}

// next returns the next event as "id name data", or "" at the end of the stream.
func (e *events) next() string {
	e.t.Helper()
	var id, name, data string
	for e.r.Scan() {
		field, value, _ := strings.Cut(e.r.Text(), ": ")
		switch field {
		case "id":
			id = value
		case "event":
			name = value
		case "data":
			data += value
		case "":
			if data == "" {
				id = "" // it counts for a reconnect, not for the next event
			}
			if data != "" {
				return strings.TrimSpace(id + " " + name + " " + data)
			}
		}
	}
	return ""
}

func (e *events) want(parts ...string) {
	e.t.Helper()
	got := e.next()
	for _, p := range parts {
		if !strings.Contains(got, p) {
			e.t.Errorf("got %q, want %q in it", got, p)
		}
	}
}

func TestEvents(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r := newRig(t).rooms()
		srv := sim.Server(t, r)
		say := func(text string) {
			t.Helper()
			if w := r.do("bob", "POST /rooms/pub/messages", text, "Content-Type: text/plain"); w.Code != 201 {
				t.Fatal(w.Body)
			}
		}
		for i := range 5 {
			say(fmt.Sprint("m", i+1))
		}
		e := r.follow(t, srv.URL, "carol", "/rooms/pub/events?after=3")
		ct, caching := e.resp.Header.Get("Content-Type"), e.resp.Header.Get("Cache-Control")
		if e.resp.StatusCode != 200 || ct != "text/event-stream" || caching != "private, no-store" {
			t.Fatalf("%d %s", e.resp.StatusCode, ct)
		}
		e.want("4 ", `"seq":4,`, `"text":"m4"`)
		e.want("5 ", `"seq":5,`)
		live := r.follow(t, srv.URL, "dave", "/rooms/pub/events")
		back := r.follow(t, srv.URL, "dave", "/rooms/pub/events", "Last-Event-ID: 4")
		back.want("5 ", `"seq":5,`)
		polyfill := r.follow(t, srv.URL, "carol", "/rooms/pub/events?lastEventId=4&_=1700000000000")
		polyfill.want("5 ", `"seq":5,`)
		quiet := r.follow(t, srv.URL, "carol", "/rooms/pub/events")
		if quiet.r.Scan(); quiet.r.Text() != "id: 5" {
			t.Errorf("a stream without events begins with %q, so a browser cannot resume it", quiet.r.Text())
		}
		say("six\r\nlines\n")
		for _, f := range []*events{e, live, back} {
			f.want("6 ", `"seq":6,`, `six\r\nlines`)
		}

		// Entries removed by retention are reported as a gap, with the position to continue from.
		if res := r.log.Apply(&command.Trim{Room: storage.RoomKey{NS: "chat", Room: "pub"}, Upto: 4, MaxCount: 2}); res.Outcome != command.Done {
			t.Fatalf("%+v", res)
		}
		late := r.follow(t, srv.URL, "carol", "/rooms/pub/events?after=1")
		late.want("4 gap ", `{"from":2,"to":4,"first":5}`)
		late.want("5 ", `"seq":5,`)

		// When a user may no longer read the room, the stream sends the reason and ends.
		for _, line := range []string{"POST /rooms/pub/ban"} {
			if w := r.do("alice", line, `{"user":"dave"}`, "Content-Type: application/json"); w.Code != 200 {
				t.Fatal(w.Body)
			}
		}
		for _, f := range []*events{live, back} {
			f.want("problem ", `"code":"banned"`)
			f.want("error ", `"code":"banned"`)
			if got := f.next(); got != "" {
				t.Errorf("after the end: %s", got)
			}
		}
		e.want("7 ", `"event":"banned"`)
		r.refused(r.do("dave", "GET /rooms/pub/events", ""), 403, "banned", "")
		r.refused(r.do("carol", "GET /rooms/priv/events", ""), 403, "not_member", "")
		r.refused(r.do("carol", "GET /rooms/none/events", ""), 404, "not_found", "")
		r.refused(r.do("carol", "GET /rooms/pub/events?after=x", ""), 400, "bad_payload", "")

		r.EndStreams()
		if got := e.next(); got != "" {
			t.Errorf("the node stops: %s", got)
		}
	})
}

func TestLongPoll(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r := newRig(t).rooms()
		srv := sim.Server(t, r)
		type page struct {
			Messages []struct{ Seq uint64 }
			Head     uint64
			First    uint64
			Next     uint64
			Gap      *struct{ From, To, First uint64 }
		}
		poll := func(query string, headers ...string) (out page) {
			t.Helper()
			e := r.follow(t, srv.URL, "bob", "/rooms/pub/events"+query, headers...)
			if e.resp.StatusCode != 200 || e.resp.Header.Get("Content-Type") != "application/json" {
				t.Fatalf("%d %v", e.resp.StatusCode, e.resp.Header)
			}
			if err := json.NewDecoder(e.resp.Body).Decode(&out); err != nil {
				t.Fatal(err)
			}
			return out
		}
		if p := poll("?after=0&wait=0"); len(p.Messages) != 0 || p.Next != 0 || p.Head != 0 {
			t.Errorf("an empty room: %+v", p)
		}
		for range 3 {
			r.do("bob", "POST /rooms/pub/messages", "x", "Content-Type: text/plain")
		}
		if p := poll("?after=1", "Accept: application/json"); len(p.Messages) != 2 || p.Messages[0].Seq != 2 || p.Next != 3 || p.Head != 3 {
			t.Errorf("%+v", p)
		}
		if p := poll("?after=99&wait=1"); p.Gap == nil || p.Next != 3 {
			t.Errorf("after a seq that is not there yet: %+v", p)
		}
		sim.Only(t)
		for query, wait := range map[string]time.Duration{"&wait=0": 0, "&wait=7": 7 * time.Second, "&wait=99": 25 * time.Second, "": 25 * time.Second} {
			began := time.Now()
			if p := poll("?after=3"+query, "Accept: application/json"); len(p.Messages) != 0 || p.Next != 3 {
				t.Errorf("%q: %+v", query, p)
			}
			sim.ExpectTime(t, "the empty answer to "+query, began, wait, wait)
		}
		began := time.Now()
		time.AfterFunc(3*time.Second, func() { r.do("bob", "POST /rooms/pub/messages", "x", "Content-Type: text/plain") })
		if p := poll("?after=3&wait=20"); len(p.Messages) != 1 || p.Messages[0].Seq != 4 || p.Next != 4 {
			t.Errorf("%+v", p)
		}
		sim.ExpectTime(t, "the answer with a new message", began, 3*time.Second, 3*time.Second)
	})
}

// expiring is an authentication whose tokens end at the same time.
type expiring struct {
	calls.Tokens
	at time.Time
}

func (e expiring) VerifyToken(ctx context.Context, token string) (auth.Identity, error) {
	id, err := e.Tokens.VerifyToken(ctx, token)
	id.Expires = e.at
	return id, err
}

// An idle stream sends a comment every 15 s, and ends with its token.
func TestIdleStream(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		began := time.Now()
		r := newRig(t, func(c *calls.Config, _ *Config) { c.Auth = expiring{c.Auth, began.Add(100 * time.Second)} }).rooms()
		e := r.follow(t, sim.Server(t, r).URL, "bob", "/rooms/pub/events")
		for due := 15 * time.Second; due <= 90*time.Second; {
			if !e.r.Scan() {
				t.Fatalf("the stream ends after %v", time.Since(began))
			}
			if e.r.Text() == ":" {
				sim.ExpectTime(t, "a comment", began, due, due)
				due += 15 * time.Second
			}
		}
		e.want("problem ", `"code":"token_expired"`)
		sim.ExpectTime(t, "the stream ends", began, 100*time.Second, 100*time.Second)
	})
}

// The number of streams is limited, in total and per user. Closed streams make room for new ones.
func TestStreamsAreLimited(t *testing.T) {
	r := newRig(t).rooms()
	r.streams.refusals = new(limit.Refusals)
	var leave []func()
	fill := func(n int, by string) {
		for range n {
			l, bad := r.streams.enter(&who{Identity: auth.Identity{Namespace: "chat", User: by}})
			if bad != nil {
				t.Fatal(bad)
			}
			leave = append(leave, l)
		}
	}
	fill(maxEventsOfOne, "bob")
	r.refused(r.do("bob", "GET /rooms/pub/events?wait=0", ""), 429, "rate_limited", "20")
	if w := r.do("alice", "GET /rooms/pub/events?wait=0", ""); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	for i := 1; i*maxEventsOfOne < maxEvents; i++ {
		fill(maxEventsOfOne, fmt.Sprint("u", i))
	}
	r.refused(r.do("alice", "GET /rooms/pub/events?wait=0", ""), 503, "rate_limited", "")
	expectReached(t, r.streams.refusals, limit.EventStreams)
	leave[0]()
	leave[0]()
	if w := r.do("bob", "GET /rooms/pub/events?wait=0", ""); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func TestGuestsOfAnAddressHaveMoreStreamsThanAUser(t *testing.T) {
	s := newStreams(new(limit.Refusals))
	for i := range maxEventsOfGuests + 1 {
		_, bad := s.enter(&who{Identity: auth.Identity{Namespace: "chat", User: fmt.Sprint("guest~", i), Guest: true}})
		if (bad != nil) != (i == maxEventsOfGuests) {
			t.Fatalf("stream %d: %v", i, bad)
		}
	}
	expectReached(t, s.refusals, limit.GuestEventStreams)
}

func expectReached(t *testing.T, r *limit.Refusals, want limit.Cap) {
	t.Helper()
	if got := r.Reached(time.Now(), time.Minute, nil); len(got) != 1 || got[0] != string(want) {
		t.Errorf("the alert would name %q, want %q", got, want)
	}
}
