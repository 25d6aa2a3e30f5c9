package gate

import (
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
)

const (
	// recordEvery keeps a busy backend from causing a message to the other nodes with each call.
	recordEvery = time.Hour
	backendTime = 24*time.Hour + 2*recordEvery // after the recorded use, which each of two nodes may round down
	maxBackends = 1024

	// A crowd can share the address of a backend, so only this many of its handshakes pass the queue.
	backendHandshakes = 20 // per second
	backendBurst      = 40
)

// Backends remembers the addresses that have used an API key within a day. It is safe for concurrent use. A nil
// Backends knows no address.
type Backends struct {
	onUse func(netip.Addr)

	mu       sync.Mutex
	byOrigin map[netip.Addr]*backend
}

type backend struct {
	usedAt     time.Time
	handshakes *rate.Limiter
}

// NewBackends returns an empty set. RecordUse calls onUse, which must not block, about once an hour for each address.
func NewBackends(onUse func(netip.Addr)) *Backends {
	return &Backends{onUse: onUse, byOrigin: map[netip.Addr]*backend{}}
}

// RecordUse records that a client of this node has presented a valid API key.
func (b *Backends) RecordUse(addr netip.Addr) {
	if b != nil && b.Add(addr, 0) {
		b.onUse(limit.OriginOf(addr))
	}
}

// Add records a use of that age, and reports whether it is news. In a full set it replaces the oldest address.
func (b *Backends) Add(addr netip.Addr, age time.Duration) bool {
	if !addr.IsValid() || age >= backendTime {
		return false
	}
	origin, usedAt := limit.OriginOf(addr), clock.Now().Add(-max(age, 0))
	b.mu.Lock()
	defer b.mu.Unlock()
	if known := b.byOrigin[origin]; known != nil {
		if usedAt.Sub(known.usedAt) < recordEvery {
			return false
		}
		known.usedAt = usedAt
		return true
	}
	b.byOrigin[origin] = &backend{usedAt, rate.NewLimiter(backendHandshakes, backendBurst)}
	if len(b.byOrigin) > maxBackends {
		oldest := origin
		for other, known := range b.byOrigin {
			if known.usedAt.Before(b.byOrigin[oldest].usedAt) {
				oldest = other
			}
		}
		delete(b.byOrigin, oldest)
	}
	return true
}

// Ages returns the time since the recorded use of each address.
func (b *Backends) Ages() map[netip.Addr]time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	ages := map[netip.Addr]time.Duration{}
	for origin, known := range b.byOrigin {
		if age := clock.Since(known.usedAt); age < backendTime {
			ages[origin] = age
		}
	}
	return ages
}

// TakeTurn reports whether a TLS handshake from an address may pass the queue, and counts it if so.
func (b *Backends) TakeTurn(addr netip.Addr) bool {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	known := b.byOrigin[limit.OriginOf(addr)]
	return known != nil && clock.Since(known.usedAt) < backendTime && known.handshakes.AllowN(clock.Now(), 1)
}
