// Package backoff computes pauses that double after each failure. A caller that needs jitter adds its own.
package backoff

import "time"

// Pause returns first, doubled the given number of times, but at most limit. It suits a caller that stores a count of
// failures.
func Pause(first, limit time.Duration, doublings int) time.Duration {
	if first > limit>>doublings {
		return limit
	}
	return first << doublings
}

// Backoff counts the consecutive failures of one loop. It is not safe for concurrent use.
type Backoff struct {
	first, limit time.Duration
	failures     int
}

// New returns a Backoff whose pauses grow from first to limit.
func New(first, limit time.Duration) Backoff { return Backoff{first: first, limit: limit} }

// Next counts a failure and returns the pause after it.
func (b *Backoff) Next() time.Duration {
	b.failures++
	return Pause(b.first, b.limit, b.failures-1)
}

// Reset makes the next pause the first one again.
func (b *Backoff) Reset() { b.failures = 0 }
