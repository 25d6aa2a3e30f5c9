package cluster_test

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster"
)

// receive copies the newest snapshot of a into the directory of a stopped node and returns its path.
func receive(t *testing.T, a running, from, to cluster.Config, sm cluster.StateMachine) string {
	t.Helper()
	sender, err := cluster.OpenSnapshots(cluster.OSDisk(), filepath.Join(from.Dir, "snapshots"), a.sm)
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
	defer stream.Close()
	receiver, err := cluster.OpenSnapshots(cluster.OSDisk(), filepath.Join(to.Dir, "snapshots"), sm)
	if err != nil {
		t.Fatal(err)
	}
	sink, err := receiver.Create(raft.SnapshotVersionMax, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(sink, stream); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(to.Dir, "snapshots", sink.ID())
}

// TestReceivedSnapshotThatDoesNotOpenIsDropped checks that a node removes a received snapshot that does not open,
// continues with its old store, and gets another snapshot.
func TestReceivedSnapshotThatDoesNotOpenIsDropped(t *testing.T) {
	for _, oldRelease := range []bool{false, true} {
		a, config := pair(t)
		b := open(t, config)
		wait(t, b.Ready(), "b is ready")
		fill(t, a, 40)
		eventually(t, "b follows", func() bool { return len(b.sm.Commands()) == 40 })
		if err := b.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		b.close(t)
		fill(t, a, 100)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		from := config
		from.Dir = filepath.Join(filepath.Dir(config.Dir), "a")
		got := receive(t, a, from, config, b.sm)
		store := filepath.Join(got, "db", "state")
		if err := os.WriteFile(store, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
		if oldRelease { // that release had already removed the older mark
			others, err := filepath.Glob(filepath.Join(filepath.Dir(got), "*"))
			if err != nil || len(others) != 2 {
				t.Fatalf("snapshots %v, %v", others, err)
			}
			for _, o := range others {
				if o != got {
					if err := os.RemoveAll(o); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
		withPort(t, &config)
		b = open(t, config)
		wait(t, b.Ready(), "b is ready again")
		eventually(t, "b has what a has", func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) })
		if _, err := os.Stat(got); !os.IsNotExist(err) {
			t.Fatalf("the damaged snapshot is still there: %v", err)
		}
		b.close(t)
		a.close(t)
	}
}

// TestSnapshotInsideALogEndsTheNode checks that a node stops if its log extends beyond a received snapshot and differs
// from the leader's. Raft would delete the log and still count on its entries.
func TestSnapshotInsideALogEndsTheNode(t *testing.T) {
	base := t.TempDir()
	from := testConfig(t, filepath.Join(base, "a"))
	a := open(t, from)
	fill(t, a, 10)
	if err := a.Raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	to := testConfig(t, filepath.Join(t.TempDir(), "b"))
	b := open(t, to)
	fill(t, b, 30)
	b.close(t)
	id := filepath.Base(receive(t, a, from, to, b.sm))
	err := cluster.RestoreOn(to, b.sm, id)
	if err == nil || !strings.Contains(err.Error(), "start the node again") {
		t.Fatalf("restore: %v", err)
	}
	again := open(t, to)
	wait(t, again.Ready(), "b is ready")
	if got := again.sm.Commands(); len(got) < 10 || !slices.Equal(got[:10], a.sm.Commands()) {
		t.Fatalf("b has %d commands", len(got))
	}
}
