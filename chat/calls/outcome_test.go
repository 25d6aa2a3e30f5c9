package calls

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func TestLogErrors(t *testing.T) {
	r := newRig(t, nil).rooms()
	for err, code := range map[error]problem.Code{
		ErrNoQuorum:                      problem.NoQuorum,
		fmt.Errorf("x: %w", ErrNoQuorum): problem.NoQuorum,
		ErrStorageFull:                   problem.StorageFull,
		ErrTooLarge:                      problem.TooLarge,
		ErrOverloaded:                    problem.RateLimited,
		ErrStopping:                      problem.NoQuorum,
		errors.New("lost"):               problem.OutcomeUnknown,
	} {
		r.log.Err = err
		for _, m := range []string{"room.join", "room.leave", "room.delete"} {
			if _, p := r.call("carol", m, `{"room":"pub"}`); p == nil || p.Code != code {
				t.Errorf("%s %v: %v", m, err, p)
			}
		}
		_, got := r.Post(context.Background(), as("bob"), PostInput{Room: "pub", Body: []byte("x")})
		if p := rpc.ProblemFrom(got); p.Code != code || p.Status == 503 && p.RetryAfter == 0 {
			t.Errorf("%v: %v", err, p)
		}
	}
}

// An empty code means an unknown outcome.
func TestRefusalsOfTheLog(t *testing.T) {
	for err, want := range map[error]problem.Code{
		ErrTooLarge:                        problem.TooLarge,
		fmt.Errorf("x: %w", ErrTooLarge):   problem.TooLarge,
		ErrOverloaded:                      problem.RateLimited,
		ErrStorageFull:                     problem.StorageFull,
		ErrNoQuorum:                        problem.NoQuorum,
		ErrStopping:                        problem.NoQuorum,
		errors.New("the log says nothing"): "",
	} {
		got := problem.Code("")
		if p := Refused(err); p != nil {
			got = p.Code
		}
		if got != want {
			t.Errorf("%v: %q, want %q", err, got, want)
		}
	}
	if p := Refused(ErrOverloaded); p.Status != 503 || p.RetryAfter == 0 {
		t.Errorf("%+v", p)
	}
	if p := Refused(command.ErrLevel); p.Code != problem.Conflict || !strings.Contains(p.Detail, "madang cluster upgrade") {
		t.Errorf("above the level of the cluster: %+v", p)
	}
	if p := Refused(ErrTooLarge); p.Status != 413 {
		t.Errorf("%+v", p)
	}
}

func TestOutcomeUnknown(t *testing.T) {
	r := newRig(t, nil).rooms()
	r.log.Silent = true
	// The store's goroutines stay outside the synctest bubble; only timers of the call are in it.
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		_, err := r.Post(context.Background(), as("bob"), PostInput{Room: "pub", Body: []byte("x")})
		if p := rpc.ProblemFrom(err); p.Code != problem.OutcomeUnknown || p.Status != 503 || time.Since(start) != 30*time.Second {
			t.Errorf("%v after %v", p, time.Since(start))
		}
		start = time.Now()
		if _, p := r.call("bob", "room.join", `{"room":"pub"}`); p.Code != problem.OutcomeUnknown || time.Since(start) != 10*time.Second {
			t.Errorf("%v after %v", p, time.Since(start))
		}
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		before := r.log.Proposed()
		_, err = r.Post(ctx, as("bob"), PostInput{Room: "pub", Body: []byte("x")})
		if p := rpc.ProblemFrom(err); p.Status != 503 || r.log.Proposed() != before {
			t.Errorf("a call that had ended: %v", p)
		}
		// Late answers have no effect. They must be sent within the bubble, since their channel was made in it.
		if n := len(r.log.Lost); n != 2 {
			t.Errorf("%d calls wait for an answer", n)
		}
		for _, done := range r.log.Lost {
			done(command.Result{}, nil)
		}
	})
}

// When RoomJoin returns, the room list has the room, even if the follow-up is delayed.
func TestJoinWaitsForItsFollowUp(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r := newRig(t, nil).rooms()
		r.log.Hold = true
		answered := make(chan Membership, 8)
		for i := range 8 {
			go func() {
				m, err := r.RoomJoin(context.Background(), as(fmt.Sprintf("user%d", i)), RoomInput{"pub"})
				if err != nil {
					t.Error(err)
				}
				answered <- m
			}()
		}
		sim.Settle()
		if r.log.Proposed() < 8 || len(answered) > 0 {
			t.Fatalf("%d commands and %d answers before the follow-up", r.log.Proposed(), len(answered))
		}
		if list := r.must("user0", "rooms.list", ``); list != `{"rooms":[],"unread":0,"more":false,"badge":0}` {
			t.Fatal(list)
		}
		r.log.FollowUp()
		for range 8 {
			if m := <-answered; m.Role != command.RoleMember {
				t.Errorf("%+v", m)
			}
		}
		if list := r.must("user7", "rooms.list", ``); !strings.Contains(list, `"pub"`) {
			t.Error(list)
		}
		if r.follows.stop != nil || len(r.follows.rooms) != 0 {
			t.Error("a watcher is left over")
		}
	})
}

func TestJoinDoesNotWaitForEver(t *testing.T) {
	r := newRig(t, func(c *Config) { c.SettleWait = time.Millisecond }).rooms()
	r.log.Hold = true
	if m := r.must("carol", "room.join", `{"room":"pub"}`); m != `{"room":"pub","role":"member","seq":1}` {
		t.Error(m)
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.cfg.SettleWait = time.Hour
	go cancel()
	if _, err := r.RoomJoin(ctx, as("dave"), RoomInput{"pub"}); err != nil && rpc.ProblemFrom(err).Status != 503 {
		t.Error(err)
	}
}

func TestAuditedReads(t *testing.T) {
	var seen []string
	r := newRig(t, func(c *Config) {
		c.Audit = func(a AuditedRead) { seen = append(seen, a.Reader.User+" "+a.Room.Room) }
	}).rooms()
	for _, token := range []string{"admin", "auditor", "alice"} {
		r.must(token, "history", `{"room":"priv"}`)
		r.must(token, "history", `{"room":"pub"}`)
	}
	if diff := cmp.Diff([]string{"admin priv", "auditor priv"}, seen); diff != "" {
		t.Error(diff)
	}
}

func TestProblemOf(t *testing.T) {
	for o := range command.Outcome(60) {
		p := ProblemOf(command.Result{Outcome: o, Detail: `room "x" is so`})
		if o == command.Done {
			if p != nil {
				t.Error(p)
			}
			continue
		}
		if o == command.Paused { // the only refusal that ends by itself
			if p.Code != problem.NoQuorum || p.Status != 503 || p.RetryAfter == 0 {
				t.Errorf("%s: %v", o, p)
			}
			continue
		}
		if p == nil || !p.Code.Known() || p.Status < 400 || p.Status >= 500 {
			t.Errorf("%s: %v", o, p)
		}
		if o != command.Fenced && (p.Detail != `Room "x" is so.` || o.String() != "unknown" && p.Code != problem.Code(o.String())) {
			t.Errorf("%s: %v", o, p)
		}
	}
	if p := rpc.ProblemFrom(errors.New("secret path")); p.Status != 500 || strings.Contains(p.Sentence(), "secret") {
		t.Error(p)
	}
	if p := rpc.ProblemFrom(&auth.Refusal{Code: auth.CodeRateLimited, Title: "slow down", RetryAfter: time.Second}); p.Status != 429 ||
		p.RetryAfterSeconds() != 1 || p.Detail != "Slow down." {
		t.Error(p)
	}
}

func TestStoreFaults(t *testing.T) {
	r := newRig(t, nil).rooms()
	if err := r.log.Store.Close(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ method, params string }{
		{"rooms.list", ``},
		{"room.get", `{"room":"unread"}`},
		{"history", `{"room":"unread"}`},
		{"room.join", `{"room":"unread"}`},
		{"room.delete", `{"room":"unread"}`},
	} {
		if _, p := r.call("zoe", c.method, c.params); p == nil || p.Code != problem.NoQuorum || p.RetryAfter == 0 {
			t.Errorf("%s: %v", c.method, p)
		}
	}
	if p := rpc.ProblemFrom(r.StoreError(storage.ErrEntry)); p.Status != 500 || p.Code != Internal {
		t.Error(p)
	}
}
