// Package sim runs tests in simulated time, on a network in memory. The clock advances only while all goroutines of the
// test wait. So a timeout costs no real time, and a busy machine changes no result. The order of goroutines still
// varies, so the test clients wait for all of them after each write; see AfterWrite and Race.
//
// Three rules apply inside Test:
//
//   - Call neither t.Run nor t.Parallel. Start each subtest with Run, or use Step.
//   - Never hold a mutex across a wait. A goroutine that waits for a mutex stops the clock.
//   - A loop that never waits for a timer stops the clock too. Let a load pause between its messages.
//
// A test of the same package that runs nodes on the wall clock must not call t.Parallel. Simulated tests never leave the
// processor idle, and under the race detector they starve its nodes.
//
// With MADANG_TEST_SOCKETS=1 the same tests use real sockets and the wall clock. A test then ends as skipped at its
// first step that needs simulated time.
package sim

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/internal/backoff"
)

// Patience is how long a test waits for something that must happen. Only a fault exceeds it, not a busy machine.
const Patience = time.Minute

// Start is the time at which each test begins. The certificates of nodes are not valid in 2000, where synctest begins.
var Start = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// Test runs f in simulated time.
func Test(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	if os.Getenv("MADANG_TEST_SOCKETS") != "" {
		f(t)
		return
	}
	Always(t, f)
}

// Always is Test for a test that depends on time from its start. It ignores MADANG_TEST_SOCKETS.
func Always(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(Start))
		t.Cleanup(func() { time.Sleep(2 * Patience) }) // goroutines that wait for a timeout end
		runInOrder(func() { f(t) })
	})
}

// Run runs f as a subtest in its own simulated time.
func Run(t *testing.T, name string, f func(t *testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		Test(t, f)
	})
}

// Step runs f inside a running test, for cases that must share its nodes. If f fails the test, Step logs its name.
func Step(t *testing.T, name string, f func(t *testing.T)) {
	t.Helper()
	defer func(hadFailed bool) {
		if t.Failed() && !hadFailed {
			t.Logf("the failed step is %q", name)
		}
	}(t.Failed())
	f(t)
}

// IsActive reports whether the calling goroutine runs in simulated time. Only real times have a monotonic reading.
func IsActive() bool {
	now := time.Now()
	return now == now.Round(0) //nolint:staticcheck // Equal ignores the monotonic reading
}

// Only skips the rest of a test that runs on the wall clock.
func Only(t testing.TB) {
	t.Helper()
	if !IsActive() {
		t.Skip("the rest of this test needs simulated time")
	}
}

// Sleep lets d pass, and waits until all goroutines have done what is due. On the wall clock it skips the test.
func Sleep(t testing.TB, d time.Duration) {
	t.Helper()
	Only(t)
	time.Sleep(d)
	synctest.Wait()
}

// Stall blocks a goroutine other than the test's for d, like a slow service. It needs simulated time.
func Stall(d time.Duration) {
	if !IsActive() {
		panic("sim.Stall on the wall clock; start the test with sim.Always")
	}
	time.Sleep(d)
}

// SettleTime is enough for a committed command to reach every node, and for one tick of each node's coarse clock.
const SettleTime = 300 * time.Millisecond

// Settle lets SettleTime pass, so that everything that is on its way arrives. On the wall clock it returns at once.
func Settle() {
	if IsActive() {
		time.Sleep(SettleTime)
		synctest.Wait()
	}
}

// Eventually waits until ok returns true, but no longer than Patience. Only the goroutine of the test may call it.
func Eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	poll(t, what, shortestPoll, ok)
}

// EventuallyWithBackoff is Eventually for a costly check, such as a scrape. It can return half a second late, so the
// state must last, and the test must not assert its time.
func EventuallyWithBackoff(t testing.TB, what string, ok func() bool) {
	t.Helper()
	poll(t, what, 500*time.Millisecond, ok)
}

const shortestPoll = 5 * time.Millisecond

func poll(t testing.TB, what string, longest time.Duration, ok func() bool) {
	t.Helper()
	deadline := time.After(Patience)
	for pauses := backoff.New(shortestPoll, longest); ; {
		next := time.After(pauses.Next())
		if ok() {
			return
		}
		select {
		case <-next:
		case <-deadline:
			t.Fatalf("not within %v: %s", Patience, what)
		}
	}
}

// ExpectTime checks that the time since began is between earliest and latest, both included. On the wall clock it
// checks nothing, since a busy machine moves the start and the end.
func ExpectTime(t testing.TB, what string, began time.Time, earliest, latest time.Duration) {
	t.Helper()
	if took := time.Since(began); IsActive() && (took < earliest || took > latest) {
		t.Errorf("%s after %v, want between %v and %v", what, took, earliest, latest)
	}
}
