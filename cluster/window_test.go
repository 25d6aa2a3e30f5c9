package cluster

import (
	"testing"
	"time"
)

func TestWindowFollowsTheRateOfAnswers(t *testing.T) {
	w, now := newWindow(), time.Unix(1e9, 0)
	for _, c := range []struct {
		commit     time.Duration
		rate, want uint64
	}{
		{0, 200_000, maxPending},
		{0, 10_000, 2500},
		{0, 600, 150},
		{0, 20, minPending},
		{500 * time.Millisecond, 1000, 1250},
		{0, 20_000, 5000},
	} {
		for range 300 {
			now = now.Add(time.Second / 20)
			w.recordCommit(c.commit, 1, 1)
			w.recordAnswers(now, c.rate/20, w.size)
		}
		if w.size < c.want*99/100 || w.size > c.want*101/100 {
			t.Errorf("%+v: the window is %d", c, w.size)
		}
	}
	for range 10 {
		w.recordCommit(time.Second, w.size, w.size)
	}
	if w.span() != queueTime {
		t.Errorf("flights behind a queue have widened the span to %v", w.span())
	}
	w.recordAnswers(now.Add(time.Minute), 1, 0)
	if w.size != idlePending {
		t.Errorf("after a pause the window is %d", w.size)
	}
}

// Turns of several messages and commands that bypass the window keep the log from ever being empty.
func TestWindowTellsASlowDiskFromAQueue(t *testing.T) {
	const sync = 600 * time.Millisecond
	for name, c := range map[string]struct {
		took func(pending uint64) time.Duration
		want time.Duration
	}{
		"slow disk": {func(uint64) time.Duration { return sync }, queueTime + delaysWithoutQueue*sync/2},
		"queue":     {func(pending uint64) time.Duration { return time.Duration(pending) * sync / 512 }, queueTime},
	} {
		w := newWindow()
		w.recordCommit(c.took(16), 16, 1000) // Unsent commands say nothing about the rate.
		for _, pending := range []uint64{1280, 700, 480, 480, 320, 480, 480, 320, 480} {
			w.recordCommit(c.took(pending), pending, pending)
		}
		if w.span() != c.want {
			t.Errorf("%s: the span is %v, want %v", name, w.span(), c.want)
		}
	}
}

func TestWindowKeepsWhatAQuickSyncHasProven(t *testing.T) {
	w, now := newWindow(), time.Unix(1e9, 0)
	w.recordAnswers(now, 1, 0)
	w.recordCommit(time.Millisecond, 500, 500)
	w.recordCommit(600*time.Millisecond, 1, 501)
	w.recordAnswers(now.Add(600*time.Millisecond), 1, 1000)
	if w.size < 500 {
		t.Errorf("after one slow sync the window is %d, although a quick one has taken 500 commands", w.size)
	}
}

// Each slow sync takes half of the window, and the quick one after it the other half.
func TestWindowGrowsOnAnUnevenDisk(t *testing.T) {
	const slow = 600 * time.Millisecond
	w, now := newWindow(), time.Unix(1e9, 0)
	w.size, w.at = 100, now
	for range 6 {
		half := w.size / 2
		w.recordCommit(time.Millisecond, half, w.size)
		w.recordAnswers(now, half, half)
		now = now.Add(slow)
		w.recordCommit(slow, half, w.size)
		w.recordAnswers(now, half, w.size)
	}
	if w.size < 1000 {
		t.Errorf("after six slow syncs the window is %d, too few for 1,000 commands a second", w.size)
	}
}

func TestWindowShrinksAfterASlowEntry(t *testing.T) {
	w, now := newWindow(), time.Unix(1e9, 0)
	w.recordAnswers(now, 1, 0)
	w.recordAnswers(now.Add(4*queueTime), idlePending, 0)
	if w.size != idlePending/4 {
		t.Errorf("the window is %d, want %d", w.size, idlePending/4)
	}
}

func TestCommandsThatBypassTheWindowLeaveSpace(t *testing.T) {
	const pending = 10 * idlePending
	w := newWindow()
	w.recordAnswers(time.Unix(1e9, 0), 100, pending)
	if w.limit != pending+25 {
		t.Errorf("after 100 answers, %d commands may follow; want 25", w.limit-pending)
	}
}

// A turn exceeds the window, so each flight of a full window takes a little longer than the span.
func TestTurnsAreNoFixedDelay(t *testing.T) {
	const perCommand = 5 * time.Millisecond
	w := newWindow()
	w.recordCommit(50*perCommand, 50, 50)
	for range 10 {
		w.recordCommit(66*perCommand, 33, 66)
	}
	if w.span() != queueTime {
		t.Errorf("the span is %v", w.span())
	}
}

func TestWideWindowDrainsToCheckItsDelay(t *testing.T) {
	for name, isEmptied := range map[string]bool{"the delay has passed": true, "commands bypass the window": false} {
		w, now := newWindow(), time.Unix(1e9, 0)
		w.delays, w.at, w.checkedAt = [4]time.Duration{time.Second, time.Second, time.Second, time.Second}, now, now
		wide := w.span()
		runUntil := func(isDraining bool) (took time.Duration) {
			for ; (w.capacity() == minPending) != isDraining && took < time.Minute; took += time.Second / 4 {
				now = now.Add(time.Second / 4)
				w.recordAnswers(now, 100, 1700)
				w.recordCommit(wide, 100, 1700)
			}
			return took.Truncate(time.Second)
		}
		if took := runUntil(true); took != checkDelayEvery || w.span() != wide {
			t.Errorf("%s: the drain begins after %v, with a span of %v", name, took, w.span())
		}
		if isEmptied {
			w.recordCommit(10*time.Millisecond, 16, 20)
			if w.span() != queueTime+40*time.Millisecond || w.capacity() != idlePending {
				t.Errorf("%s: the span is %v, and the window %d", name, w.span(), w.capacity())
			}
		} else if took := runUntil(false); took != 6*time.Second || runUntil(true) != checkDelayEvery {
			t.Errorf("%s: the drain ends after %v, or the next one is not on time", name, took)
		}
	}
}
