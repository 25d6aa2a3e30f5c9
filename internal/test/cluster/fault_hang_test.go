package cluster

import (
	"cmp"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// readiness returns the response of /readyz.
func readiness(t *testing.T, n *testcluster.Node) (code int, text string) {
	t.Helper()
	return webtest.Get(t, "http://"+n.Addr("ops")+"/readyz")
}

// The default of limits.disk_patience, and the time between two checks of the writes.
const diskPatience, diskCheck = 3 * time.Second, diskPatience / 8

// places are the paths under which a disk hangs: the whole disk, only the log, or only the store.
var places = []string{"", "/raft/", "/db/"}

// fillStore sends large messages through writer until the store of n waits for its disk. The store keeps smaller writes
// in memory. It returns the packet id of the last message.
func fillStore(t *testing.T, n *testcluster.Node, writer *mqtttest.Client) uint16 {
	t.Helper()
	for range 100 {
		id, err := writer.Send(mqtttest.Message("chat/rooms/filler/send", strings.Repeat("x", 32<<10), 1))
		if err != nil {
			t.Fatal(err)
		}
		sim.Sleep(t, 0)
		if applied, _ := n.Store().Applied(); applied < n.Node().Stats().CommitIndex {
			return id
		}
	}
	t.Fatal("the store does not wait for its disk")
	return 0
}

// blockWrite makes a write of n hang, and returns the id of the message of writer that caused it.
func blockWrite(t *testing.T, n *testcluster.Node, writer *mqtttest.Client, under string) uint16 {
	t.Helper()
	if under == "/db/" {
		return fillStore(t, n, writer)
	}
	id, err := writer.Send(mqtttest.Message("chat/rooms/filler/send", "hangs", 1))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// expectStall checks that n reports its disk after limits.disk_patience. A write has just begun to hang.
func expectStall(t *testing.T, n *testcluster.Node) {
	t.Helper()
	sim.Sleep(t, diskPatience-time.Millisecond)
	if code, text := readiness(t, n); code != http.StatusOK || n.Metric("madang_disk_stalled") != 0 {
		t.Errorf("before limits.disk_patience /readyz answers %d %s, or the metric is set", code, text)
	}
	sim.Sleep(t, time.Millisecond+diskCheck)
	if code, text := readiness(t, n); code != http.StatusServiceUnavailable || !strings.Contains(text, "the disk hangs") {
		t.Errorf("after limits.disk_patience /readyz answers %d %s", code, text)
	}
	if n.Metric("madang_disk_stalled") != 1 {
		t.Error("the metric does not say that the disk hangs")
	}
}

func isWell(t *testing.T, n *testcluster.Node) {
	t.Helper()
	sim.Eventually(t, "the node is ready", func() bool { code, _ := readiness(t, n); return code == http.StatusOK })
}

// TestClusterLeadersDiskHangs makes the leader's disk hang: the whole disk, only the log, or only the store. Another
// node must lead, and clients must continue there. The hanging node must acknowledge nothing. When its disk
// continues, it must follow and have all data.
func TestClusterLeadersDiskHangs(t *testing.T) {
	t.Parallel()
	for _, under := range places {
		sim.Run(t, "under "+under, func(t *testing.T) {
			sim.Only(t)
			var d disks
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{FaultsOf: d.wrap})
			l := startLoad(t, c, "hangs")
			old := c.Leader()
			inside := mqtttest.Dial(t, old.At(), mqtttest.Options{User: "inside", ClientID: "i"})
			inside.Say("filler", "before")
			began, goOn := time.Now(), d.hang(t, old, under)
			id := blockWrite(t, old, inside, under)
			expectStall(t, old)
			if old.Node().IsLeader() {
				t.Error("it leads all the same")
			}
			next := c.LeaderOf(old)
			// While a write of the log hangs, the leader sends only heartbeats, up to a fifth of the timeout apart.
			sim.ExpectTime(t, "another node leads", began, diskPatience+heartbeat*4/5, diskPatience+diskCheck+latestElection+secondElection)
			l.Await(t, some)
			if inside.Answered(id) {
				t.Error("a message was acknowledged by a node whose disk hangs")
			}
			goOn()
			sim.Eventually(t, "it follows the new leader", func() bool { return old.Node().Leader() == next.Name() })
			isWell(t, old)
			l.Await(t, some)
			c.SameDigest(roomKey("hangs"), uint64(len(l.Finish(t))))
		})
	}
}

// TestClusterFollowersDiskHangs makes a follower's disk hang. The other nodes must not be affected, without an
// election. Afterwards the follower must have all data.
func TestClusterFollowersDiskHangs(t *testing.T) {
	t.Parallel()
	for _, under := range places {
		sim.Run(t, "under "+under, func(t *testing.T) {
			sim.Only(t)
			var d disks
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{FaultsOf: d.wrap})
			leader, victim := c.Leader(), c.Followers()[0]
			term, at := leader.Node().Term(), []mqtttest.Addresses{leader.At(), c.Followers()[1].At()}
			l := mqtttest.StartLoad(t, mqtttest.LoadOptions{
				Room: "hangs", Nodes: func() []mqtttest.Addresses { return at }, Senders: 4, Readers: 2, Every: pace,
			})
			l.Await(t, some)
			writer := mqtttest.Dial(t, leader.At(), mqtttest.Options{User: "w", ClientID: "w"})
			goOn := d.hang(t, victim, under)
			blockWrite(t, victim, writer, under)
			expectStall(t, victim)
			sim.Sleep(t, latestElection)
			goOn()
			isWell(t, victim)
			l.Await(t, some)
			expectPause(t, l, "the other nodes", 0, pace)
			c.SameDigest(roomKey("hangs"), uint64(len(l.Finish(t))))
			if n := l.Twice(); n > 0 {
				t.Errorf("%d messages are there twice", n)
			}
			if got := leader.Node().Term(); got != term || !leader.Node().IsLeader() {
				t.Errorf("term %d became %d, leader %s", term, got, leader.Node().Leader())
			}
		})
	}
}

// TestDiskOfANodeAloneHangs makes the disk of a single node hang. It must acknowledge nothing, and /readyz must name
// the reason. When the disk continues, clients must get the outcome of their messages.
func TestDiskOfANodeAloneHangs(t *testing.T) {
	t.Parallel()
	for i, under := range places {
		sim.Run(t, "under "+under, func(t *testing.T) {
			sim.Only(t)
			var d disks
			n := testcluster.Start(t, testcluster.Options{FaultsOf: d.wrap})
			w := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[i], User: "w", ClientID: "w"})
			w.Say("filler", "before")
			goOn := d.hang(t, n, under)
			id := blockWrite(t, n, w, under)
			expectStall(t, n)
			if w.Answered(id) {
				t.Error("the message was acknowledged")
			}
			goOn()
			if _, err := w.Outcome(id, 1); err != nil {
				t.Errorf("after the hang: %v", err)
			}
			isWell(t, n)
			if r, err := n.Store().Room(roomKey("filler")); err != nil || r.Head.Seq != uint64(id) { // packet ids count the messages
				t.Errorf("the room is %+v after %d messages, %v", r, id, err)
			}
		})
	}
}

// TestClientsLeaveOnlyForABetterNode makes disks hang in a cluster whose only client is on one of these nodes.
func TestClientsLeaveOnlyForABetterNode(t *testing.T) {
	t.Parallel()
	for _, under := range places {
		for _, which := range []string{"leader", "follower", "all"} {
			sim.Run(t, which+" under "+under, func(t *testing.T) {
				sim.Only(t)
				var d disks
				c := testcluster.StartCluster(t, 3, 0, testcluster.Options{FaultsOf: d.wrap})
				all := append(c.Followers(), c.Leader())
				hung := map[string]*testcluster.Node{"leader": all[2], "follower": all[0]}[which]
				home := cmp.Or(hung, all[2])
				client := mqtttest.Dial(t, home.At(), mqtttest.Options{User: "ann", ClientID: "a"})
				client.Say("filler", "before")
				sim.Sleep(t, time.Second)
				goOn := d.hang(t, hung, under)
				id := blockWrite(t, home, client, under)
				expectStall(t, home)
				sim.Sleep(t, latestElection+secondElection+3*time.Second)
				for _, n := range all {
					if got, want := n.Broker().Draining(), n == hung; got != want {
						t.Errorf("%s sends its clients away: %v, want %v", n.Name(), got, want)
					}
				}
				goOn()
				// The others can elect a leader at once. A stall that outlasted its write would drain this node.
				sim.Sleep(t, 0)
				if err := home.Node().Stalled(); err != nil {
					t.Errorf("after the write has ended: %v", err)
				}
				isWell(t, home)
				if which == "all" {
					if _, err := client.Outcome(id, 1); err != nil {
						t.Errorf("after the pause: %v", err)
					}
				}
			})
		}
	}
}
