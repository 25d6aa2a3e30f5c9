package cluster_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestLogIsKeptForANodeThatGotASnapshot checks that the log is kept for a node that received a snapshot, even while the
// node opens the store and does not answer.
func TestLogIsKeptForANodeThatGotASnapshot(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var full atomic.Bool
		a, follower := pair(t, func(a *cluster.Config) { a.DiskFull = full.Load })
		b := open(t, follower)
		wait(t, b.Ready(), "b is ready")

		shortened := func() bool {
			before := a.Stats().LogFirst
			fill(t, a, 40)
			sim.Sleep(t, 0) // b catches up, or the leader would start to send it a real snapshot
			if err := a.Raft().Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
			return a.Stats().LogFirst > before
		}
		const holdEvery, holdAbsent = time.Second, 10 * time.Minute // the leader checks each second what it must keep
		a.KeepLog()()
		sim.Sleep(t, holdEvery)
		if !shortened() {
			t.Fatal("the log is kept although b has caught up")
		}
		b.close(t)
		sent := a.KeepLog()
		for range 3 {
			sim.Sleep(t, holdEvery)
			if shortened() {
				t.Fatal("the log is shortened during the transfer")
			}
		}
		sent()
		sim.Sleep(t, holdAbsent)
		if shortened() {
			t.Fatal("the log is shortened while b is away")
		}
		if age := a.OldestEntry(); age < holdAbsent+3*holdEvery || age > holdAbsent+4*holdEvery {
			t.Fatalf("the oldest entry is %v old", age)
		}
		sim.Sleep(t, holdEvery)
		if !shortened() {
			t.Fatalf("the log is kept for longer than %v", holdAbsent)
		}

		a.KeepLog()
		full.Store(true)
		sim.Sleep(t, holdEvery)
		if !shortened() {
			t.Fatal("the log is kept although the disk is full")
		}
	})
}
