package calls

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// recorder is an event hook that records the messages it accepts.
type recorder struct {
	mu    sync.Mutex
	fail  func(text string) error // nil = accept all
	texts []string
	types []string // of all events, without repeats
}

func (r *recorder) HandleEvent(_ context.Context, e madang.Event) error {
	r.mu.Lock()
	fail := r.fail
	if !slices.Contains(r.types, e.Type) {
		r.types = append(r.types, e.Type)
	}
	r.mu.Unlock()
	if e.Type != "message.created" {
		return nil
	}
	text := textOf(e.Data)
	clear(e.Data) // must not reach the store's cache
	if fail != nil {
		if err := fail(text); err != nil {
			return err
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.texts = append(r.texts, text)
	return nil
}

func (r *recorder) failWith(f func(text string) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fail = f
}

// expect lets the longest pause between attempts pass, and compares the accepted messages.
func (r *recorder) expect(t *testing.T, want []string) {
	t.Helper()
	sim.Sleep(t, 75*time.Second)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.texts, want) {
		t.Errorf("the hook accepted %q, want %q", r.texts, want)
	}
}

// talk sends ten messages to three rooms, and returns all texts so far.
func talk(t *testing.T, n *testcluster.Node, before []string) []string {
	t.Helper()
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"})
	defer c.Disconnect()
	for i := range 10 {
		before = append(before, fmt.Sprint("m", len(before)))
		c.Say(fmt.Sprint("r", i/4), before[len(before)-1])
	}
	return before
}

func failAlways(string) error { return errors.New(strings.Repeat("없다", 100)) }

func TestEventsKeepOrderThroughFailures(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var attempts []time.Time
		r := &recorder{fail: func(text string) error {
			if text != "m1" {
				return nil
			}
			attempts = append(attempts, time.Now())
			if len(attempts) == 1 {
				panic("fault")
			}
			return failAlways(text)
		}}
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{r}})
		sent := talk(t, n, nil)
		sim.Sleep(t, 3*time.Minute)
		r.expect(t, sent[:1])
		state := webtest.Login(t, n.At().Web, "admin", "x").Must(t, "GET /webhooks", nil)
		expectText(t, fmt.Sprint(state), "error:없다")
		expectText(t, fmt.Sprint(state), "name:~go")
		r.failWith(nil)
		r.expect(t, sent)
		for i, pause := range []time.Duration{1, 2, 5, 15, 60, 60} {
			if d := attempts[i+1].Sub(attempts[i]); d < pause*800*time.Millisecond || d > pause*1200*time.Millisecond {
				t.Errorf("pause %d is %v, want about %d s", i+1, d, pause)
			}
		}
		if want := []string{"room.created", "message.created"}; !slices.Equal(r.types, want) {
			t.Errorf("the hook got %q, want %q", r.types, want)
		}
		expectLog(t, n, "r2", sent[8:]...)
	})
}

func TestHangingEventHookIsCalledAgain(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := &recorder{fail: func(text string) error {
			sim.Stall(time.Minute)
			return failAlways(text)
		}}
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{r}})
		began := time.Now()
		sent := talk(t, n, nil)
		sim.ExpectTime(t, "the messages are stored", began, 0, sim.SettleTime)
		sim.Settle()
		r.failWith(nil)
		sim.Eventually(t, "the hook gets all messages", func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return len(r.texts) == len(sent)
		})
		sim.ExpectTime(t, "the next attempt", began, 20800*time.Millisecond, 21200*time.Millisecond+sim.SettleTime)
	})
}

func TestEventsSurviveARestart(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := &recorder{}
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{r}})
		sent := talk(t, n, nil)
		r.expect(t, sent)
		r.failWith(failAlways)
		sent = talk(t, n, sent)
		n.Stop()
		r.failWith(nil)
		n.Begin()
		r.expect(t, sent)
	})
}

func TestEventsSurviveAChangeOfLeader(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := &recorder{}
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Hooks: []any{r}})
		old, follower := c.Leader(), c.Followers()[0]
		sent := talk(t, follower, nil)
		r.expect(t, sent)
		r.failWith(failAlways)
		sent = talk(t, follower, sent)
		c.Isolate(old)
		c.LeaderOf(old)
		sent = talk(t, follower, sent)
		sim.Eventually(t, "the old leader steps down", func() bool { return !old.App.Node().IsLeader() })
		r.failWith(nil)
		r.expect(t, sent)
	})
}

func TestOtherHooksStoreNoEvents(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{filter, loginOf(nil)}})
		talk(t, n, nil)
		if _, next, on := n.Store().Feed(); on || next != 1 {
			t.Errorf("the feed is on: %v, and has %d items", on, next-1)
		}
	})
}
