package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// fileSystems collects the file system of each node. Pass its method keep as Options.FaultsOf.
type fileSystems map[string]vfs.FS

func (f fileSystems) keep(node string, disk vfs.FS) vfs.FS {
	f[node] = disk
	return disk
}

// TestFlippedBitCostsOneNode flips a bit in each kind of file, on each role of node. A follower and a replica then need
// a snapshot. Only the damaged node may end, and every node that runs must serve exactly the acknowledged messages.
func TestFlippedBitCostsOneNode(t *testing.T) {
	t.Parallel()
	roles := []string{"leader", "follower", "replica"}
	for i, kind := range slices.DeleteFunc(slices.Clone(disktest.Kinds), func(k disktest.Kind) bool { return k.Empty || k.OwnTest != "" }) {
		for _, role := range scale.InTurn(roles, i) {
			for _, place := range scale.Of([]float64{0.3}, []float64{0, 0.3, 0.7, 1}) {
				sim.Run(t, fmt.Sprintf("%s/%s/%v", kind.Name, role, place), func(t *testing.T) {
					sim.Only(t)
					flipAndCatchUp(t, kind, slices.Index(roles, role), place)
				})
			}
		}
	}
}

// damageRun is a cluster with one damaged node.
type damageRun struct {
	*testcluster.Cluster
	t      *testing.T
	victim *testcluster.Node
	ended  error    // with which the victim has ended
	texts  []string // acknowledged messages of the room "r"
}

func flipAndCatchUp(t *testing.T, kind disktest.Kind, role int, place float64) {
	files := fileSystems{}
	c := testcluster.StartCluster(t, 3, 1, testcluster.Options{FaultsOf: files.keep, Set: lagging, ShortLog: true})
	leader, follower, replica := c.Leader(), c.Followers()[0], c.Nodes[3]
	r := &damageRun{Cluster: c, t: t, victim: []*testcluster.Node{leader, follower, replica}[role]}
	r.say(leader, 25)
	c.SameDigest(roomKey("r"), 25)
	if err := r.victim.Backup(io.Discard); err != nil { // writes the first table
		t.Fatal(err)
	}
	r.say(leader, 5)
	sim.Sleep(t, time.Second) // the nodes make a snapshot, and record the synced log
	last := leader.Node().Stats().LogLast
	follower.Stop()
	replica.Stop()
	for leader.Node().Stats().LogFirst <= last+10 {
		if len(r.texts) > 300 {
			t.Fatal("the leader does not shorten its log")
		}
		r.say(leader, 10)
		sim.Sleep(t, contact)
	}

	disk, flipped := files[r.victim.Name()], ""
	for _, file := range slices.Backward(disktest.Files(t, disk, r.victim.Dir())) { // the newest of its kind
		name := path.Join(r.victim.Dir(), file)
		if disktest.KindOf(t, file).Name == kind.Name && flipped == "" && disktest.FlipBit(t, disk, name, place) {
			flipped = name
		}
	}
	if flipped == "" && !kind.Optional {
		t.Fatal("the node has no such file")
	}
	r.begin(follower)
	r.begin(replica)
	r.awaitMessages()
	for _, n := range []*testcluster.Node{follower, replica} {
		if n.App != nil && n.Node().Stats().SnapshotsReceived == 0 {
			t.Errorf("node %s has caught up without a snapshot", n.Name())
		}
	}
	_, err := disk.Stat(flipped) // a compaction may have replaced the table, from blocks that were in memory
	if r.victim == leader && path.Ext(flipped) == ".sst" && err == nil && !errors.Is(r.ended, storage.ErrDamaged) {
		t.Errorf("the leader has not found its damaged table: %v", r.ended)
	}
	if r.ended == nil { // a start reads the files that a running node only writes
		r.victim.Stop()
		r.begin(r.victim)
	}
	healthy := r.Nodes[slices.IndexFunc(r.Nodes, func(n *testcluster.Node) bool { return n != r.victim })]
	r.awaitMessages()
	r.say(healthy, 1)
	r.awaitMessages()
	t.Logf("the damaged node has ended with: %v", r.ended)
}

// say sends more messages through a node, each in an entry of its own.
func (r *damageRun) say(n *testcluster.Node, count int) {
	r.t.Helper()
	c := mqtttest.Dial(r.t, n.At(), mqtttest.Options{User: "ann", ClientID: "a"})
	defer c.Disconnect()
	for range count {
		text := fmt.Sprintf("message %01000d", len(r.texts)) // long, since the leader can read all of its newest segment
		c.Say("r", text)
		r.texts = append(r.texts, text)
	}
}

func (r *damageRun) begin(n *testcluster.Node) {
	r.t.Helper()
	if err := n.TryOpen(); err != nil {
		r.end(n, err)
	}
}

// end stops a node that cannot continue, as its process would.
func (r *damageRun) end(n *testcluster.Node, err error) {
	r.t.Helper()
	if n != r.victim {
		r.t.Fatalf("node %s ends although node %s is the damaged one: %v", n.Name(), r.victim.Name(), err)
	}
	_ = n.TryStop(time.Second)
	r.Forget(n)
	n.App, r.ended = nil, err
}

// awaitMessages waits until each node has either ended, or is ready and serves all messages.
func (r *damageRun) awaitMessages() {
	r.t.Helper()
	sim.Eventually(r.t, "all nodes that run serve all messages", func() bool {
		complete := true
		for _, n := range r.Nodes {
			select {
			case err := <-n.Failed():
				r.end(n, err)
				continue
			default:
			}
			select {
			case <-n.Ready():
				complete = r.servesAll(n) && complete
			default:
				complete = false
			}
		}
		return complete
	})
}

// servesAll reports whether a node serves all messages. It fails the test if the node serves a wrong one.
func (r *damageRun) servesAll(n *testcluster.Node) bool {
	r.t.Helper()
	entries, err := n.Store().View(roomKey("r")).Page(1, 1<<40, 1<<20, 1<<30)
	for i, e := range entries {
		if i >= len(r.texts) || e.Seq != uint64(i+1) || !bytes.Contains(e.JSON, []byte(r.texts[i])) {
			r.t.Fatalf("node %s serves %s as message %d", n.Name(), e.JSON, i)
		}
	}
	return err == nil && len(entries) == len(r.texts)
}

// TestFilesOnARealDiskHaveAKind covers the files that a node creates only on the disk of the operating system.
func TestFilesOnARealDiskHaveAKind(t *testing.T) {
	n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.disk_reserve=1MiB"}})
	n.Stop()
	for _, file := range disktest.Files(t, vfs.Default, n.Dir()) {
		disktest.KindOf(t, file)
	}
}
