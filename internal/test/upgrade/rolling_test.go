//go:build real

package upgrade_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/crowd"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// rounds returns how often the long form changes all nodes; 0 is the short form. make upgrade sets it.
func rounds(t testing.TB) int {
	t.Helper()
	text := os.Getenv("MADANG_UPGRADE_ROUNDS")
	if text == "" {
		return 0
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		t.Fatalf("MADANG_UPGRADE_ROUNDS must be a number, is %q", text)
	}
	return n
}

// cluster is three voters and a replica, with clients on all of them.
type cluster struct {
	t     testing.TB
	nodes []*node
	load  *mqtttest.Load
	lives []*life // that have begun and not ended
	begun int     // number of all lives
}

const room = "load"

// TestRollingUpgrade changes the binary of one node at a time under load: from the last release to today's, back, and
// forward again. Then it raises the level. The new version has a command and a rule that only the next level
// knows; see build_test.go.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	old, latest := release.Last.Binary(t), newVersion(t)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))

	c := startRelease(t)
	c.load = mqtttest.StartLoad(t, mqtttest.LoadOptions{Room: room, Nodes: c.clients, Senders: 4, Readers: 4, Every: 5 * time.Millisecond})
	people := crowd.New(t, c.clients, func() (peers []string) {
		for _, n := range c.nodes {
			peers = append(peers, n.clusterAt)
		}
		return peers
	})
	stop, gone := make(chan struct{}), make(chan struct{})
	go func() { defer close(gone); people.Run(seed, 0, stop) }()

	first := c.leader()
	c.replace(latest, first)
	c.lead(first) // the new version leads old nodes
	c.createRooms("mixed", "")
	c.replace(old, first)
	if rounds(t) == 0 {
		c.replaceAll(latest, rng, false)
	}
	for i := range rounds(t) {
		c.replaceAll(latest, rng, i%2 == 0)
		c.replaceAll(old, rng, i%2 == 1)
		c.replaceAll(latest, rng, i%2 == 1)
		if i+1 < rounds(t) {
			c.replaceAll(old, rng, i%2 == 0)
		}
	}
	for _, n := range c.nodes {
		if s := n.Status(); s.Level != release.Level {
			t.Fatalf("%s is at level %d before anybody has raised it", n.name, s.Level)
		}
	}
	c.createRooms("upgraded", "")
	if status, _ := c.admin(0).Ask(t, "GET /rooms/{room}", map[string]any{"room": probeRoom}); status != http.StatusNotFound {
		t.Errorf("the new command was in the log before the level rose: status %d", status)
	}
	c.load.Await(t, 100)
	c.admin(3).Must(t, "POST /cluster/upgrade", nil)
	c.awaitLevel(nextLevel)
	c.createRooms("raised", newRule)
	c.await("the new command is in the log", func() bool {
		status, _ := c.admin(0).Ask(t, "GET /rooms/{room}", map[string]any{"room": probeRoom})
		return status == http.StatusOK
	})
	c.load.Await(t, 100)
	close(stop)
	<-gone
	people.Report(t)
	entries := c.load.Finish(t)
	t.Logf("%d messages, %d of them twice without cid", len(entries), c.load.Twice())
	c.agree()
	for _, n := range c.nodes {
		if strings.Contains(n.out.String(), "the node is behind;") {
			t.Errorf("%s has asked its clients to change the node, although it had service:\n%s", n.name, n.log())
		}
	}
}

// startRelease founds a cluster of the last release.
func startRelease(t testing.TB, settings ...string) *cluster {
	t.Helper()
	binary := release.Last.Binary(t)
	c := &cluster{t: t, nodes: newNodes(t, 3, 1)}
	for _, n := range c.nodes {
		n.settings = append(n.settings, settings...)
		n.start(binary)
	}
	for _, n := range c.nodes {
		c.awaitReady(n)
	}
	c.awaitLevel(release.Level)
	return c
}

// awaitLevel waits until all nodes are at the level.
func (c *cluster) awaitLevel(level int) {
	c.t.Helper()
	c.await(fmt.Sprint("all nodes are at level ", level), func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *node) bool { return n.Status().Level != level })
	})
}

func (c *cluster) admin(node int) webtest.Caller {
	c.t.Helper()
	return webtest.Login(c.t, c.nodes[node].web, "admin", "x")
}

// createRooms makes a room through each node. On each node its name must have the given end.
func (c *cluster) createRooms(name, end string) {
	c.t.Helper()
	for i, n := range c.nodes {
		c.admin(i).Must(c.t, "POST /rooms", map[string]any{"room": name + n.name, "kind": "public", "name": name})
	}
	for i, n := range c.nodes {
		for _, o := range c.nodes {
			c.await(fmt.Sprintf("room %s has the name %q on %s", name+o.name, name+end, n.name), func() bool {
				_, r := c.admin(i).Ask(c.t, "GET /rooms/{room}", map[string]any{"room": name + o.name})
				return r["name"] == name+end
			})
		}
	}
}

func (c *cluster) clients() (at []mqtttest.Addresses) {
	for _, n := range c.nodes {
		at = append(at, n.at())
	}
	return at
}

// leader waits until one node leads and returns it.
func (c *cluster) leader() (leader *node) {
	c.t.Helper()
	c.await("one node leads", func() bool {
		i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.Status().Role == "leader" })
		if i >= 0 {
			leader = c.nodes[i]
		}
		return i >= 0
	})
	return leader
}

// lead hands leadership to a node.
func (c *cluster) lead(n *node) {
	c.t.Helper()
	c.await(n.name+" leads", func() bool {
		c.admin(3).Ask(c.t, "POST /cluster/transfer", map[string]any{"node": n.name})
		return n.Status().Role == "leader"
	})
}

// replaceAll changes the binary of all nodes, the leader first or last, the others in any order.
func (c *cluster) replaceAll(binary string, rng *rand.Rand, leaderFirst bool) {
	c.t.Helper()
	order := slices.Clone(c.nodes)
	rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	leader := c.leader()
	order = slices.DeleteFunc(order, func(n *node) bool { return n == leader })
	if leaderFirst {
		order = append([]*node{leader}, order...)
	} else {
		order = append(order, leader)
	}
	for _, n := range order {
		if n.binary != binary {
			c.replace(binary, n)
		}
	}
}

// replace stops a node, starts the other binary on its data, and waits until it has caught up.
func (c *cluster) replace(binary string, n *node) {
	c.t.Helper()
	began := time.Now()
	n.stop()
	n.start(binary)
	c.awaitReady(n)
	c.load.Await(c.t, 20)
	c.t.Logf("%s runs %s after %v, %v without an acknowledgement", n.name, filepath.Base(binary), time.Since(began).Round(time.Millisecond),
		c.load.Pause().Round(time.Millisecond))
}

// awaitReady waits until a node is ready and has applied all entries that the other nodes have now.
func (c *cluster) awaitReady(n *node) {
	c.t.Helper()
	c.await(n.name+" is ready", func() bool { return n.Ask("/readyz", nil) == nil && n.Status().Leader != "" })
	var most uint64
	for _, o := range c.nodes {
		most = max(most, o.Status().Applied)
	}
	c.await(n.name+" has caught up", func() bool { return n.Status().Applied >= most })
}

// agree waits until all nodes have the same data in each room.
func (c *cluster) agree() {
	c.t.Helper()
	rooms := []string{room, "lobby"}
	for i := range crowd.Rooms {
		rooms = append(rooms, crowd.Room(i))
	}
	for _, r := range rooms {
		c.await("all nodes hold the same in "+r, func() bool {
			first := c.nodes[0].Digest(r)
			return !slices.ContainsFunc(c.nodes, func(n *node) bool { return n.Digest(r) != first })
		})
	}
}
