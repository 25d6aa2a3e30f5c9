//go:build linux

package bench

import (
	"strings"
	"testing"
)

// TestReportMentionsRateLimits checks that slow acknowledgements get a hint, although the broker refused nothing.
func TestReportMentionsRateLimits(t *testing.T) {
	for median, want := range map[float64]bool{2: false, 20: true, 640: true} {
		r := Report{Acked: 150, AckLatency: &Latency{P50: median}}
		var b strings.Builder
		if err := r.Text(&b); err != nil || strings.Contains(b.String(), "rate limit") != want {
			t.Errorf("median of %v ms: %v\n%s", median, err, b.String())
		}
	}
}
