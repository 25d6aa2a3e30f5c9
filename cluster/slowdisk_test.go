package cluster_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/test/sim"
)

// throttled is a cluster in which a function gives the time of each sync of a log. Node a leads at first.
type throttled struct {
	nodes    []running
	syncTime atomic.Pointer[func(node int) time.Duration]
	term     uint64
}

func startThrottled(t *testing.T) *throttled {
	t.Helper()
	c, configs := &throttled{}, several(t, 3)
	c.slow(0)
	for i := range configs {
		delay := func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSync && strings.HasSuffix(op.Path, ".wal") {
				clock.Sleep(t.Context(), (*c.syncTime.Load())(i))
			}
			return nil
		}
		configs[i].Disk = vfsdisk.New(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(delay)))
		configs[i].SegmentBytes = 1 << 20 // a compaction that waits for a sync would stop simulated time
	}
	c.nodes = founded(t, configs)
	for _, n := range c.nodes {
		n.SetNoEffect([]byte("nothing"))
	}
	c.nodes[0].takeLead(t, c.nodes)
	c.term = c.nodes[0].Term()
	return c
}

// slow sets the time of a sync for the first nodes. The others need no time.
func (c *throttled) slow(times ...time.Duration) {
	times = append(times, 0, 0, 0)
	c.syncTime.Store(new(func(node int) time.Duration { return times[node] }))
}

// write sends about two commands a second through node c.
func (c *throttled) write(t *testing.T, lasts time.Duration) {
	t.Helper()
	for end := time.Now().Add(lasts); time.Now().Before(end); sim.Sleep(t, 500*time.Millisecond) {
		c.nodes[2].put(t, "hello")
	}
}

// expect checks the number of elections so far, and the names of the nodes with slow disks.
func (c *throttled) expect(t *testing.T, elections uint64, slow string) {
	t.Helper()
	if got := leaderOf(t, c.nodes).Term() - c.term; got != elections {
		t.Errorf("%d elections, want %d", got, elections)
	}
	for _, n := range c.nodes {
		if want := strings.Contains(slow, n.NodeID()); n.IsDiskSlow() != want {
			t.Errorf("the disk of %s is slow: %v, want %v", n.NodeID(), !want, want)
		}
	}
}

func TestLeaderWithASlowDiskHandsOver(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := startThrottled(t)
		c.slow(time.Second)
		c.write(t, 10*time.Second)
		c.expect(t, 0, "")
		c.write(t, 15*time.Second)
		c.expect(t, 1, "a")
		began := time.Now()
		c.nodes[2].put(t, "fast")
		if took := time.Since(began); took > 100*time.Millisecond {
			t.Errorf("a command takes %v", took)
		}

		c.slow(0)
		sim.Sleep(t, 3*time.Second)     // a catches up, but still counts as slow
		c.nodes[0].takeLead(t, c.nodes) // as after a failover
		c.slow(time.Second)
		c.write(t, 10*time.Second)
		c.expect(t, 3, "a")

		c.slow(0)
		sim.Sleep(t, 30*time.Second) // without traffic
		c.expect(t, 3, "")
		idle := c.nodes[0].Stats().LogAppends
		sim.Sleep(t, 10*time.Second)
		if got := c.nodes[0].Stats().LogAppends - idle; got > 1 { // a comparison
			t.Errorf("%d appends after the recovery", got)
		}
	})
}

func TestSlowDisksCauseNoUselessElection(t *testing.T) {
	t.Parallel()
	const s, ms = time.Second, time.Millisecond
	for name, tc := range map[string]struct {
		times []time.Duration
		slow  string
	}{
		"all":                {[]time.Duration{s, s, s}, "abc"},
		"most":               {[]time.Duration{s, s}, "ab"},
		"a follower":         {[]time.Duration{0, s}, "b"},
		"all near the limit": {[]time.Duration{260 * ms, 240 * ms, 240 * ms}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				c := startThrottled(t)
				c.slow(tc.times...)
				c.write(t, time.Minute)
				c.expect(t, 0, tc.slow)
			})
		})
	}
}

func TestBurstsAreNoSlowDisk(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := startThrottled(t)
		for range 3 {
			c.slow(500 * time.Millisecond)
			c.write(t, 8*time.Second)
			c.slow(0)
			sim.Sleep(t, 15*time.Second)
			c.expect(t, 0, "")
		}
	})
}

func TestLeadershipDoesNotCircleWithItsLoad(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := startThrottled(t)
		c.syncTime.Store(new(func(node int) time.Duration {
			if c.nodes[node].IsLeader() {
				return 500 * time.Millisecond
			}
			return 0
		}))
		c.write(t, 2*time.Minute)
		c.expect(t, 2, "c")
	})
}
