package cluster_test

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// receive copies the newest snapshot of a into the directory of a stopped node and returns its path.
func receive(t *testing.T, a running, to cluster.Config, sm cluster.StateMachine) string {
	t.Helper()
	sender, err := cluster.OpenSnapshots(a.cfg.Disk, filepath.Join(a.cfg.Dir, "snapshots"), a.sm)
	if err != nil {
		t.Fatal(err)
	}
	list, err := sender.List()
	if err != nil || len(list) != 1 {
		t.Fatalf("snapshots %v, %v", list, err)
	}
	meta, stream, err := sender.Open(list[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	receiver, err := cluster.OpenSnapshots(to.Disk, filepath.Join(to.Dir, "snapshots"), sm)
	if err != nil {
		t.Fatal(err)
	}
	sink, err := receiver.Create(raft.SnapshotVersionMax, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := io.Copy(sink, stream); err != nil || n != meta.Size {
		t.Fatalf("%d bytes of %d, %v", n, meta.Size, err)
	}
	if err := errors.Join(stream.Close(), sink.Close()); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(to.Dir, "snapshots", sink.ID())
}

// TestReceivedSnapshotThatDoesNotOpenIsDropped checks that a node removes a received snapshot that does not open,
// continues with its old store, and gets another snapshot.
func TestReceivedSnapshotThatDoesNotOpenIsDropped(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		for _, oldRelease := range []bool{false, true} {
			a, config := pair(t)
			b := open(t, config)
			wait(t, b.Ready(), "b is ready")
			fill(t, a, 40)
			sim.Eventually(t, "b follows", func() bool { return len(b.sm.Commands()) == 40 })
			if err := b.Raft().Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
			b.close(t)
			fill(t, a, 100)
			if err := a.Raft().Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
			got := receive(t, a, config, b.sm)
			writeFile(t, config, filepath.Join(got, "db", "state"), []byte("damaged"))
			if oldRelease { // that release had already removed the older mark
				others := glob(t, config, "snapshots", "*")
				if len(others) != 2 {
					t.Fatalf("snapshots %v", others)
				}
				removeAll(t, config, others[1-slices.Index(others, got)])
			}
			withPort(t, &config)
			b = open(t, config)
			wait(t, b.Ready(), "b is ready again")
			sim.Eventually(t, "b has what a has", func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) })
			if _, err := config.Disk.IsDir(got); !errors.Is(err, os.ErrNotExist) {
				t.Fatalf("the damaged snapshot is still there: %v", err)
			}
			b.close(t)
			a.close(t)
		}
	})
}

// TestSnapshotInsideALogEndsTheNode checks that a node stops if its log extends beyond a received snapshot and differs
// from the leader's. Raft would delete the log and still count on its entries.
func TestSnapshotInsideALogEndsTheNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a := open(t, testConfig(t, "a"))
		fill(t, a, 10)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		to := testConfig(t, "a")
		b := open(t, to)
		fill(t, b, 30)
		b.close(t)
		id := filepath.Base(receive(t, a, to, b.sm))
		err := cluster.RestoreOn(to, b.sm, id)
		if err == nil || !strings.Contains(err.Error(), "start the node again") {
			t.Fatalf("restore: %v", err)
		}
		again := open(t, to)
		wait(t, again.Ready(), "b is ready")
		if got := again.sm.Commands(); len(got) < 10 || !slices.Equal(got[:10], a.sm.Commands()) {
			t.Fatalf("b has %d commands", len(got))
		}
	})
}

// The node gets a copy of the leader's log, as if it had received the entries and its answers were lost.
func TestNodeWithAllEntriesGetsNoSnapshot(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a, config := pair(t)
		b := open(t, config)
		wait(t, b.Ready(), "b is ready")
		b.close(t)
		fill(t, a, 100)
		for _, name := range glob(t, config, "wal", "*") {
			removeAll(t, config, name)
		}
		for _, name := range glob(t, a.cfg, "wal", "*") {
			writeFile(t, config, filepath.Join(config.Dir, "wal", filepath.Base(name)), readFile(t, a.cfg, name))
		}
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		if first := a.Stats().LogFirst; first < 80 {
			t.Fatalf("the leader's log still begins at %d", first)
		}
		withPort(t, &config)
		b = open(t, config)
		wait(t, b.Ready(), "b is ready again")
		fill(t, a, 1)
		sim.Eventually(t, "b has what a has", func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) })
		if got := b.Stats().SnapshotsReceived; got != 0 {
			t.Errorf("b received %d snapshots", got)
		}
	})
}
