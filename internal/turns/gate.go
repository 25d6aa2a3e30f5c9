package turns

import (
	"container/heap"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/lru"
)

// rememberedOwners bounds the owners whose last turn a Gate knows. A forgotten owner counts as one that never had a turn.
const rememberedOwners = 1 << 14

// Gate lets owners pass one at a time while a queue behind it is full. The owner whose last turn is longest ago passes
// first. So owners with a backlog take turns, and an owner who rarely comes overtakes them. It is safe for concurrent
// use.
//
// The gate has no goroutine. One waiter, the front, waits for space, and then wakes the next one.
type Gate[K comparable] struct {
	space   func() <-chan struct{}
	began   time.Time
	isInUse atomic.Bool // there is a front; written under mu
	last    *lru.Map[K, Moment]

	mu       sync.Mutex
	owners   map[K]*gateOwner[K] // those with waiters behind the front
	order    gateOrder[K]
	arrivals uint64        // orders owners whose last turns are equally old
	frontAt  time.Time     // when the front began to wait for space
	waited   time.Duration // by all earlier fronts
}

// Moment is a time in seconds since the creation of a Gate, plus one; 0 means never.
type Moment = uint32

type gateOwner[K comparable] struct {
	key      K
	lastTurn Moment
	arrival  uint64
	waiters  []chan struct{} // oldest first
	index    int             // in Gate.order
}

// NewGate returns a gate for a queue. space returns nil while that queue has space, and otherwise a channel that is
// closed when it has space again.
func NewGate[K comparable](space func() <-chan struct{}) *Gate[K] {
	return &Gate[K]{space: space, began: clock.Now(), last: lru.New[K, Moment](rememberedOwners)}
}

// Now returns the present Moment.
func (g *Gate[K]) Now() Moment { return Moment(clock.Since(g.began)/time.Second) + 1 }

// IsOpen reports whether a caller may pass without Await.
func (g *Gate[K]) IsOpen() bool { return !g.isInUse.Load() && g.space() == nil }

// Wait describes one call of Await.
type Wait[K comparable] struct {
	Owner    K
	LastTurn Moment // when the caller last passed, also through the open gate; the gate knows only earlier Awaits

	// Continue is called after each Interval. It ends the wait by returning false.
	Continue func() bool
	Interval time.Duration
}

// Await returns true when the caller may pass, and false if ctx or w.Continue has ended the wait.
func (g *Gate[K]) Await(ctx context.Context, w Wait[K]) bool {
	ticker := time.NewTicker(w.Interval)
	defer ticker.Stop()
	await := func(event <-chan struct{}) bool {
		for {
			select {
			case <-event:
				return true
			case <-ctx.Done():
				return false
			case <-ticker.C:
				if !w.Continue() {
					return false
				}
			}
		}
	}
	if atFront := g.enter(w); atFront != nil && !await(atFront) {
		g.leave(w.Owner, atFront)
		return false
	}
	defer g.advance()
	if space := g.space(); space != nil && !await(space) {
		return false
	}
	now := g.Now()
	g.last.Update(w.Owner, func(Moment, bool) Moment { return now })
	return true
}

// enter returns a channel that is closed when the caller is the front, or nil if it is the front already.
func (g *Gate[K]) enter(w Wait[K]) chan struct{} {
	remembered, _ := g.last.Get(w.Owner)
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.isInUse.Swap(true) {
		g.frontAt = clock.Now()
		return nil
	}
	o := g.owners[w.Owner]
	if o == nil {
		g.arrivals++
		o = &gateOwner[K]{key: w.Owner, lastTurn: max(w.LastTurn, remembered), arrival: g.arrivals}
		if g.owners == nil {
			g.owners = map[K]*gateOwner[K]{}
		}
		g.owners[w.Owner] = o
		heap.Push(&g.order, o)
	}
	atFront := make(chan struct{})
	o.waiters = append(o.waiters, atFront)
	return atFront
}

// leave removes a waiter that gives up. If it has just become the front, the next one follows.
func (g *Gate[K]) leave(key K, atFront chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	select {
	case <-atFront:
		g.advanceLocked()
	default:
		o := g.owners[key]
		o.waiters = slices.DeleteFunc(o.waiters, func(c chan struct{}) bool { return c == atFront })
		g.updateLocked(o)
	}
}

func (g *Gate[K]) advance() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.advanceLocked()
}

// advanceLocked makes the next waiter the front.
func (g *Gate[K]) advanceLocked() {
	now := clock.Now()
	g.waited, g.frontAt = g.waited+now.Sub(g.frontAt), now
	if len(g.order) == 0 {
		g.owners, g.order = nil, nil // Both keep the memory of their largest size.
		g.isInUse.Store(false)
		return
	}
	o := g.order[0]
	close(o.waiters[0])
	g.arrivals++
	o.waiters, o.lastTurn, o.arrival = o.waiters[1:], g.Now(), g.arrivals
	g.updateLocked(o)
}

func (g *Gate[K]) updateLocked(o *gateOwner[K]) {
	if len(o.waiters) > 0 {
		heap.Fix(&g.order, o.index)
		return
	}
	heap.Remove(&g.order, o.index)
	delete(g.owners, o.key)
}

// Stalled returns for how long callers have waited without any of them passing.
func (g *Gate[K]) Stalled() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.stalledLocked()
}

func (g *Gate[K]) stalledLocked() time.Duration {
	if !g.isInUse.Load() {
		return 0
	}
	return clock.Since(g.frontAt)
}

// Busy returns the total time during which any caller has waited.
func (g *Gate[K]) Busy() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.waited + g.stalledLocked()
}

// gateOrder is a heap with the next owner first.
type gateOrder[K comparable] []*gateOwner[K]

func (h gateOrder[K]) Len() int { return len(h) }

func (h gateOrder[K]) Less(i, j int) bool {
	if h[i].lastTurn != h[j].lastTurn {
		return h[i].lastTurn < h[j].lastTurn
	}
	return h[i].arrival < h[j].arrival
}

func (h gateOrder[K]) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *gateOrder[K]) Push(x any) {
	o, _ := x.(*gateOwner[K])
	o.index = len(*h)
	*h = append(*h, o)
}

func (h *gateOrder[K]) Pop() any {
	last := len(*h) - 1
	o := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return o
}
