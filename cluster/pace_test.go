package cluster

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"
)

// syncTime is how long an entry takes in these tests.
const syncTime = 300 * time.Microsecond

// play lets n commands arrive at random times. It returns the longest wait for more commands, and the number of entries.
func play(p *pace, now time.Time, perSecond float64, n int) (longest time.Duration, entries int) {
	random := rand.New(rand.NewPCG(1, 2))
	gap := func() time.Duration { return time.Duration(random.ExpFloat64() / perSecond * 1e9) }
	for next := now.Add(gap()); n > 0; entries++ {
		if next.After(now) {
			now = next
		}
		began, waiting := now, 0
		for {
			for ; !next.After(now); next = next.Add(gap()) {
				waiting, p.newest = waiting+1, now
			}
			left := p.hold(now, waiting)
			if left == 0 {
				break
			}
			now = now.Add(min(left, next.Sub(now)))
		}
		p.take(now, waiting)
		n, longest, now = n-waiting, max(longest, now.Sub(began)), now.Add(syncTime)
	}
	return longest, entries
}

func TestPaceLeavesQuietNodesAlone(t *testing.T) {
	p, now := pace{took: syncTime}, time.Unix(1, 0)
	for range 100 {
		if left := p.hold(now, 1); left > 0 {
			t.Fatalf("a command that comes %v after the last entry waits for %v", paceGap, left)
		}
		p.take(now, 1)
		now = now.Add(paceGap)
	}
}

func TestPaceSendsAFullEntryAtOnce(t *testing.T) {
	now := time.Unix(1, 0)
	p := pace{took: syncTime, taken: now}
	if few, full := p.hold(now, paceGoal-1), p.hold(now, paceGoal); few != paceGap || full != 0 {
		t.Errorf("%d commands wait for %v, and one more for %v", paceGoal-1, few, full)
	}
}

func TestPaceWaitsNoLongerThanSomeEntriesTake(t *testing.T) {
	for _, took := range []time.Duration{0, 50 * time.Microsecond} {
		longest, _ := play(&pace{took: took}, time.Unix(1, 0), 2000, 5000)
		if longest != max(paceEntries*took-syncTime, 0) {
			t.Errorf("entries take %v, and the longest wait was %v", took, longest)
		}
	}
}

// expectGathering checks that a stream of 2,000 commands a second needs at most 70 % of the entries without waits.
func expectGathering(t *testing.T, p *pace, now time.Time) {
	t.Helper()
	_, without := play(&pace{skip: math.MaxInt}, now, 2000, 10_000)
	if longest, entries := play(p, now, 2000, 10_000); longest > paceGap || entries > without*7/10 {
		t.Errorf("%d entries instead of %d, and the longest wait was %v", entries, without, longest)
	}
}

func TestPaceGathersUnderLoad(t *testing.T) {
	expectGathering(t, &pace{took: syncTime}, time.Unix(1, 0))
}

// TestPaceDoesNotSlowTurnsDown checks that callers who send their next commands after each answer rarely wait, and that
// a stream which follows them is gathered again.
func TestPaceDoesNotSlowTurnsDown(t *testing.T) {
	for _, window := range []int{1, 2, 5} {
		p := pace{took: syncTime}
		var waited time.Duration
		now := time.Unix(1, 0)
		const turns = 10_000
		for range turns {
			left := p.hold(now, window)
			waited, now = waited+left, now.Add(left)
			p.take(now, window)
			now = now.Add(syncTime)
		}
		if waited > turns*syncTime/20 {
			t.Errorf("%d in flight: %v of waiting for nothing in %d turns", window, waited, turns)
		}
		expectGathering(t, &p, now)
	}
}

// A bot sends one message at a time, beside people who send 100 a second.
func TestPaceDoesNotSlowTurnsDownBesideOtherWriters(t *testing.T) {
	p, random := pace{took: syncTime}, rand.New(rand.NewPCG(1, 2))
	var waited time.Duration
	now := time.Unix(1, 0)
	const turns = 50_000
	for range turns {
		left := p.hold(now, 1)
		if other := time.Duration(random.ExpFloat64() / 100 * 1e9); other < left {
			p.newest = now.Add(other)
		}
		waited, now = waited+left, now.Add(left)
		p.take(now, 1)
		now = now.Add(syncTime)
	}
	if waited > turns*syncTime/20 {
		t.Errorf("%v of waiting in %d turns", waited, turns)
	}
}
