package cluster_test

import (
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

// TestLogIsKeptForANodeThatGotASnapshot checks that the log is kept for a node that received a snapshot, even while the
// node opens the store and does not answer.
func TestLogIsKeptForANodeThatGotASnapshot(t *testing.T) {
	base := t.TempDir()
	var full atomic.Bool
	leader := testConfig(t, filepath.Join(base, "a"))
	leader.SegmentBytes, leader.KeepLogBytes, leader.TrailingLogs = 1<<14, 1, 4
	leader.DiskFull = full.Load
	withPort(t, &leader)
	a := open(t, leader)
	wait(t, a.Ready(), "a leads")
	follower := testConfig(t, filepath.Join(base, "b"))
	follower.NodeID, follower.Replica, follower.Seeds = "b", true, []string{leader.Address}
	withPort(t, &follower)
	b := open(t, follower)
	wait(t, b.Ready(), "b is ready")

	shortened := func() bool {
		before := a.Stats().LogFirst
		fill(t, a, 40)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		return a.Stats().LogFirst > before
	}
	a.KeepLog()()
	eventually(t, "the log is shortened once b has caught up", shortened)
	b.close(t)
	sent := a.KeepLog()
	for range 3 {
		if shortened() {
			t.Fatal("the log is shortened during the transfer")
		}
	}
	sent()
	seconds := time.NewTicker(time.Second)
	defer seconds.Stop()
	for range 3 {
		<-seconds.C
		if shortened() {
			t.Fatal("the log is shortened while b is away")
		}
	}
	if age := a.OldestEntry(); age < 3*time.Second || age > time.Minute {
		t.Fatalf("the oldest entry is %v old", age)
	}
	full.Store(true)
	eventually(t, "the log is shortened when the disk is full", shortened)
}
