package turns

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/lru"
	"github.com/madang-chat/madang/internal/priority"
	"github.com/madang-chat/madang/internal/wakeup"
)

// rememberedOwners bounds the owners whose usage a Gate knows. A forgotten owner counts as one that never had a turn.
const rememberedOwners = 1 << 14

// Gate lets owners pass one at a time while a queue behind it is full. Owners with a backlog get equal shares, and an
// owner who uses less than that share overtakes them. It is safe for concurrent use.
//
// This is start-time fair queuing. Each owner has a tag, and the lowest tag passes next. A turn sets the owner's tag
// to the highest tag served so far, plus the number of its items.
//
// The gate has no goroutine. One waiter, the front, waits for space, and then wakes the next one.
type Gate[K comparable] struct {
	space   func() <-chan struct{}
	free    func() int
	passing atomic.Int64  // items that have passed, and that the queue may not have yet
	added   chan struct{} // 1-buffered: passing has fallen
	began   time.Time
	isInUse atomic.Bool // there is a front; written under mu
	tags    *lru.Map[K, uint64]

	mu       sync.Mutex
	owners   map[K]*gateOwner[K] // those with waiters behind the front
	order    priority.Queue[*gateOwner[K]]
	served   uint64        // the highest tag that has had a turn
	arrivals uint64        // orders owners that are otherwise equal
	frontAt  time.Time     // when the front began to wait for space
	waited   time.Duration // by all earlier fronts
}

// Moment is a time in seconds since the creation of a Gate, plus one; 0 means never.
type Moment = uint32

type gateOwner[K comparable] struct {
	key     K
	tag     uint64
	lastUse Moment
	arrival uint64
	waiters []gateWaiter // oldest first
	priority.Place
}

type gateWaiter struct {
	atFront chan struct{}
	items   int
}

// NewGate returns a gate for a queue. space returns nil while that queue has space, and otherwise a channel that is
// closed when it has space again. free returns how many items the queue can take now.
func NewGate[K comparable](space func() <-chan struct{}, free func() int) *Gate[K] {
	return &Gate[K]{
		space: space, free: free, added: make(chan struct{}, 1), began: clock.Now(),
		tags: lru.New[K, uint64](rememberedOwners),
	}
}

// Now returns the present Moment.
func (g *Gate[K]) Now() Moment { return Moment(clock.Since(g.began)/time.Second) + 1 }

// IsOpen reports whether a caller may pass without Await.
func (g *Gate[K]) IsOpen() bool { return !g.isInUse.Load() && g.space() == nil }

// Wait describes one call of Await.
type Wait[K comparable] struct {
	Owner   K
	Items   int    // how many items the caller adds to the queue in this turn
	LastUse Moment // when the caller last added one; it orders equal tags, as when the queue has just become full

	// Continue is called after each Interval. It ends the wait by returning false.
	Continue func() bool
	Interval time.Duration
}

// Await returns true when the caller may pass, and false if ctx or w.Continue has ended the wait. A caller that has
// passed must add its items without waiting for anything, and then call Added.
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
	// The queue may seem to have space only because those who have passed are still on their way.
	for n := g.passing.Load(); n > 0 && n >= int64(g.free()); n = g.passing.Load() {
		if !await(g.added) {
			return false
		}
	}
	if space := g.space(); space != nil {
		if !await(space) {
			return false
		}
		// Goroutines that wake each other run before those that the network has woken. Without this yield, a saturated
		// node would let the readers of pings wait for a second. A yield in every turn would make the batches too small.
		runtime.Gosched()
	}
	g.passing.Add(int64(w.Items))
	return true
}

// Added ends a turn. items is its Wait.Items, even if the caller has added fewer.
func (g *Gate[K]) Added(items int) {
	g.passing.Add(-int64(items))
	wakeup.Send(g.added)
}

// enter returns a channel that is closed when the caller is the front, or nil if it is the front already.
func (g *Gate[K]) enter(w Wait[K]) chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	tag, _ := g.tags.Get(w.Owner)
	if !g.isInUse.Swap(true) {
		g.frontAt = clock.Now()
		g.chargeLocked(w.Owner, tag, w.Items)
		return nil
	}
	o := g.owners[w.Owner]
	if o == nil {
		g.arrivals++
		o = &gateOwner[K]{key: w.Owner, tag: tag, lastUse: w.LastUse, arrival: g.arrivals}
		if g.owners == nil {
			g.owners = map[K]*gateOwner[K]{}
		}
		g.owners[w.Owner] = o
		g.order.Add(o)
	}
	atFront := make(chan struct{})
	o.waiters = append(o.waiters, gateWaiter{atFront, w.Items})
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
		o.waiters = slices.DeleteFunc(o.waiters, func(w gateWaiter) bool { return w.atFront == atFront })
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
	close(o.waiters[0].atFront)
	g.arrivals++
	o.tag = g.chargeLocked(o.key, o.tag, o.waiters[0].items)
	o.waiters, o.lastUse, o.arrival = o.waiters[1:], g.Now(), g.arrivals
	g.updateLocked(o)
}

// chargeLocked counts a turn of an owner, and returns its new tag.
func (g *Gate[K]) chargeLocked(key K, tag uint64, items int) uint64 {
	g.served = max(g.served, tag)
	tag = g.served + uint64(items)
	g.tags.Update(key, func(uint64, bool) uint64 { return tag })
	return tag
}

func (g *Gate[K]) updateLocked(o *gateOwner[K]) {
	if len(o.waiters) > 0 {
		g.order.Fix(o)
		return
	}
	g.order.Remove(o)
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

// Before puts the owner with the next turn first.
func (o *gateOwner[K]) Before(b *gateOwner[K]) bool {
	return cmp.Or(cmp.Compare(o.tag, b.tag), cmp.Compare(o.lastUse, b.lastUse), cmp.Compare(o.arrival, b.arrival)) < 0
}
