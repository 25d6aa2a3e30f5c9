package cluster_test

import (
	"context"
	"net"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/test/sim"
)

// cuttableConn breaks at the first write while isCut is set.
type cuttableConn struct {
	net.Conn
	isCut *atomic.Bool
}

func (c cuttableConn) Write(b []byte) (int, error) {
	if c.isCut.Load() {
		_ = c.Close()
	}
	return c.Conn.Write(b)
}

// deafConn drops what it reads while isDeaf is set.
type deafConn struct {
	net.Conn
	isDeaf *atomic.Bool
}

func (c deafConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if err != nil || !c.isDeaf.Load() {
			return n, err
		}
	}
}

// markHoldingDisk holds the next mark file of a snapshot until resume is closed.
type markHoldingDisk struct {
	disk.Disk
	holdsNext    atomic.Bool
	held, resume chan struct{}
}

func (d *markHoldingDisk) Create(name string) (disk.File, error) {
	if filepath.Base(name) == "mark.tmp" && d.holdsNext.CompareAndSwap(true, false) {
		close(d.held)
		<-d.resume
	}
	return d.Disk.Create(name)
}

func TestSlowOwnSnapshotDoesNotUndoAReceivedOne(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var isCut atomic.Bool
		a, config := pair(t, func(a *cluster.Config) {
			a.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := sim.Dial(ctx, network, address)
				return cuttableConn{conn, &isCut}, err
			})
		})
		slow := &markHoldingDisk{Disk: config.Disk, held: make(chan struct{}), resume: make(chan struct{})}
		config.Disk = slow
		b := open(t, config)
		wait(t, b.Ready(), "b is ready")
		hasAll := func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) }
		fill(t, a, 3)
		sim.Eventually(t, "b follows", hasAll)

		slow.holdsNext.Store(true)
		own := b.Raft().Snapshot()
		wait(t, slow.held, "b writes its own snapshot")
		isCut.Store(true)
		fill(t, a, 100)
		if err := a.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		isCut.Store(false)
		received := a.Stats().SnapshotAt
		sim.Eventually(t, "b has installed the snapshot of a", func() bool { return b.Raft().LastIndex() >= received })
		close(slow.resume)

		if own.Error() == nil {
			t.Error("the older snapshot has succeeded")
		}
		if last := b.Raft().LastIndex(); last < received {
			t.Errorf("b has gone back from entry %d to %d", received, last)
		}
		fill(t, a, 1)
		sim.Eventually(t, "b follows again", hasAll)
		if got := b.Stats().SnapshotsReceived; got != 1 {
			t.Errorf("b received %d snapshots, want 1", got)
		}
	})
}

// The leader has missed the answers, so it repeats entries that the follower has already deleted from its log.
func TestFollowerAcceptsEntriesThatItsSnapshotCovers(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var isDeaf atomic.Bool
		conns := make(chan net.Conn, 1000)
		a, config := pair(t, func(a *cluster.Config) {
			a.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := sim.Dial(ctx, network, address)
				if err == nil {
					conns <- conn
				}
				return deafConn{conn, &isDeaf}, err
			})
		})
		config.KeepLogBytes, config.TrailingLogs = 0, 0
		b := open(t, config)
		wait(t, b.Ready(), "b is ready")
		hasAll := func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) }
		fill(t, a, 3)
		sim.Eventually(t, "b follows", hasAll)

		isDeaf.Store(true)
		fill(t, a, 1)
		sim.Eventually(t, "b has applied the entry", hasAll)
		if err := b.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		if st := b.Stats(); st.LogFirst != 0 {
			t.Fatalf("the log of b still begins at %d", st.LogFirst)
		}
		for range len(conns) {
			_ = (<-conns).Close()
		}
		isDeaf.Store(false)

		fill(t, a, 1)
		sim.Eventually(t, "b follows again", hasAll)
		if got := b.Stats().SnapshotsReceived; got != 0 {
			t.Errorf("b received %d snapshots", got)
		}
	})
}
