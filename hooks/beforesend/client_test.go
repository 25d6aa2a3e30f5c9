package beforesend

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// fakeRooms has rooms with a setting for the hook, and known cids.
type fakeRooms struct {
	rooms map[string]command.BeforeSend
	cids  []string

	filesAt time.Time
}

func (f *fakeRooms) Room(k storage.RoomKey) (*storage.Room, error) {
	if b, ok := f.rooms[k.Room]; ok {
		r := &storage.Room{Key: k}
		r.BeforeSend = b
		return r, nil
	}
	return nil, nil
}

func (f *fakeRooms) HasCID(_ storage.RoomKey, _, cid string) (bool, error) {
	return slices.Contains(f.cids, cid), nil
}

// fakePost answers as configured by a test.
type fakePost struct {
	mu     sync.Mutex
	asked  []string // bodies
	answer func(ctx context.Context, body string) (webhook.Answer, error)
}

func (f *fakePost) Post(ctx context.Context, _ string, body []byte) (webhook.Answer, error) {
	f.mu.Lock()
	f.asked = append(f.asked, string(body))
	f.mu.Unlock()
	return f.answer(ctx, string(body))
}

func (f *fakePost) Close() {}

func (f *fakePost) count() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.asked)
}

func says(body string) (webhook.Answer, error) {
	return webhook.Answer{Status: 200, Body: []byte(body)}, nil
}

func newClient(h Hook, rooms *fakeRooms, to *fakePost) *Client {
	a := New(rooms, slog.New(slog.DiscardHandler))
	h.Concurrency, h.Message = max(h.Concurrency, 1), 1000
	a.now.Store(a.activate(h, to))
	return a
}

func message(room, text string) *command.Append {
	return &command.Append{
		Room: storage.RoomKey{NS: "chat", Room: room}, From: command.Actor{User: "ann", Name: `A"nn`}, Device: "phone", Type: "text",
		CID: "c1", Tail: []byte(`,"cid":"c1","data":{"text":"` + text + `"}`),
	}
}

func TestOnlyAdminsLoosenTheCheck(t *testing.T) {
	a := newClient(Hook{Closed: true}, &fakeRooms{rooms: map[string]command.BeforeSend{
		"off": command.BeforeSendOff, "open": command.BeforeSendOpen,
	}}, nil)
	a.RestrictOverrides(true)
	for _, room := range []string{"off", "open"} {
		if asks, closed := a.now.Load().policy(message(room, "x")); !asks || !closed {
			t.Errorf("an owner's %s has an effect: asks %v, closed %v", room, asks, closed)
		}
	}
	ofAdmin, managed := &storage.Room{}, &storage.Room{}
	ofAdmin.BeforeSendByAdmin, managed.IsManaged = true, true
	for _, room := range []*storage.Room{ofAdmin, managed} {
		room.BeforeSend = command.BeforeSendOff
		if a.OverrideOf(room) != command.BeforeSendOff {
			t.Errorf("an admin's override has no effect in %+v", room)
		}
	}
}

// The configuration applies to rooms without their own setting.
func TestPolicy(t *testing.T) {
	rooms := &fakeRooms{rooms: map[string]command.BeforeSend{
		"pub.off": command.BeforeSendOff, "open": command.BeforeSendOpen, "closed": command.BeforeSendClosed, "pub.x": command.BeforeSendDefault,
	}}
	a := newClient(Hook{Rooms: []string{"pub.*"}, Closed: true}, rooms, nil)
	for _, tt := range []struct {
		room, typ    string
		asks, closed bool
	}{
		{"pub.x", "text", true, true},
		{"pub.new", "text", true, true},
		{"pub.off", "text", false, false},
		{"open", "text", true, false},
		{"closed", "image", true, true},
		{"other", "text", false, true},
		{"pub.x", "edit", true, true},
		{"pub.x", "delete", false, false},
		{"pub.x", "reaction", false, false},
	} {
		m := message(tt.room, "x")
		m.Type, m.Emoji = tt.typ, "👍"
		if asks, closed := a.now.Load().policy(m); asks != tt.asks || closed != tt.closed || a.AppliesTo(m) != tt.asks {
			t.Errorf("%+v: asks %v, closed %v", tt, asks, closed)
		}
	}
	var nobody *Client
	if nobody.AppliesTo(message("pub.x", "x")) || nobody.Space() != nil || New(rooms, slog.Default()).AppliesTo(message("pub.x", "x")) {
		t.Error("asks though nobody is named")
	}
}

func TestClientAnswers(t *testing.T) {
	var answer string
	to := &fakePost{answer: func(context.Context, string) (webhook.Answer, error) { return says(answer) }}
	rooms := &fakeRooms{cids: []string{"known"}}
	a := newClient(Hook{Closed: true}, rooms, to)
	defer a.Close()
	for _, tt := range []struct{ answer, code, detail, tail string }{
		{`{"action":"allow"}`, "", "", `,"cid":"c1","data":{"text":"hi"}`},
		{`{"action":"deny","reason":"No links, 100% sure"}`, "forbidden", "No links, 100% sure", ""},
		{`{"action":"replace","data":{"text":"**"}}`, "", "", `,"cid":"c1","data":{"text":"**"}`},
		{`{"action":"replace","data":{"text":"` + strings.Repeat("x", 2000) + `"}}`, "rate_limited", "room does not answer", ""},
		{`no json`, "rate_limited", "room does not answer", ""},
	} {
		answer = tt.answer
		m := message("r", "hi")
		m.Hash = [16]byte{1}
		bad := a.Wait(t.Context(), m)
		if (bad == nil) != (tt.code == "") || bad != nil && (string(bad.Code) != tt.code || !strings.Contains(bad.Sentence(), tt.detail)) {
			t.Errorf("%.60s: %v", tt.answer, bad)
		}
		if bad != nil && strings.Contains(bad.Title, "slow down") {
			t.Errorf("%.60s: the title blames the sender: %s", tt.answer, bad.Title)
		}
		if tt.tail != "" && string(m.Tail) != tt.tail || m.Hash != [16]byte{1} {
			t.Errorf("%.60s: tail %s", tt.answer, m.Tail)
		}
	}
	want := `"namespace":"chat","data":{"room":"r","from":{"user":"ann","name":"A\"nn","device":"phone"},"type":"text","cid":"c1","data":{"text":"hi"}}}`
	if q := to.asked[0]; !strings.HasSuffix(q, want) || !strings.HasPrefix(q, `{"type":"message.before_send","timestamp":"`) {
		t.Errorf("asked %s", q)
	}
	// The hook is not asked about a message that the room already has.
	m, n := message("r", "hi"), to.count()
	m.CID = "known"
	if bad := a.Wait(t.Context(), m); bad != nil || to.count() != n {
		t.Errorf("a repeat: %v, asked %d times", bad, to.count()-n)
	}
}

// A receiver that hangs causes a few time-outs; after that it is not asked. One question at a time tests whether it
// answers again.
func TestBreaker(t *testing.T) {
	for _, closed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			const timeout = 500 * time.Millisecond
			hangs := true
			to := &fakePost{answer: func(ctx context.Context, _ string) (webhook.Answer, error) {
				if !hangs {
					return says(`{"action":"allow"}`)
				}
				select {
				case <-time.After(timeout):
				case <-ctx.Done():
				}
				return webhook.Answer{}, errors.New("no answer")
			}}
			a := newClient(Hook{Closed: closed, Concurrency: 2}, &fakeRooms{}, to)
			defer a.Close()
			ask := func() {
				t.Helper()
				if bad := a.Wait(t.Context(), message("r", "hi")); (bad != nil) != closed {
					t.Fatalf("closed %v: %v", closed, bad)
				}
			}
			began := clock.Now()
			for range 100 {
				ask()
			}
			if d := clock.Since(began); d != outbound.BreakerFailures*timeout || to.count() != outbound.BreakerFailures {
				t.Errorf("100 messages took %v and %d questions", d, to.count())
			}
			time.Sleep(outbound.BreakerPause)
			var all sync.WaitGroup
			for range 10 {
				all.Go(ask)
			}
			all.Wait()
			if to.count() != outbound.BreakerFailures+1 {
				t.Errorf("%d questions to find out whether it is back", to.count()-outbound.BreakerFailures)
			}
			hangs = false
			time.Sleep(outbound.BreakerPause)
			before := to.count()
			if bad := a.Wait(t.Context(), message("r", "hi")); bad != nil {
				t.Error(bad)
			}
			for range 10 {
				if bad := a.Wait(t.Context(), message("r", "hi")); bad != nil {
					t.Error(bad)
				}
			}
			if to.count() != before+11 {
				t.Errorf("%d questions when it is back", to.count()-before)
			}
		})
	}
}

// Space blocks readers while too many questions are open. Open questions get a result when the node stops.
func TestClientIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to := &fakePost{answer: func(ctx context.Context, _ string) (webhook.Answer, error) {
			<-ctx.Done()
			return webhook.Answer{}, ctx.Err()
		}}
		a := newClient(Hook{Concurrency: 8}, &fakeRooms{}, to)
		var mu sync.Mutex
		done := 0
		n := 0
		for a.Space() == nil {
			n++
			a.Ask(message("r", "hi"), func(*problem.Problem) {
				mu.Lock()
				defer mu.Unlock()
				done++
			})
		}
		synctest.Wait()
		if n != maxWaiting || to.count() != 8 {
			t.Errorf("%d questions wait, %d are asked at once", n, to.count())
		}
		space := a.Space()
		a.Close()
		if done != n {
			t.Errorf("%d of %d have an outcome", done, n)
		}
		<-space
		a.Ask(message("r", "hi"), func(bad *problem.Problem) { done++ })
		if done != n+1 {
			t.Error("a question after the end has no outcome")
		}
	})
}

// A Queue keeps the order of the commands and calls each once, whatever the order of the answers.
func TestQueueKeepsOrder(t *testing.T) {
	for seed := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			to := &fakePost{answer: func(_ context.Context, body string) (webhook.Answer, error) {
				time.Sleep(time.Duration(rand.IntN(1000)) * time.Millisecond)
				if strings.Contains(body, `"no `) {
					return says(`{"action":"deny"}`)
				}
				return says(`{"action":"allow"}`)
			}}
			a := newClient(Hook{Concurrency: 16}, &fakeRooms{rooms: map[string]command.BeforeSend{"off": command.BeforeSendOff}}, to)
			line := &Queue{}
			var got, want []string
			for i := range 200 {
				room, text := "r", fmt.Sprint("yes ", i)
				switch rng.IntN(4) {
				case 0:
					room = "off"
				case 1:
					text = fmt.Sprint("no ", i)
				}
				want = append(want, text)
				var cmd command.Command = message(room, text)
				if rng.IntN(5) == 0 {
					cmd = &command.SetState{}
					text = "state"
					want[len(want)-1] = text
				}
				line.Do(a, cmd, func(bad *problem.Problem) {
					if (bad != nil) != (strings.HasPrefix(text, "no ") && room == "r") {
						t.Errorf("%s in %s: %v", text, room, bad)
					}
					got = append(got, text)
				})
				if rng.IntN(10) == 0 {
					time.Sleep(200 * time.Millisecond)
				}
			}
			time.Sleep(time.Minute)
			a.Close()
			if !slices.Equal(got, want) || !line.Empty() {
				t.Errorf("done %q\nwant %q", got, want)
			}
		})
	}
}

// censor is a program's hook that refuses "no" and replaces every other text.
type censor struct{}

func (censor) CheckMessage(_ context.Context, m *hooks.Message) error {
	if m.Text() == "no" {
		return hooks.Refuse("")
	}
	m.SetText("censored")
	return nil
}

func TestProgramIsAskedBeforeReceiver(t *testing.T) {
	to := &fakePost{answer: func(context.Context, string) (webhook.Answer, error) { return says(`{"action":"deny"}`) }}
	a := newClient(Hook{Rooms: []string{"both"}}, &fakeRooms{}, to)
	a.SetProgram(Program{Message: censor{}}, func() int { return 100 })
	defer a.Close()
	for _, tt := range []struct {
		room, text string
		refused    bool
		posts      int
	}{{"both", "no", true, 0}, {"other", "hi", false, 0}, {"both", "hi", true, 1}} {
		if bad := a.Wait(t.Context(), message(tt.room, tt.text)); (bad != nil) != tt.refused || to.count() != tt.posts {
			t.Fatalf("%+v: %v after %d posts", tt, bad, to.count())
		}
	}
	if !strings.HasSuffix(to.asked[0], `"data":{"text":"censored"}}}`) {
		t.Errorf("the receiver got %s", to.asked[0])
	}
}

func TestRejectedMessagesLeaveTheBreakerClosed(t *testing.T) {
	for _, status := range statusesOfMessage {
		to := &fakePost{answer: func(context.Context, string) (webhook.Answer, error) { return webhook.Answer{Status: status}, nil }}
		a := newClient(Hook{Closed: true, Concurrency: 2}, &fakeRooms{}, to)
		for i := range 2 * outbound.BreakerFailures {
			if bad := a.Wait(t.Context(), message("r", "hi")); bad == nil || bad.Status != 503 || to.count() != i+1 {
				t.Errorf("status %d: message %d has got %v, after %d questions", status, i+1, bad, to.count())
			}
		}
		a.Close()
	}
}

func TestSendersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open := make(chan struct{})
		a := newClient(Hook{}, &fakeRooms{}, &fakePost{answer: func(context.Context, string) (webhook.Answer, error) {
			<-open
			return says(`{"action":"allow"}`)
		}})
		var answered []string
		for name := range strings.FieldsSeq("a1 a2 a3 a4 b1 b2 c1") {
			m := message("r", name)
			m.From.User = name[:1]
			a.Ask(m, func(*problem.Problem) { answered = append(answered, name) })
		}
		close(open)
		synctest.Wait()
		if a.Close(); strings.Join(answered, " ") != "a1 a2 b1 c1 a3 b2 a4" {
			t.Errorf("the order is %v", answered)
		}
	})
}

func TestFailuresOfOneNamespaceLeaveTheCheckOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to := &fakePost{answer: func(_ context.Context, body string) (webhook.Answer, error) {
			if strings.Contains(body, "poison") {
				return webhook.Answer{Status: 500}, nil
			}
			return says(`{"action":"deny"}`)
		}}
		a := newClient(Hook{}, &fakeRooms{}, to)
		defer a.Close()
		for range 2 * outbound.BreakerFailures {
			_ = a.Wait(t.Context(), message("r", "poison"))
		}
		other := message("r", "an insult")
		other.Room.NS = "shop"
		if bad := a.Wait(t.Context(), other); bad == nil || bad.Status != 403 || to.count() != outbound.BreakerFailures+1 {
			t.Errorf("the other namespace gets %v, after %d questions", bad, to.count())
		}
	})
}
