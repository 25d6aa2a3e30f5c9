package sim

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestAfterWriteWaitsForOtherGoroutines(t *testing.T) {
	Always(t, func(t *testing.T) {
		var done atomic.Int64
		for i := range int64(100) {
			go done.Add(1)
			AfterWrite()
			if done.Load() != i+1 {
				t.Fatalf("after write %d, %d goroutines are done", i+1, done.Load())
			}
		}
	})
}

// A goroutine that waits for a mutex is not idle, so a wait for it would hang.
func TestAfterWriteWaitsNeitherInARaceNorInAnotherGoroutine(t *testing.T) {
	Always(t, func(*testing.T) {
		var mu sync.Mutex
		var blocked, other sync.WaitGroup
		mu.Lock()
		blocked.Go(func() {
			mu.Lock()
			defer mu.Unlock()
		})
		Race(AfterWrite)
		other.Go(AfterWrite)
		other.Wait()
		mu.Unlock()
		blocked.Wait()
	})
}
