package broker

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
)

// troubleTime keeps short changes out of the log. A client is slow when it was behind for so long, and no longer throttled
// when nothing was delayed for so long.
const troubleTime = 5 * time.Second

// troubles has the clients that are throttled or behind. The zero value is empty.
type troubles struct {
	mu        sync.Mutex
	throttled map[*client]*throttling
	behind    map[*client]*lagging
}

type throttling struct {
	began, last int64     // ms of Broker.now
	limit       limit.Key // that delayed the first packet
	lastLimit   limit.Key
	before      uint64 // delayed packets of the client before it began
}

type lagging struct {
	began    int64
	isLogged bool
	mostLag  uint64
}

// noteThrottled records that a limit delays a packet of the client. Call it before the packet is counted.
func (c *client) noteThrottled(by limit.Key) {
	t, now := &c.b.troubles, c.b.now()
	if c.b.cfg.Events == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.throttled[c]; known != nil {
		known.last, known.lastLimit = now, by
		return
	}
	if t.throttled == nil {
		t.throttled = map[*client]*throttling{}
	}
	t.throttled[c] = &throttling{began: now, last: now, limit: by, before: c.counts().Throttled}
	e := c.Event(logs.ClientThrottled)
	e.SetLimit(by)
	c.b.cfg.Events.Record(e)
}

// inspectTroubles records which clients have become slow, and whose troubles have ended. It runs once a second.
func (b *Broker) inspectTroubles() {
	var clients []*client
	if b.cfg.Events != nil && b.pool.Lagging() > 0 {
		b.mu.Lock()
		clients = slices.Collect(maps.Keys(b.clients))
		b.mu.Unlock()
		clients = slices.DeleteFunc(clients, func(c *client) bool { return c.Counts.Lag.Load() == 0 })
	}
	t, now := &b.troubles, b.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range clients {
		if t.behind[c] == nil && c.Context.Err() == nil {
			if t.behind == nil {
				t.behind = map[*client]*lagging{}
			}
			t.behind[c] = &lagging{began: now}
		}
	}
	for c, l := range t.behind {
		counts := c.counts()
		l.mostLag = max(l.mostLag, counts.Lag)
		switch {
		case counts.Lag == 0:
			c.endLaggingLocked()
		case !l.isLogged && now-l.began >= troubleTime.Milliseconds():
			l.isLogged = true
			c.recordLag(logs.ClientSlow, l)
		}
	}
	for c, known := range t.throttled {
		if now-known.last >= troubleTime.Milliseconds() {
			c.endThrottlingLocked()
		} else if known.last-known.began >= troubleTime.Milliseconds() {
			addVictim := b.cfg.Refusals.AddVictim
			if c.Identity().Guest {
				addVictim = b.cfg.Refusals.AddGuestVictim
			}
			addVictim(known.lastLimit, c.Conn.Client(), c.Identity().Login())
		}
	}
}

// endTroubles ends the troubles of a client whose connection has ended.
func (c *client) endTroubles() {
	c.b.troubles.mu.Lock()
	defer c.b.troubles.mu.Unlock()
	c.endThrottlingLocked()
	c.endLaggingLocked()
}

func (c *client) endThrottlingLocked() {
	known := c.b.troubles.throttled[c]
	if known == nil {
		return
	}
	delete(c.b.troubles.throttled, c)
	e := c.Event(logs.ClientThrottledEnd)
	e.SetLimit(known.limit)
	e.Seconds, e.Throttled = (known.last-known.began)/1000, c.counts().Throttled-known.before
	c.b.cfg.Events.Record(e)
}

func (c *client) endLaggingLocked() {
	l := c.b.troubles.behind[c]
	delete(c.b.troubles.behind, c)
	if l != nil && l.isLogged {
		c.recordLag(logs.ClientSlowEnd, l)
	}
}

func (c *client) recordLag(name string, l *lagging) {
	e := c.Event(name)
	e.Seconds, e.Lag, e.Queued = (c.b.now()-l.began)/1000, l.mostLag, c.counts().Queued
	c.b.cfg.Events.Record(e)
}

// AddConnectedUsers adds the users and guests who are connected from each origin to its set.
func (b *Broker) AddConnectedUsers(byOrigin map[netip.Addr]limit.Users) {
	b.mu.Lock()
	clients := slices.Collect(maps.Keys(b.clients))
	b.mu.Unlock()
	for _, c := range clients {
		if users := byOrigin[limit.OriginOf(c.Conn.Client())]; users != nil {
			users.Add(c.Identity().Login())
		}
	}
}
