package turns

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fullQueue is a queue that has space only for the caller that admit lets in.
type fullQueue struct {
	mu     sync.Mutex
	opened chan struct{}
}

func (q *fullQueue) space() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.opened == nil {
		q.opened = make(chan struct{})
	}
	return q.opened
}

func (q *fullQueue) admit() {
	q.mu.Lock()
	close(q.opened)
	q.opened = nil
	q.mu.Unlock()
	synctest.Wait()
}

// arrive starts a waiter, which reports its owner in passed. A lower-case owner has just used the queue, and
// the owner x adds three items in a turn.
func arrive(ctx context.Context, g *Gate[string], owner string, passed chan<- string) {
	w := Wait[string]{
		Owner: owner, Items: 1 + 2*strings.Count(owner, "x"),
		Continue: func() bool { return true }, Interval: time.Second,
	}
	if owner == strings.ToLower(owner) {
		w.LastUse = g.Now()
	}
	go func() {
		if g.Await(ctx, w) {
			passed <- owner
		}
	}()
	synctest.Wait()
}

func TestGateServesTheLightestOwnerFirst(t *testing.T) {
	for arrivals, want := range map[string]string{
		"aaaabcb": "abcabaa", "abcdQ": "aQbcd", "aQQQb": "aQbQQ", "xxxaaaaaa": "xaaaxaaax",
	} {
		synctest.Test(t, func(t *testing.T) {
			q, passed, got := new(fullQueue), make(chan string, 1), ""
			g := NewGate[string](q.space, func() int { return 1 })
			for _, owner := range arrivals {
				arrive(t.Context(), g, string(owner), passed)
			}
			for range arrivals {
				q.admit()
				owner := <-passed
				got += owner
				g.Added(1 + 2*strings.Count(owner, "x"))
				synctest.Wait()
			}
			if got != want {
				t.Errorf("%s pass as %s, want %s", arrivals, got, want)
			}
			if g.isInUse.Load() {
				t.Error("the gate stays in use")
			}
		})
	}
}

func TestGateSkipsWaitersThatGiveUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, passed := new(fullQueue), make(chan string, 1)
		g := NewGate[string](q.space, func() int { return 1 })
		impatient, giveUp := context.WithCancel(t.Context())
		for _, owner := range []string{"a", "b", "c"} {
			arrive(impatient, g, owner, passed)
		}
		arrive(t.Context(), g, "b", passed)
		giveUp()
		<-time.After(3 * time.Second)
		if g.Stalled() != 3*time.Second {
			t.Errorf("the gate has stalled for %v, want 3s", g.Stalled())
		}
		q.admit()
		if got := <-passed; got != "b" {
			t.Errorf("%s has passed, want b", got)
		}
		<-time.After(time.Minute)
		if g.Busy() != 3*time.Second {
			t.Errorf("the gate was busy for %v, want 3s", g.Busy())
		}
	})
}

// Callers add their items after they have passed, so the queue does not know of them at first.
func TestGatePassesNoMoreThanTheQueueHasRoomFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		passed := make(chan string, 10)
		g := NewGate[string](func() <-chan struct{} { return nil }, func() int { return 4 })
		for _, owner := range "abcdefghij" {
			arrive(t.Context(), g, string(owner), passed)
		}
		for _, want := range []int{4, 8, 10} {
			<-time.After(time.Minute)
			if len(passed) != want {
				t.Errorf("%d callers have passed, want %d", len(passed), want)
			}
			g.Added(4)
		}
	})
}
