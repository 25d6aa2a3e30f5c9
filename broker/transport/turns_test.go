package transport

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestTurns checks that only some functions run at a time, and that a turn ends with its function or after its time.
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q turns
		var started atomic.Int32
		end := make(chan struct{})
		for range 3 * turnsAtOnce {
			q.add(func() { started.Add(1); <-end })
		}
		expect := func(when string, want int32) {
			t.Helper()
			if synctest.Wait(); started.Load() != want {
				t.Errorf("%s %d functions have started, want %d", when, started.Load(), want)
			}
		}
		expect("at first", turnsAtOnce)
		end <- struct{}{}
		expect("after one has ended", turnsAtOnce+1)
		<-time.After(turnLasts - 1)
		expect("just before the turns are over", turnsAtOnce+1)
		<-time.After(1)
		expect("when they are over", 2*turnsAtOnce+1)
		close(end)
		if expect("at the end", 3*turnsAtOnce); q.running != 0 {
			t.Errorf("%d turns have not ended", q.running)
		}
	})
}
