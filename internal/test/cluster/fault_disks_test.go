package cluster

import (
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// disks lets a test act inside the writes and syncs of nodes. Pass its method wrap as Options.FaultsOf.
type disks struct {
	onWrite atomic.Pointer[func(node, path string)]
}

func (d *disks) wrap(node string, disk vfs.FS) vfs.FS {
	return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if f := d.onWrite.Load(); f != nil && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			(*f)(node, op.Path)
		}
		return nil
	}))
}

// watch calls f before each write of n whose path contains under. It ends the previous watch.
func (d *disks) watch(n *testcluster.Node, under string, f func()) {
	name := ""
	if n != nil {
		name = n.Name()
	}
	onWrite := func(node, path string) {
		if (n == nil || node == name) && strings.Contains(path, under) {
			f()
		}
	}
	d.onWrite.Store(&onWrite)
}

// hang makes the writes of n, or with nil of all nodes, hang if their path contains under, until goOn is called or the test ends.
func (d *disks) hang(t *testing.T, n *testcluster.Node, under string) (goOn func()) {
	sim.Sleep(t, 0) // Pebble upgrades the format of a new store under a mutex, and a wait for that would stop the clock
	on := make(chan struct{})
	d.watch(n, under, func() {
		select {
		case <-on:
		case <-t.Context().Done():
		}
	})
	return func() { close(on) }
}

// countWrites returns a function that waits for the count-th write of n whose path contains under. A write takes no
// simulated time, so a test that waits for anything else finds the node idle.
func (d *disks) countWrites(t *testing.T, n *testcluster.Node, under string, count int) (await func()) {
	var seen atomic.Int64
	reached := make(chan struct{})
	d.watch(n, under, func() {
		if seen.Add(1) == int64(count) {
			close(reached)
			runtime.Gosched()
		}
	})
	return func() {
		t.Helper()
		select {
		case <-reached:
		case <-time.After(sim.Patience):
			t.Fatalf("node %s has made %d of %d writes under %q", n.Name(), seen.Load(), count, under)
		}
	}
}
