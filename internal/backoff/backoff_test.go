package backoff

import (
	"testing"
	"time"
)

func TestPausesDoubleUpToTheLimit(t *testing.T) {
	b := New(5*time.Second, time.Minute)
	for range 2 {
		want := 5 * time.Second
		for i := range 200 { // more doublings than a duration has bits
			if got := b.Next(); got != want {
				t.Fatalf("pause %d is %v, want %v", i, got, want)
			}
			want = min(2*want, time.Minute)
		}
		b.Reset()
	}
}
