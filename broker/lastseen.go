package broker

import (
	"maps"
	"sync"
	"time"

	"github.com/madang-chat/madang/storage"
)

// Client libraries without a stored session repeat a $last/{n}/ filter when they reconnect. The broker reports what they
// missed before the last n entries (broker/delivery/missed.go). So each node remembers until when it had such a device,
// and a node that accepts the device asks the others with its claim.
//
// A node that restarts or is lost forgets its devices. For a minute afterwards each device without a stored session
// counts as one of them.
const (
	maxSeen   = 50_000           // devices in each of the two maps
	forgotten = time.Minute      // how long a node's devices may take to reconnect
	unnoticed = 10 * time.Second // how long a node may be gone before its answers are missed
	inTransit = 5 * time.Second  // entries sent so shortly before the last packet of an interrupted client may be lost
)

// lastSeen has the log times (ms) until which devices were connected. When recent is full it replaces older, which drops
// the devices that left first. It is safe for concurrent use.
type lastSeen struct {
	mu            sync.Mutex
	recent, older map[storage.SessionID]int64
	answers       int   // of other nodes to the last claim
	forgotAt      int64 // log time until which a node had devices that no node remembers, 0 = none
}

func (l *lastSeen) put(id storage.SessionID, at int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.recent == nil || len(l.recent) >= maxSeen {
		l.recent, l.older = map[storage.SessionID]int64{}, l.recent
	}
	l.recent[id] = at
}

// get returns until when a device was connected to this node, 0 if it is not known.
func (l *lastSeen) get(id storage.SessionID) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(l.recent[id], l.older[id])
}

// forget records that devices which were connected until at are not remembered.
func (l *lastSeen) forget(at int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.forgotAt = max(at, 1)
}

func (l *lastSeen) forgetNamespace(ns string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isGone := func(id storage.SessionID, _ int64) bool { return id.NS == ns }
	maps.DeleteFunc(l.recent, isGone)
	maps.DeleteFunc(l.older, isGone)
}

// answered takes the number of nodes that answered a claim. If it is lower than before, a node may have been lost.
func (l *lastSeen) answered(n int, now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n < l.answers {
		l.forgotAt = max(now-unnoticed.Milliseconds(), 1)
	}
	l.answers = n
}

// unknown returns until when a device may have been connected that no node remembers, 0 = it was not.
func (l *lastSeen) unknown(now int64) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now-l.forgotAt > forgotten.Milliseconds() {
		return 0
	}
	return l.forgotAt
}

// remember records until when the device of c was connected. Only devices that ask for the last entries of a room need
// it.
func (b *Broker) remember(c *client) {
	if !c.replays || c.Stored || c.unnamed {
		return
	}
	at := b.cfg.Store.Now() - (b.clock.Exact() - c.LastRead.Load()) - 1 // rounded down: a gap may begin too early, but not too late
	if !c.sentDisconnect.Load() {
		at -= inTransit.Milliseconds()
	}
	b.lastSeen.put(c.Session, max(at, 1))
}

// loadLastSeen sets until when the device of c was connected before. claim has set what other nodes know.
func (b *Broker) loadLastSeen(c *client) {
	if c.Stored || c.unnamed {
		return
	}
	if c.LastSeen = max(c.LastSeen, b.lastSeen.get(c.Session)); c.LastSeen == 0 {
		c.LastSeen = b.lastSeen.unknown(b.cfg.Store.Now())
	}
}
