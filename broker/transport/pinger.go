package transport

import (
	"sync"
	"sync/atomic"
	"time"
)

// pingSlots is the number of parts of the ping interval. In each part, one slot of the connections is pinged.
const pingSlots = 32

var pingFrame = []byte{0x80 | opPing, 0}

// pinger pings the WebSocket clients in browsers and closes those that sent nothing after two pings. One goroutine serves all
// connections; it runs only while there are connections.
type pinger struct {
	tick     time.Duration
	timeouts atomic.Int64

	mu    sync.Mutex
	slots [pingSlots]map[*Conn]struct{}
	now   int           // slot of the last tick
	n     int           // connections in all slots
	stop  chan struct{} // ends the running loop; nil when none runs
	loops sync.WaitGroup
}

func (p *pinger) init(interval time.Duration) { p.tick = max(interval/pingSlots, time.Millisecond) }

// add puts c in the current slot, so that its first ping comes after a whole interval.
func (p *pinger) add(c *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slots[p.now] == nil {
		p.slots[p.now] = make(map[*Conn]struct{})
	}
	p.slots[p.now][c] = struct{}{}
	c.ws.slot = p.now
	p.n++
	if p.stop == nil {
		stop := make(chan struct{})
		p.stop = stop
		p.loops.Go(func() { p.loop(stop) })
	}
}

func (p *pinger) remove(c *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.slots[c.ws.slot], c)
	p.n--
}

// wait ends the goroutine. All connections must have been removed.
func (p *pinger) wait() {
	p.mu.Lock()
	if p.stop != nil && p.n == 0 {
		close(p.stop)
		p.stop = nil
	}
	p.mu.Unlock()
	p.loops.Wait()
}

func (p *pinger) loop(stop chan struct{}) {
	t := time.NewTicker(p.tick)
	defer t.Stop()
	var due []*Conn
	for {
		select {
		case <-t.C:
		case <-stop:
			return
		}
		p.mu.Lock()
		if p.n == 0 {
			if p.stop == stop {
				p.stop = nil
			}
			p.mu.Unlock()
			return
		}
		p.now = (p.now + 1) % pingSlots
		for c := range p.slots[p.now] {
			due = append(due, c)
		}
		p.mu.Unlock()
		for _, c := range due {
			if !c.ping() {
				p.timeouts.Add(1)
				_ = c.Close()
			}
		}
		clear(due)
		due = due[:0]
	}
}

// ping sends a ping. It returns false when the client missed too many. Pings count as missed only while a goroutine
// or the poller reads: while the broker pauses reading, a pong would not be seen. They do not count while the
// socket is full either, because no ping is sent then; StalledFor covers that case.
func (c *Conn) ping() bool {
	ws := c.ws
	c.wmu.Lock()
	full := c.sending
	c.wmu.Unlock()
	if full {
		return true
	}
	if ws.hasRead.Swap(false) || !(ws.reading.Load() || c.isParked()) {
		ws.unanswered = 0
	}
	if ws.unanswered == maxMissedPings {
		return false
	}
	ws.unanswered++
	c.control(pingFrame)
	return true
}
