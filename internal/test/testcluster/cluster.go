package testcluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/since"
)

// Cluster is a set of nodes in one cluster. Their names are one, two, three, ..., in this order.
type Cluster struct {
	Nodes []*Node
	t     testing.TB
	net   *network
	o     Options
	all   []*Node    // in the order of their start, with those that Forget removed from Nodes
	mu    sync.Mutex // held by Add, At and Forget: load may run at the same time
}

var names = []string{"one", "two", "three", "four", "five", "six", "seven"}

// StartCluster starts voters that found a cluster together, and replicas that join it. They run until the test ends.
func StartCluster(t testing.TB, voters, replicas int, o Options) *Cluster {
	t.Helper()
	c := &Cluster{t: t, net: newNetwork()}
	var seeds []string
	for i := range voters + replicas {
		at := sim.Address(t)
		seeds = append(seeds, at)
		c.net.at[at] = names[i]
	}
	o.Set = append([]string{
		"cluster.join=" + strings.Join(seeds[:voters], ","), fmt.Sprintf("cluster.bootstrap_expect=%d", voters),
	}, o.Set...)
	c.o = o
	for i := range voters + replicas {
		c.Nodes = append(c.Nodes, c.start(seeds[i], i >= voters))
	}
	for _, n := range c.Nodes {
		n.awaitReady()
		sim.Eventually(t, "the node has the newest level", func() bool { return n.Store().Level() == since.Newest })
	}
	c.Meet()
	return c
}

// Meet waits until all running nodes are also connected by the peer link, which does not use the raft log.
func (c *Cluster) Meet() {
	c.t.Helper()
	sim.Eventually(c.t, "the nodes reach each other", func() bool {
		running := 0
		for _, n := range c.Nodes {
			if n.App != nil {
				running++
			}
		}
		for _, n := range c.Nodes {
			if running > 1 && n.App != nil && len(n.App.Node().Peers().Reached()) < running-1 {
				return false
			}
		}
		return true
	})
}

// start starts the next node.
func (c *Cluster) start(at string, replica bool) *Node {
	c.t.Helper()
	o := c.o
	o.name = names[len(c.all)]
	o.net = c.net
	o.Set = append([]string{"cluster.bind=" + at}, o.Set...)
	if replica {
		o.Set = append(o.Set, "node.role=replica")
	}
	n := &Node{t: c.t, o: o}
	n.prepare()
	if c.all = append(c.all, n); len(c.all) == 1 {
		c.t.Cleanup(c.stop) // after prepare, so that it runs before the directories are deleted
	}
	n.start()
	return n
}

// stop stops all nodes at the same time. One by one, the last would wait for a majority to release its sessions.
func (c *Cluster) stop() {
	c.Heal()
	var stopping sync.WaitGroup
	for _, n := range c.all {
		if n.App == nil {
			continue
		}
		stopping.Go(func() {
			if err := n.TryStop(partingTime); err != nil && !errors.Is(err, context.DeadlineExceeded) {
				c.t.Errorf("stop node %s: %v", n.Name(), err)
			}
		})
	}
	stopping.Wait()
}

// Add starts one more node, with its own name and an empty disk, and waits until it is ready.
func (c *Cluster) Add(replica bool) *Node {
	c.t.Helper()
	at := sim.Address(c.t)
	c.net.name(at, names[len(c.all)])
	n := c.start(at, replica)
	n.awaitReady()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Nodes = append(c.Nodes, n)
	return n
}

// PowerCut simulates a power failure of several nodes at once. It then restarts them with the data that their disks
// held at that moment. In between it calls dark, when none of the old nodes runs any more. Answers that clients get
// from them before dark must be ignored. PowerCut also heals all other cuts.
func (c *Cluster) PowerCut(rng *rand.Rand, dark func(), victims ...*Node) {
	c.t.Helper()
	for _, n := range victims {
		c.Isolate(n) // the other nodes must not receive what the victims still send
	}
	disks := make([]*vfs.MemFS, len(victims))
	for i, n := range victims {
		disks[i] = n.cutPower(rng)
	}
	var ended sync.WaitGroup
	for i, n := range victims {
		old := n.App
		ended.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
			defer cancel()
			n.plug.pull()
			_ = old.Stop(ctx) // its effects are lost, because the new node uses the copied disk
		})
		n.mem = disks[i]
	}
	ended.Wait()
	dark()
	c.Heal()
	for _, n := range victims {
		n.start()
	}
	for _, n := range victims {
		n.awaitReady()
	}
	c.Meet()
}

// Kill ends a node and sends nothing to the other nodes, like kill -9. Begin starts it again. Kill also heals all cuts.
func (c *Cluster) Kill(n *Node) {
	c.Isolate(n)
	n.plug.pull()
	_ = n.TryStop(100 * time.Millisecond) // it cannot commit its last commands
	c.Heal()
}

// At returns the addresses for clients, in the order of the nodes.
func (c *Cluster) At() []mqtttest.Addresses {
	var out []mqtttest.Addresses
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.Nodes {
		out = append(out, n.At())
	}
	return out
}

// Cut drops all traffic between two nodes until Heal. The nodes get no error.
func (c *Cluster) Cut(a, b *Node) { c.net.cut(a.Name(), b.Name()) }

// RefuseDials ends the connections that from has opened to the other node, and refuses its new ones until Heal.
// Connections that the other node opens still work.
func (c *Cluster) RefuseDials(from, to *Node) { c.net.impair(c.net.refused, from.Name(), to.Name()) }

// LoseLargeWrites acts like a wrong MTU until Heal. On each connection between the nodes, from loses its first write
// above 4,000 bytes and all later bytes. It needs simulated time.
func (c *Cluster) LoseLargeWrites(from, to *Node) { c.net.impair(c.net.narrow, from.Name(), to.Name()) }

// MoveAway gives the links between a node and all others a round trip. It needs simulated time.
func (c *Cluster) MoveAway(n *Node, roundTrip time.Duration) { c.net.moveAway(n.Name(), roundTrip) }

// Isolate cuts the links between a node and all others.
func (c *Cluster) Isolate(n *Node) {
	for _, o := range c.Nodes {
		if o != n {
			c.Cut(n, o)
		}
	}
}

// Heal ends the faults of Cut, Isolate, RefuseDials and LoseLargeWrites.
func (c *Cluster) Heal() { c.net.heal() }

// Leader waits until a node leads and returns it.
func (c *Cluster) Leader() *Node {
	c.t.Helper()
	var leader *Node
	sim.Eventually(c.t, "one node leads", func() bool {
		for _, n := range c.Nodes {
			if n.App != nil && n.App.Node().IsLeader() {
				leader = n
			}
		}
		return leader != nil
	})
	return leader
}

// LeaderOf waits until a node other than without leads, and returns it.
func (c *Cluster) LeaderOf(without *Node) *Node {
	c.t.Helper()
	var leader *Node
	sim.Eventually(c.t, "one of the others leads", func() bool {
		for _, n := range c.Nodes {
			if n != without && n.App.Node().IsLeader() {
				leader = n
			}
		}
		return leader != nil
	})
	return leader
}

// Forget removes a node from Nodes. It does not stop the node.
func (c *Cluster) Forget(n *Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Nodes = slices.DeleteFunc(slices.Clone(c.Nodes), func(o *Node) bool { return o == n })
}

// Followers returns the nodes that do not lead.
func (c *Cluster) Followers() []*Node {
	c.t.Helper()
	leader := c.Leader()
	var out []*Node
	for _, n := range c.Nodes {
		if n != leader {
			out = append(out, n)
		}
	}
	return out
}

// SameDigest waits until every node has the same entries of a room, and the room has head entries.
func (c *Cluster) SameDigest(k storage.RoomKey, head uint64) {
	c.t.Helper()
	sim.Eventually(c.t, "all nodes hold the same", func() bool {
		var first storage.Digest
		for i, n := range c.Nodes {
			d, err := n.Store().Digest(k)
			if err != nil || d.Head != head {
				return false
			}
			if i == 0 {
				first = d
			} else if d != first {
				c.t.Fatalf("node %s holds %+v, node %s %+v", c.Nodes[0].Name(), first, n.Name(), d)
			}
		}
		return true
	})
}

// Name returns the name of the node.
func (n *Node) Name() string { return n.o.name }

// Dir returns the data directory of the node.
func (n *Node) Dir() string { return n.o.Dir }
