package cluster_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/test/sim"
)

const holdEvery, holdAbsent = time.Second, 10 * time.Minute // the leader checks each second what it must keep

// shortensLog adds entries, and reports whether a snapshot then deletes older ones.
func shortensLog(t *testing.T, leader running) bool {
	t.Helper()
	before := leader.Stats().LogFirst
	fill(t, leader, 40)
	sim.Sleep(t, 0) // a follower catches up, or the leader would start to send it a real snapshot
	if err := leader.Raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	return leader.Stats().LogFirst > before
}

// countingDisk counts the directories that are made with a part in their name. With err it refuses them.
type countingDisk struct {
	disk.Disk
	part string
	err  error
	made atomic.Int64
}

func (d *countingDisk) MkdirAll(dir string) error {
	if strings.Contains(dir, d.part) {
		if d.made.Add(1); d.err != nil {
			return d.err
		}
	}
	return d.Disk.MkdirAll(dir)
}

// TestFailedSnapshotsDoNotKeepTheLog stops a node that needs a snapshot. Raft tries to send one every few seconds.
func TestFailedSnapshotsDoNotKeepTheLog(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sender := &countingDisk{part: "stream-"}
		a, follower := pair(t, func(a *cluster.Config) { sender.Disk, a.Disk = a.Disk, sender })
		if !shortensLog(t, a) {
			t.Fatal("the log is not shortened")
		}
		receiver := &countingDisk{Disk: follower.Disk, part: "tmp-", err: errors.New("no space")}
		follower.Disk = receiver
		b := open(t, follower)
		sim.Eventually(t, "a snapshot arrives", func() bool { return receiver.made.Load() > 0 })
		b.close(t)
		sim.Sleep(t, holdAbsent+2*holdEvery) // b may have got the first snapshot, as far as a knows
		if attempts := sender.made.Load(); attempts < 50 {
			t.Fatalf("raft made only %d attempts", attempts)
		}
		if !shortensLog(t, a) {
			t.Fatalf("the log is kept for a node that has been absent for more than %v", holdAbsent)
		}
	})
}

// TestLogIsKeptForANodeThatGotASnapshot checks that the log is kept for a node that received a snapshot, even while the
// node opens the store and does not answer.
func TestLogIsKeptForANodeThatGotASnapshot(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var full atomic.Bool
		a, follower := pair(t, func(a *cluster.Config) { a.DiskFull = full.Load })
		b := open(t, follower)
		wait(t, b.Ready(), "b is ready")

		shortened := func() bool { return shortensLog(t, a) }
		a.KeepLog()(true)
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
		sent(true)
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
