package outbound

import (
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// A Breaker opens after BreakerFailures consecutive failures, and allows the next request after BreakerPause.
const (
	BreakerFailures = 5
	BreakerPause    = 5 * time.Second
)

// Breaker pauses the requests to a service that does not answer. The zero value is closed. It is safe for concurrent use.
type Breaker struct {
	mu          sync.Mutex
	failures    int
	pausedUntil time.Time
	isProbing   bool // one request tests whether the service answers again
}

// Allow reports whether a request may be made now. An open breaker allows one at a time. Record or Abandon must follow.
func (b *Breaker) Allow() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failures < BreakerFailures {
		return true
	}
	if b.isProbing || clock.Now().Before(b.pausedUntil) {
		return false
	}
	b.isProbing = true
	return true
}

// Record records whether a request was answered, and reports whether that has opened or closed the breaker.
func (b *Breaker) Record(isAnswered bool) (hasChanged bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isProbing = false
	if isAnswered {
		hasChanged, b.failures = b.failures >= BreakerFailures, 0
		return hasChanged
	}
	if b.failures++; b.failures >= BreakerFailures {
		b.pausedUntil = clock.Now().Add(BreakerPause)
	}
	return b.failures == BreakerFailures
}

// Abandon ends a request that its caller has cancelled. It counts neither as an answer nor as a failure.
func (b *Breaker) Abandon() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isProbing = false
}

// IsOpen reports whether requests are paused.
func (b *Breaker) IsOpen() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.failures >= BreakerFailures
}
