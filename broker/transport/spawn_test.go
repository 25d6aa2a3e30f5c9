package transport

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestYielder checks that there are regular pauses while there is traffic, and shortly after it, and none without
// traffic. A long queue gets no longer delay in total than a short one.
func TestYielder(t *testing.T) {
	step := yieldStep * runtime.GOMAXPROCS(0)
	synctest.Test(t, func(t *testing.T) {
		var talk atomic.Uint64
		talk.Store(1)
		c := yielder{traffic: talk.Load}
		check := func(what string, more, want int) {
			t.Helper()
			n := 0
			for range 10 * step {
				switch d := c.pause(more); d {
				case 0:
				case yieldPause:
					n++
				default:
					t.Fatalf("a pause of %v", d)
				}
			}
			if n != want {
				t.Errorf("%s: %d pauses, want %d", what, n, want)
			}
		}
		check("somebody talked long ago", 0, 0)
		c.pause(0) // the counter is read again after one step
		talk.Add(1)
		check("somebody does", 0, 10)
		check("in a line of many", 5*step*yieldPauses, 2)
		time.Sleep(yieldMemory)
		check("did a moment ago", 0, 10)
		time.Sleep(time.Nanosecond)
		check("and not since", 0, 0)
		time.Sleep(2 * yieldMemory)
		talk.Add(1)
		check("said while nobody came", 0, 0)
		talk.Add(1)
		check("and now", 0, 10)
		c = yielder{}
		check("without traffic", 0, 0)
	})
}

// TestSpawnQueuePauses checks that a spawnQueue that pauses starts all functions, and does not pause after the last.
func TestSpawnQueuePauses(t *testing.T) {
	step := yieldStep * runtime.GOMAXPROCS(0)
	synctest.Test(t, func(t *testing.T) {
		var talk atomic.Uint64
		h := spawnQueue{yielder: yielder{traffic: func() uint64 { return talk.Add(1) }}}
		var ran sync.WaitGroup
		all := 10 * step
		ran.Add(all)
		began := time.Now()
		for range all {
			h.add(ran.Done)
		}
		ran.Wait()
		synctest.Wait()
		if took := time.Since(began); took != 8*yieldPause { // the first read of the counter sees no traffic yet
			t.Errorf("it took %v", took)
		}
	})
}

// TestSpawnQueueStartsAll checks that a spawnQueue starts every function once, also when many are added at once. An idle spawnQueue
// must keep no goroutine.
func TestSpawnQueueStartsAll(t *testing.T) {
	var h spawnQueue
	var started atomic.Int64
	var all, ran sync.WaitGroup
	const each, many = 500, 8
	ran.Add(each * many)
	for range many {
		all.Go(func() {
			for range each {
				h.add(func() { started.Add(1); ran.Done() })
			}
		})
	}
	all.Wait()
	ran.Wait()
	if n := started.Load(); n != each*many {
		t.Errorf("%d of %d were started", n, each*many)
	}
	for running := true; running; { // its goroutine ends after the last function
		h.mu.Lock()
		running = h.running
		h.mu.Unlock()
	}
}

// TestSpawnQueueDoesNotWait checks that add does not wait, even if a function is slow or adds others.
func TestSpawnQueueDoesNotWait(t *testing.T) {
	var h spawnQueue
	first, last := make(chan struct{}), make(chan struct{})
	h.add(func() {
		h.add(func() { close(last) })
		<-first
	})
	<-last // while the first still runs
	close(first)
}
