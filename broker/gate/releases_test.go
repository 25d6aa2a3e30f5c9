package gate

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestReleasesWait checks that a fixed number of ends is processed at once, in the order of arrival. An end that a
// CONNECT waits for skips the queue. When the broker stops, no end waits.
func TestReleasesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Releases
		const all = 4 * releasesAtOnce
		var clients [all]Release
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
		check("at first", releasesAtOnce)
		dones[0]()
		dones[0]() // the second call does nothing
		check("one is done", releasesAtOnce+1)
		q.SkipQueue(&clients[all-1])
		check("the last is waited for", releasesAtOnce+2)
		mu.Lock()
		if turns[releasesAtOnce] != releasesAtOnce || turns[releasesAtOnce+1] != all-1 {
			t.Errorf("the order is %v", turns)
		}
		mu.Unlock()
		time.Sleep(logPatience)
		check("the log takes its time", 2*releasesAtOnce+2)
		q.Stop()
		check("the broker stops", all)
		running.Wait()
		time.Sleep(logPatience)
		synctest.Wait()
		if q.running != 0 || len(q.queue) != 0 {
			t.Errorf("left behind: %d, %d in the queue", q.running, len(q.queue))
		}
	})
}

// TestReleaseIsHurriedBefore checks that an end does not enter the queue if a CONNECT already waits for it.
func TestReleaseIsHurriedBefore(t *testing.T) {
	var q Releases
	q.running = releasesAtOnce
	var r Release
	q.SkipQueue(&r)
	if q.add(&r) != nil || q.running != releasesAtOnce+1 {
		t.Errorf("it waits; %d are processed", q.running)
	}
}
