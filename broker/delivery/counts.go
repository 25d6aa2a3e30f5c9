package delivery

import (
	"math"
	"slices"
	"sync/atomic"
)

// Counts has the figures of delivery for one client. The worker writes them, and any goroutine may read them.
type Counts struct {
	Sent    atomic.Uint64 // PUBLISH packets queued to it
	Refused atomic.Uint32 // its publishes that were answered with a refusal
	Lag     atomic.Uint32 // entries that wait for its window or socket, at most a second old
}

// countSent counts PUBLISH packets that are queued to a client.
func (w *worker) countSent(c *Subscriber, packets, bytes, payloadBytes int) {
	w.sent.add(packets, packets, bytes, payloadBytes)
	c.Counts.Sent.Add(uint64(packets))
}

// watchLag makes the worker measure the lag of a client whose window or socket is full, until it has caught up.
func (w *worker) watchLag(c *Subscriber) {
	if !c.isLagWatched {
		c.isLagWatched, w.lagWatched = true, append(w.lagWatched, c)
	}
}

// measureLags updates the lag of the watched clients. It runs once a second.
func (w *worker) measureLags() {
	w.lagWatched = slices.DeleteFunc(w.lagWatched, func(c *Subscriber) bool {
		lag := c.entriesBehind()
		c.Counts.Lag.Store(uint32(min(lag, math.MaxUint32)))
		c.isLagWatched = lag > 0
		return !c.isLagWatched
	})
	w.laggingClients.Store(int64(len(w.lagWatched)))
}

// entriesBehind returns how many entries of rooms and of the log of plain topics the client has not been offered yet.
func (c *Subscriber) entriesBehind() (n uint64) {
	if c.detached {
		return 0
	}
	for _, cur := range c.behind {
		if cur.behind && !cur.noAccess && cur.room.swept >= cur.next {
			n += cur.room.swept + 1 - cur.next
		}
	}
	if c.plain != nil {
		n += c.plain.Lag()
	}
	return n
}

// Lagging returns the number of clients with a lag.
func (p *Pool) Lagging() (n int64) {
	for _, w := range p.workers {
		n += w.laggingClients.Load()
	}
	return n
}
