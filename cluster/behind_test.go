package cluster_test

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/sim"
)

// expectProgress waits until isDone, which must take longer than BehindAfter. No node may be behind meanwhile.
func expectProgress(t *testing.T, nodes []running, isDone func() bool) {
	t.Helper()
	began := time.Now()
	for ; !isDone() && time.Since(began) < 2*time.Minute; sim.Sleep(t, 100*time.Millisecond) {
		for _, n := range nodes {
			if err := n.Behind(); err != nil {
				t.Fatalf("%s after %v: %v", n.NodeID(), time.Since(began), err)
			}
		}
	}
	sim.ExpectTime(t, "the work ends", began, 2*cluster.BehindAfter, time.Minute)
}

// busyMachine needs 100 ms for each entry.
type busyMachine struct{ *clustertest.Machine }

func (m busyMachine) Apply(entries []logentry.Entry) ([]logentry.Results, error) {
	sim.Stall(time.Duration(len(entries)) * 100 * time.Millisecond)
	return m.Machine.Apply(entries)
}

// The follower's own command waits half a minute behind the entries of the others.
func TestBusyFollowerIsNotBehind(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		nodes := founded(t, several(t, 3))
		leader := leaderOf(t, nodes)
		busy := &nodes[slices.IndexFunc(nodes, func(n running) bool { return !n.IsLeader() })]
		busy.close(t)
		withPort(t, &busy.cfg)
		var err error
		if busy.Node, err = cluster.Open(busy.cfg, busyMachine{busy.sm}); err != nil {
			t.Fatal(err)
		}
		defer busy.close(t)
		wait(t, busy.Ready(), "the follower is ready")
		for range 300 {
			if _, err := leader.ProposeWait(t.Context(), []byte("load")); err != nil {
				t.Fatal(err)
			}
		}
		var hasResult atomic.Bool
		busy.Propose([]byte("own"), func([]byte, error) { hasResult.Store(true) })
		expectProgress(t, nodes, hasResult.Load)
	})
}

// narrowConn writes 64 KiB a second while slow is set.
type narrowConn slowConn

func (c narrowConn) Write(b []byte) (int, error) {
	if c.slow.Load() && len(b) > 1<<10 {
		sim.Stall(time.Duration(len(b)) * time.Second / (64 << 10))
	}
	return c.Conn.Write(b)
}

func TestLongSnapshotIsProgress(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		var slow atomic.Bool
		configs := several(t, 3)
		for i := range configs {
			c := &configs[i]
			c.SnapshotInterval, c.SnapshotThreshold, c.TrailingLogs, c.KeepLogBytes = time.Second, 1, 1, 0
			c.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := sim.Dial(ctx, network, address)
				return narrowConn{conn, &slow}, err
			})
		}
		nodes := founded(t, configs)
		leader := leaderOf(t, nodes)
		away := slices.IndexFunc(nodes, func(n running) bool { return !n.IsLeader() })
		nodes[away].close(t)
		sim.Sleep(t, time.Second)
		for range 24 {
			if _, err := leader.ProposeWait(t.Context(), make([]byte, 12<<10)); err != nil {
				t.Fatal(err)
			}
		}
		sim.Sleep(t, 3*time.Second)
		slow.Store(true)
		withPort(t, &configs[away])
		nodes[away] = open(t, configs[away])
		expectProgress(t, nodes, func() bool { return nodes[away].Stats().SnapshotsReceived == 1 })
	})
}
