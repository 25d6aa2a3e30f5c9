//go:build linux

package bench

import (
	"math"
	"math/bits"
	"slices"
	"time"
)

// subBuckets is the number of buckets per power of two. So a percentile is at most 1/64 above the true value.
const subBuckets = 64

// histogram counts durations in buckets whose width grows with the value. The zero value is empty.
type histogram struct {
	counts [subBuckets * (64 - 5)]uint64
	n      uint64
	max    int64
}

func (h *histogram) add(ns int64) {
	ns = max(ns, 0)
	h.counts[bucket(ns)]++
	h.n++
	h.max = max(h.max, ns)
}

func bucket(ns int64) int {
	v := uint64(ns)
	if v < subBuckets {
		return int(v)
	}
	shift := bits.Len64(v) - 7 // keeps 7 bits, of which the first is set
	return subBuckets*shift + int(v>>shift)
}

// upper returns the largest value of a bucket.
func upper(i int) int64 {
	if i < 2*subBuckets {
		return int64(i)
	}
	shift := i/subBuckets - 1
	return int64(uint64(i-subBuckets*shift+1)<<shift - 1)
}

// quantile returns the duration that a share q of all durations does not exceed, or 0 if the histogram is empty.
func (h *histogram) quantile(q float64) time.Duration {
	want := uint64(math.Ceil(q * float64(h.n)))
	var seen uint64
	for i, c := range h.counts {
		if seen += c; seen >= want && c > 0 {
			return time.Duration(min(upper(i), h.max))
		}
	}
	return time.Duration(h.max)
}

// Latency contains percentiles in milliseconds.
type Latency struct {
	P50  float64 `json:"p50"`
	P90  float64 `json:"p90"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p99.9"`
	Max  float64 `json:"max"`
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func (h *histogram) latency() *Latency {
	if h.n == 0 {
		return nil
	}
	return &Latency{
		P50: ms(h.quantile(0.5)), P90: ms(h.quantile(0.9)), P99: ms(h.quantile(0.99)),
		P999: ms(h.quantile(0.999)), Max: ms(time.Duration(h.max)),
	}
}

// openSeconds is the number of seconds for which a p99Series keeps histograms. Each has 30 KB.
const openSeconds = 60

// p99Series has the p99 of each second of a run. The zero value is empty.
type p99Series struct {
	closed []time.Duration // p99 of the first seconds
	open   []*histogram    // of the seconds after those
}

// add counts a duration of ns for the second that contains the time at. A duration for a closed second is a minute
// late. It replaces a lower p99, so that the series never hides it.
func (s *p99Series) add(at, ns int64) {
	second := int(at / int64(time.Second))
	for len(s.closed)+len(s.open) <= second {
		if len(s.open) == openSeconds {
			s.closed, s.open = append(s.closed, s.open[0].quantile(0.99)), slices.Delete(s.open, 0, 1)
		}
		s.open = append(s.open, new(histogram))
	}
	if second < len(s.closed) {
		s.closed[second] = max(s.closed[second], time.Duration(ns))
		return
	}
	s.open[second-len(s.closed)].add(ns)
}

// milliseconds returns the p99 of each second, or 0 for a second without a duration.
func (s *p99Series) milliseconds() (all []float64) {
	for _, p99 := range s.closed {
		all = append(all, ms(p99))
	}
	for _, h := range s.open {
		all = append(all, ms(h.quantile(0.99)))
	}
	return all
}
