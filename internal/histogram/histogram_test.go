package histogram

import (
	"testing"
	"time"
)

func TestBucketsIncludeTheirBound(t *testing.T) {
	want := map[time.Duration]int{-1: 0, 0: 0, time.Hour: Buckets}
	for i := range Buckets {
		want[Bound(i)], want[Bound(i)+1] = i, i+1
	}
	for d, bucket := range want {
		var h Histogram
		h.Observe(d)
		if s := h.Snapshot(); s.Counts[bucket] != 1 || s.Count() != 1 {
			t.Errorf("%v is not in bucket %d: %v", d, bucket, s.Counts)
		}
	}
}

func TestQuantileOfAnInterval(t *testing.T) {
	var h Histogram
	h.Observe(time.Hour)
	before := h.Snapshot()
	if got := before.Quantile(0.99); got != Bound(Buckets-1) {
		t.Errorf("above all bounds: %v", got)
	}
	if got := before.Since(before).Quantile(0.99); got != 0 {
		t.Errorf("without samples: %v", got)
	}
	for _, ms := range []time.Duration{1, 1, 6, 6} {
		h.Observe(ms * time.Millisecond)
	}
	if got := h.Snapshot().Since(before).Quantile(0.75); got != 6*time.Millisecond {
		t.Errorf("the middle of the bucket from 4 to 8 ms: %v", got)
	}
}
