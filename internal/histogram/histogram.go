// Package histogram counts durations in fixed buckets. A sample costs two atomic additions, and the zero value is ready
// for use, so the path of a message can afford it.
package histogram

import (
	"math/bits"
	"sync/atomic"
	"time"
)

// Buckets is the number of buckets with an upper bound. The bounds double from 0.25 ms to 16.384 s.
const Buckets = 17

const smallest = 250 * time.Microsecond

// Bound returns the longest duration that a bucket counts.
func Bound(bucket int) time.Duration { return smallest << bucket }

// Histogram counts durations. It is safe for concurrent use.
type Histogram struct {
	counts [Buckets + 1]atomic.Uint64
	micros atomic.Uint64 // the sum in nanoseconds could overflow within the life of a node
}

// Observe counts a duration.
func (h *Histogram) Observe(d time.Duration) {
	d = max(d, 1)
	h.counts[min(bits.Len64(uint64((d-1)/smallest)), Buckets)].Add(1)
	h.micros.Add(uint64(d.Microseconds()))
}

// Snapshot is the state of a Histogram at one time.
type Snapshot struct {
	Counts  [Buckets + 1]uint64 // not cumulative; the last bucket has the durations above all bounds
	Seconds float64             // sum of all durations
}

// Snapshot returns the current counts.
func (h *Histogram) Snapshot() (s Snapshot) {
	for i := range h.counts {
		s.Counts[i] = h.counts[i].Load()
	}
	s.Seconds = float64(h.micros.Load()) / 1e6
	return s
}

// Count returns the number of durations.
func (s Snapshot) Count() (n uint64) {
	for _, count := range s.Counts {
		n += count
	}
	return n
}

// Since returns the durations that were counted after an earlier snapshot.
func (s Snapshot) Since(earlier Snapshot) Snapshot {
	for i := range s.Counts {
		s.Counts[i] -= earlier.Counts[i]
	}
	s.Seconds -= earlier.Seconds
	return s
}

// Quantile estimates a quantile above 0 by linear interpolation in its bucket, as Prometheus does. It returns 0 without
// samples, and at most the highest bound.
func (s Snapshot) Quantile(q float64) time.Duration {
	rank := q * float64(s.Count())
	if rank == 0 {
		return 0
	}
	var lower time.Duration
	for i := range Buckets {
		count := float64(s.Counts[i])
		if rank <= count {
			return lower + time.Duration(float64(Bound(i)-lower)*rank/count)
		}
		rank, lower = rank-count, Bound(i)
	}
	return lower
}
