package app

import (
	"sync"
	"time"

	"github.com/madang-chat/madang/storage"
)

// A node clears a deleted namespace from its memory after Apply. It admits nobody to the namespace until that is done,
// so all that it clears belongs to the former owner.

// clearingWait is how long a login waits for the clearing of its namespace.
const clearingWait = 3 * time.Second

// namespaceLife changes when the deletion of a namespace begins, when it ends, and when the name is served again.
type namespaceLife struct {
	creation  storage.Creation
	isDropped bool
}

func lifeOf(p *storage.Placement) namespaceLife { return namespaceLife{p.Creation, p.IsDropped} }

// clearedLives has the life for which each namespace was last cleared. It is safe for concurrent use.
type clearedLives struct {
	byName  sync.Map // of namespaceLife
	mu      sync.Mutex
	changed chan struct{}
}

func (c *clearedLives) get(ns string) namespaceLife {
	value, _ := c.byName.Load(ns)
	life, _ := value.(namespaceLife)
	return life
}

func (c *clearedLives) set(ns string, life namespaceLife) {
	c.byName.Store(ns, life)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}

// nextChange returns a channel that the next set closes.
func (c *clearedLives) nextChange() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return c.changed
}

// isCleared reports whether this node's memory has nothing of a former owner of a namespace.
func (a *App) isCleared(ns string) bool {
	p := a.store.Placement(ns)
	return !p.IsServed() || a.cleared.get(ns) == lifeOf(&p)
}

// awaitCleared waits until isCleared, for clearingWait at most.
func (a *App) awaitCleared(ns string) bool {
	if a.isCleared(ns) {
		return true
	}
	deadline := time.NewTimer(clearingWait)
	defer deadline.Stop()
	for changed := a.cleared.nextChange(); !a.isCleared(ns); changed = a.cleared.nextChange() {
		select {
		case <-changed:
		case <-deadline.C:
			return false
		}
	}
	return true
}

// forgetDeletedNamespaces removes deleted namespaces from this node's memory, until the node stops. It does so at each
// step of a deletion, since refused logins leave new traces. It compares placements, because a snapshot names no
// deletion.
func (a *App) forgetDeletedNamespaces() {
	watch := a.store.WatchFor(func(ch *storage.Changes) bool { return ch.Placed || ch.Reset })
	defer watch.Close()
	for {
		for _, ns := range a.store.PlacedNamespaces() {
			if p := a.store.Placement(ns); lifeOf(&p) != a.cleared.get(ns) {
				a.forgetNamespace(ns, &p)
			}
		}
		select {
		case <-watch.Wake():
		case <-a.ctx.Done():
			return
		}
	}
}

func (a *App) forgetNamespace(ns string, p *storage.Placement) {
	a.cleared.set(ns, namespaceLife{p.Creation, true}) // below level 5, the next life equals the last one
	a.broker.ForgetNamespace(ns, p)                    // first, since the end of a connection leaves traces
	a.streams.ForgetNamespace(ns)
	a.uploads.ForgetNamespace(ns)
	a.events.ForgetNamespace(ns)
	a.cleared.set(ns, lifeOf(p))
}
