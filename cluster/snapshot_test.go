package cluster_test

import (
	"io"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestNodeThatLagsGetsACheckpointAndFollows(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a, config := pair(t)
		fill(t, a, 100)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		if st := a.Stats(); st.LogFirst <= 1 {
			t.Fatalf("the log was not shortened: %+v", st)
		}
		fill(t, a, 5) // the store is now ahead of its mark
		b := open(t, config)
		wait(t, b.Ready(), "b is ready")
		same := func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) }
		sim.Eventually(t, "b has what a has", same)
		if st := b.Stats(); st.SnapshotAt == 0 {
			t.Fatalf("b got no snapshot: %+v", st)
		}
		if b.Role() != "replica" || b.Leader() != "a" || b.IsLeader() {
			t.Fatalf("b: role %q, leader %q", b.Role(), b.Leader())
		}
		fill(t, a, 20)
		sim.Eventually(t, "b follows", same)
		if d := a.LogTime() - b.LogTime(); sim.IsActive() && d != 0 || d > 5000 || d < -5000 {
			t.Fatalf("log times are %d ms apart", d)
		}

		b.close(t)
		fill(t, a, 5)
		withPort(t, &config)
		b = open(t, config)
		wait(t, b.Ready(), "b is ready again")
		sim.Eventually(t, "b has what a has after a restart", same)
	})
}

func TestLeadershipIsHandedOverAndLogTimeGoesOn(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a, config := pair(t)
		b := open(t, config)
		wait(t, b.Ready(), "b is ready")
		if err := b.Promote(t.Context(), "b"); err != nil {
			t.Fatal(err)
		}
		fill(t, a, 10)
		sim.Eventually(t, "b follows", func() bool { return len(b.sm.Commands()) == 10 })
		stamped := a.LogTime()
		changed := b.LeaderChanges()
		// Transfer leadership instead of closing a, since one of two voters cannot lead alone.
		if err := a.Transfer(t.Context(), "b"); err != nil {
			t.Fatal(err)
		}
		wait(t, changed, "b hears of it")
		sim.Eventually(t, "b leads", b.IsLeader)
		b.put(t, "from b")
		if b.LogTime() < stamped {
			t.Fatalf("log time went back by %d ms", stamped-b.LogTime())
		}
		sim.Eventually(t, "a follows", func() bool { return len(a.sm.Commands()) == 11 })

		// A follower forwards its commands to the leader, and each is applied once.
		a.put(t, "by way of b")
		if got := a.sm.Commands(); len(got) != 12 || got[11] != "by way of b" {
			t.Fatalf("%d commands, last %q", len(got), got[len(got)-1])
		}
	})
}

func TestReceivedSnapshotIsRestoredAtBoot(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a := open(t, testConfig(t, "a"))
		fill(t, a, 30)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		to := testConfig(t, "b")
		b := open(t, to)
		fill(t, b, 3) // a stale log
		b.close(t)

		// The snapshot arrives and is published, and then the power fails.
		receive(t, a, to, b.sm)
		index := a.Stats().SnapshotAt
		a.close(t)

		to.Replica = true
		for range 2 { // in the second round it is only a mark
			withPort(t, &to)
			b = open(t, to)
			if !slices.Equal(b.sm.Commands(), a.sm.Commands()) {
				t.Fatalf("b has %d commands, a %d", len(b.sm.Commands()), len(a.sm.Commands()))
			}
			if st := b.Stats(); st.LogLast != 0 || st.SnapshotAt != index {
				t.Fatalf("stats %+v", st)
			}
			b.close(t)
		}
	})
}

func TestDamagedStreamIsRefused(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a, b := open(t, testConfig(t, "a")), testConfig(t, "b")
		fill(t, a, 2)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		sender, err := cluster.OpenSnapshots(a.cfg.Disk, filepath.Join(a.cfg.Dir, "snapshots"), a.sm)
		if err != nil {
			t.Fatal(err)
		}
		list, _ := sender.List()
		meta, stream, err := sender.Open(list[0].ID)
		if err != nil {
			t.Fatal(err)
		}
		good, err := io.ReadAll(stream)
		if err != nil || int64(len(good)) != meta.Size {
			t.Fatalf("%d bytes of %d, %v", len(good), meta.Size, err)
		}
		stream.Close()
		receiver, err := cluster.OpenSnapshots(b.Disk, b.Dir, machineOf(t, b))
		if err != nil {
			t.Fatal(err)
		}
		receive := func(data []byte) error {
			sink, err := receiver.Create(raft.SnapshotVersionMax, 5, 1, meta.Configuration, 1, nil)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := sink.Write(data); err != nil {
				return sink.Cancel()
			}
			return sink.Close()
		}
		for i := 0; i < len(good); i += 1 + len(good)/200 {
			bad := slices.Clone(good)
			bad[i] ^= 0x10
			_ = receive(bad)
			_ = receive(good[:i])
			if list, _ := receiver.List(); len(list) != 0 {
				t.Fatalf("a stream damaged at byte %d of %d became a snapshot", i, len(good))
			}
			if left, _ := b.Disk.List(b.Dir); len(left) != 0 {
				t.Fatalf("left behind: %v", left)
			}
		}
		if err := receive(append(slices.Clone(good), 0)); err == nil {
			t.Fatal("bytes after the end are accepted")
		}
		if err := receive(good); err != nil {
			t.Fatal(err)
		}
	})
}

// breakingDisk fails the first transfer after its last file has arrived, and counts the files that arrive later.
type breakingDisk struct {
	disk.Disk
	hasFailed atomic.Bool
	again     atomic.Int32
}

func (d *breakingDisk) Rename(from, to string) error {
	switch {
	case filepath.Base(from) == "incoming" && d.hasFailed.Load():
		d.again.Add(1)
	case filepath.Base(filepath.Dir(from)) == "partial" && filepath.Base(from) != "incoming" && !d.hasFailed.Swap(true):
		return io.ErrUnexpectedEOF
	}
	return d.Disk.Rename(from, to)
}

func TestLeaderSkipsTheFilesThatHaveArrived(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a, config := pair(t)
		fill(t, a, 100)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		disk := &breakingDisk{Disk: config.Disk}
		config.Disk = disk
		b := open(t, config)
		sim.Eventually(t, "b has what a has", func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) })
		if !disk.hasFailed.Load() || disk.again.Load() > 0 {
			t.Errorf("the transfer broke off: %v; %d files came again", disk.hasFailed.Load(), disk.again.Load())
		}
	})
}
