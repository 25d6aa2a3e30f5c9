package turns

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	atOnce   = 4
	patience = 10 * time.Millisecond
)

// TestEnterWaits checks that a fixed number of jobs runs at once, in the order of arrival. A job can skip the queue.
// After Stop no job waits.
func TestEnterWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(atOnce, patience)
		const all = 4 * atOnce
		var clients [all]Turn
		var mu sync.Mutex
		var turns []int
		dones := make([]func(), all)
		var running sync.WaitGroup
		for i := range all {
			running.Go(func() {
				done := q.Enter(&clients[i])
				mu.Lock()
				defer mu.Unlock()
				turns = append(turns, i)
				dones[i] = done
			})
			synctest.Wait()
		}
		check := func(what string, n int) {
			t.Helper()
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if len(turns) != n {
				t.Fatalf("%s: %v have their turn, want %d", what, turns, n)
			}
		}
		check("at first", atOnce)
		dones[0]()
		dones[0]() // the second call does nothing
		check("one is done", atOnce+1)
		q.SkipQueue(&clients[all-1])
		check("the last is waited for", atOnce+2)
		mu.Lock()
		if turns[atOnce] != atOnce || turns[atOnce+1] != all-1 {
			t.Errorf("the order is %v", turns)
		}
		mu.Unlock()
		time.Sleep(patience)
		check("the patience is over", 2*atOnce+2)
		q.Stop()
		check("the queue stops", all)
		running.Wait()
		time.Sleep(patience)
		synctest.Wait()
		if q.running != 0 || len(q.queue) != 0 {
			t.Errorf("left behind: %d, %d in the queue", q.running, len(q.queue))
		}
	})
}

// TestSkipQueueBeforeEnter checks that a job does not enter the queue after SkipQueue.
func TestSkipQueueBeforeEnter(t *testing.T) {
	q := New(atOnce, patience)
	q.running = atOnce
	var r Turn
	q.SkipQueue(&r)
	started := false
	q.add(&r, func() { started = true })
	if !started || q.running != atOnce+1 {
		t.Errorf("it waits; %d are processed", q.running)
	}
}

// TestGoTakesTurns checks that only some functions run at a time, and that a turn ends with its function or after its time.
func TestGoTakesTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New(atOnce, patience)
		var started atomic.Int32
		end := make(chan struct{})
		for range 3 * atOnce {
			q.Go(func() { started.Add(1); <-end })
		}
		expect := func(when string, want int32) {
			t.Helper()
			if synctest.Wait(); started.Load() != want {
				t.Errorf("%s %d functions have started, want %d", when, started.Load(), want)
			}
		}
		expect("at first", atOnce)
		end <- struct{}{}
		expect("after one has ended", atOnce+1)
		<-time.After(patience - 1)
		expect("just before the turns are over", atOnce+1)
		<-time.After(1)
		expect("when they are over", 2*atOnce+1)
		close(end)
		if expect("at the end", 3*atOnce); q.running != 0 {
			t.Errorf("%d turns have not ended", q.running)
		}
	})
}
