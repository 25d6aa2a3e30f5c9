package broker

import (
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// A publish above the quota waits (delayed.go), so a flood of messages needs no further defence. Packets that have no
// effect are a flood too, if a client sends them above its limits: refused messages, repetitions, SUBSCRIBEs without end.
// For each of them the client is read more slowly, and in the end it is disconnected. Its library may repeat the same
// packet for ever, and other clients must not notice.
//
// Only time without such a packet resets the count. Other packets in between do not, since the slow reading itself
// refills the quota. The count belongs to the device, not to the connection, because such a library also reconnects at
// once.
const (
	refusalPause     = 5 * time.Millisecond // added with each useless packet
	maxRefusalPause  = time.Second
	refusalsExpire   = 30 * time.Second // time without a useless packet that resets the count and lets the device connect
	cleanCounts      = 10_000           // devices counted; above it those whose count has expired are removed
	maxCounts        = 100_000          // most devices counted; further ones are counted by connection
	controlPerSecond = 50               // packets a second that are not messages: SUBSCRIBE, AUTH, repeated QoS 2 publishes
	controlBurst     = 1000             // such packets at once, or as many as a session may have filters
)

// refusalCount counts the useless packets of a device above its limits. It is safe for concurrent use.
type refusalCount struct {
	mu   sync.Mutex
	n    int
	last int64 // coarse ms of the last one
}

// add counts a useless packet and returns the new count.
func (f *refusalCount) add(now int64) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.expiredLocked(now) {
		f.n = 0
	}
	f.n++
	f.last = now
	return f.n
}

// remaining returns how much longer the device is refused, 0 when it may connect.
func (f *refusalCount) remaining(now int64, limit int) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.n < limit || f.expiredLocked(now) {
		return 0
	}
	return refusalsExpire - time.Duration(now-f.last)*time.Millisecond
}

// expiredLocked reports whether the count has expired.
func (f *refusalCount) expiredLocked(now int64) bool {
	return now-f.last >= refusalsExpire.Milliseconds()
}

// refusalCounts has the counts of a node, by device. The zero value is empty.
type refusalCounts struct {
	size atomic.Int64 // size of the map; it is nearly always 0, and then a CONNECT takes no lock

	mu       sync.Mutex
	byDevice map[storage.SessionID]*refusalCount
	cleanAt  int // size at which expired counts are removed next
}

// get returns the count of a device. It continues an existing one.
func (s *refusalCounts) get(device storage.SessionID, now int64) *refusalCount {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := s.byDevice[device]; f != nil {
		return f
	}
	f := &refusalCount{last: now}
	if len(s.byDevice) >= max(s.cleanAt, cleanCounts) {
		for d, old := range s.byDevice {
			old.mu.Lock()
			if old.expiredLocked(now) {
				delete(s.byDevice, d)
			}
			old.mu.Unlock()
		}
		s.cleanAt = 2 * len(s.byDevice)
	}
	if len(s.byDevice) < maxCounts {
		if s.byDevice == nil {
			s.byDevice = map[storage.SessionID]*refusalCount{}
		}
		s.byDevice[device] = f
	}
	s.size.Store(int64(len(s.byDevice)))
	return f
}

// blockedFor returns how much longer a device is refused after it was disconnected for flooding.
func (s *refusalCounts) blockedFor(device storage.SessionID, now int64, limit int) time.Duration {
	if limit <= 0 || s.size.Load() == 0 {
		return 0
	}
	s.mu.Lock()
	f := s.byDevice[device]
	s.mu.Unlock()
	if f == nil {
		return 0
	}
	return f.remaining(now, limit)
}

// checkFlood refuses the CONNECT of a device that was recently disconnected for flooding. Guests get a new device
// each time, so it does not apply to them.
func (b *Broker) checkFlood(id auth.Identity, clientID string) *problem.Problem {
	if id.Guest {
		return nil
	}
	device := storage.SessionID{NS: id.Namespace, User: id.User, Client: clientID}
	wait := b.refusalCounts.blockedFor(device, b.now(), b.limits().FloodRefusals)
	if wait <= 0 {
		return nil
	}
	return problem.Over(problem.RateLimited, limit.FloodRefusals,
		"This device was disconnected, because it kept sending above its limits; try again later.").After(wait)
}

// flood is the count of a device as one of its connections uses it. It is safe for concurrent use.
type flood struct {
	count atomic.Int32 // useless packets of the device, 0 = none lately
	due   atomic.Bool  // the reader must delay the next packet

	mu          sync.Mutex
	device      *refusalCount // nil = none on this connection
	countedAt   int64         // coarse ms of the last useless packet
	lastPublish uint64        // hash of the last publish that was checked
}

// countUseless counts a publish without effect if the client is above its quota, or was a moment ago. A publish has no
// effect if it was refused, or if it repeats the last one and can be recognised by its cid or by DUP. Otherwise endless
// repetition would cost as much as the quota allows.
func (c *client) countUseless(p *publication) {
	f := &c.flood
	if !p.delayed && f.count.Load() == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if c.b.now()-f.countedAt >= refusalsExpire.Milliseconds() {
		f.count.Store(0)
	}
	h := maphash.Bytes(c.b.hashSeed, p.Payload) ^ maphash.String(c.b.hashSeed, p.Topic)
	again := h == f.lastPublish
	f.lastPublish = h
	useless := p.refusal != nil || again && (p.Dup || p.answer.CID != "")
	if useless && (p.delayed || again && f.count.Load() > 0) {
		c.countRefusalLocked()
	}
}

// countControl counts a packet that is not a message but costs about as much. Above the rate the client still gets its
// answers, but is read more slowly, as if the packet were a refused message. A client without a quota has no limit
// here either.
func (c *client) countControl() {
	if !c.quota.Limited() {
		return
	}
	if c.controlRate == nil {
		l := c.b.limits()
		burst := max(controlBurst, l.FiltersPerSession)
		if c.mayUsePlain() {
			burst = max(burst, l.PlainFilters)
		}
		c.controlRate = rate.NewLimiter(controlPerSecond, burst)
	}
	if !c.controlRate.AllowN(clock.Now(), 1) {
		c.flood.mu.Lock()
		defer c.flood.mu.Unlock()
		c.countRefusalLocked()
	}
}

// countRefusalLocked counts a useless packet. c.flood.mu must be held.
func (c *client) countRefusalLocked() {
	f := &c.flood
	if f.device == nil {
		device := c.Session
		if c.unnamed {
			device.Client = "" // the next connection gets another client id
		}
		f.device = c.b.refusalCounts.get(device, c.b.now())
	}
	f.countedAt = c.b.now()
	f.count.Store(int32(f.device.add(f.countedAt)))
	f.due.Store(true)
}

// throttle delays the next packet of a client that sent a useless one above its limits. It returns an error when the
// client must be disconnected. The reader calls it.
func (c *client) throttle() error {
	if !c.flood.due.Load() {
		return nil
	}
	n := int(c.flood.count.Load())
	if most := c.b.limits().FloodRefusals; most > 0 && n >= most {
		c.b.stats.flooded.Add(1)
		c.stopDelayed()
		ctx, cancel := context.WithTimeout(c.Context, delivery.DisconnectGrace) // first send the answers to the packets that were read
		defer cancel()
		c.Answers.Wait(ctx)
		return c.overLimit(limit.FloodRefusals, frame.ReasonRate, "%d messages were refused; slow down", n)
	}
	c.flood.due.Store(false)
	c.noteThrottled(limit.FloodRefusals)
	c.throttled.Add(1)
	defer c.pauseReading()()
	t := time.NewTimer(min(time.Duration(n)*refusalPause, maxRefusalPause))
	defer t.Stop()
	select {
	case <-t.C:
	case <-c.Context.Done():
	}
	return nil
}
