package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestThreeNodesFoundACluster(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		began := time.Now()
		nodes := founded(t, several(t, 3))
		sim.ExpectTime(t, "all nodes are ready", began, heartbeat, 2*heartbeat+sim.SettleTime)
		for i, n := range nodes {
			n.put(t, fmt.Sprint("from ", i))
			if m := n.Members(); len(m) != 3 || !m[0].Voter || !m[1].Voter || !m[2].Voter {
				t.Fatalf("members of %s: %+v", n.NodeID(), m)
			}
		}
		for _, n := range nodes {
			sim.Eventually(t, "all have all", func() bool { return len(n.sm.Commands()) == 3 })
			if got := n.sm.Commands(); !slices.Equal(got, nodes[0].sm.Commands()) {
				t.Fatalf("%s has %q", n.NodeID(), got)
			}
		}
		for _, n := range nodes {
			n.close(t)
		}
	})
}

// TestNodesFindEachOtherInAnyOrder checks that nodes found a cluster in whatever order they start, even if some restart
// before the cluster exists.
func TestNodesFindEachOtherInAnyOrder(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 3)
		c := open(t, configs[2])
		b := open(t, configs[1])
		sim.Sleep(t, 10*heartbeat)
		if b.isReady() || c.isReady() {
			t.Fatal("two of three founded a cluster")
		}
		c.close(t)
		a := open(t, configs[0])
		withPort(t, &configs[2])
		c = open(t, configs[2])
		for _, n := range []running{a, b, c} {
			wait(t, n.Ready(), n.NodeID()+" is ready")
		}
		a.put(t, "x")
	})
}

func TestARestartedClusterGoesOn(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 3)
		nodes := founded(t, configs)
		nodes[0].put(t, "before")
		for _, n := range nodes {
			n.close(t)
		}
		for i := range configs {
			withPort(t, &configs[i])
		}
		nodes = founded(t, configs)
		nodes[1].put(t, "after")
		sim.Eventually(t, "all have both", func() bool { return len(nodes[2].sm.Commands()) == 2 })
	})
}

// TestForwardedCommandsKeepTheirOrder checks that the commands of every node are applied once and in order, however
// often the leader changes.
func TestForwardedCommandsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := founded(t, several(t, 3))
		const turns, perTurn, window = 12, 32, 4
		const each = turns * perTurn
		for turn := range turns {
			answered := make(chan error, 3*perTurn)
			for i, n := range nodes {
				slots := make(chan struct{}, window)
				go func() {
					for k := range perTurn {
						slots <- struct{}{}
						n.Propose(fmt.Appendf(nil, "%d %d", i, turn*perTurn+k), func(_ []byte, err error) { <-slots; answered <- err })
					}
				}()
			}
			for k := range 3 * perTurn {
				if k == turn { // the other commands are on their way
					nodes[turn%3].takeLead(t, nodes)
				}
				if err := wait(t, answered, "a command is answered"); err != nil {
					t.Fatalf("turn %d: %v", turn, err)
				}
			}
		}
		for _, n := range nodes {
			sim.Eventually(t, n.NodeID()+" has all", func() bool { return len(n.sm.Commands()) >= 3*each })
			next := [3]int{}
			for _, c := range n.sm.Commands() {
				var i, k int
				if _, err := fmt.Sscanf(c, "%d %d", &i, &k); err != nil || k != next[i] {
					t.Fatalf("%s: %q where %d was to come (%v)", n.NodeID(), c, next[i], err)
				}
				next[i]++
			}
			if !slices.Equal(n.sm.Commands(), nodes[0].sm.Commands()) {
				t.Fatalf("%s has another order", n.NodeID())
			}
		}
	})
}

// TestTheLeaderLeaves checks that a leader that shuts down hands over leadership, and that no command fails.
func TestTheLeaderLeaves(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := founded(t, several(t, 3))
		leader := leaderOf(t, nodes)
		others := slices.DeleteFunc(slices.Clone(nodes), func(n running) bool { return n.NodeID() == leader.NodeID() })
		others[0].put(t, "before")
		began := time.Now()
		leader.close(t)
		others[0].put(t, "after")
		others[1].put(t, "after too")
		sim.ExpectTime(t, "writes go on without an election timeout", began, 0, heartbeat/2)
		sim.Eventually(t, "both have all", func() bool {
			return len(others[0].sm.Commands()) == 3 && slices.Equal(others[0].sm.Commands(), others[1].sm.Commands())
		})
	})
}

func TestFollowerBacksOffFromAStoppingLeader(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const mostDials = 20
		configs := several(t, 3)
		var dials atomic.Int64
		configs[1].Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
			if dials.Add(1) > 5*mostDials { // a loop without a pause would stop the simulated time
				return nil, net.ErrClosed
			}
			return sim.Dial(ctx, network, address)
		})
		nodes := founded(t, configs)
		leader, follower := nodes[0], nodes[1]
		if !leader.IsLeader() {
			leader.takeLead(t, nodes)
		}
		follower.put(t, "before")
		leader.Drain()
		dials.Store(0)
		result := make(chan error, 1)
		follower.Propose([]byte("during"), func(_ []byte, err error) { result <- err })
		sim.Sleep(t, 3*time.Second)
		if n := dials.Swap(0); n < 5 || n > mostDials {
			t.Errorf("the follower dialled %d times in 3 s", n)
		}
		began := time.Now()
		leader.close(t)
		if err := wait(t, result, "the command has a result"); err != nil {
			t.Error(err)
		}
		sim.ExpectTime(t, "the new leader gets the command without the pause", began, 0, heartbeat/4)
	})
}

func TestAReplicaIsTakenInAndNeverVotes(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 4)
		for i := range configs {
			configs[i].Expect = 3
		}
		configs[3].Replica = true
		nodes := founded(t, configs)
		r := nodes[3]
		r.put(t, "by way of a replica")
		sim.Eventually(t, "the replica knows its role", func() bool { return r.Role() == "replica" })
		if i := slices.IndexFunc(nodes[0].Members(), func(m cluster.Member) bool { return m.ID == "d" && m.Voter }); i >= 0 {
			t.Fatal("the replica has a vote")
		}
		if err := r.Transfer(t.Context(), "d"); err == nil || !strings.Contains(err.Error(), "never leads") {
			t.Fatalf("transfer to a replica: %v", err)
		}
		if err := r.Remove(t.Context(), "d"); err != nil {
			t.Fatal(err)
		}
		sim.Eventually(t, "it is gone", func() bool { return len(leaderOf(t, nodes[:3]).Members()) == 3 })
	})
}

// TestALateVoterIsPromoted checks that a node that joins later gets a vote when it has caught up.
func TestALateVoterIsPromoted(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 4)
		for i := range configs {
			configs[i].Expect = 3
		}
		nodes := founded(t, configs[:3])
		fill(t, nodes[0], 50)
		late := open(t, configs[3])
		wait(t, late.Ready(), "the late one is ready")
		sim.Eventually(t, "it has a vote", func() bool {
			m := nodes[0].Members()
			return len(m) == 4 && !slices.ContainsFunc(m, func(m cluster.Member) bool { return !m.Voter })
		})
		sim.Eventually(t, "it has all", func() bool { return len(late.sm.Commands()) == 50 })
	})
}

// TestAnEmptyDiskIsRefusedThePlaceItHad checks that a node with an empty disk cannot take the place of a former member
// with the same name, which may have voted.
func TestAnEmptyDiskIsRefusedThePlaceItHad(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 3)
		nodes := founded(t, configs)
		lost := 2
		if nodes[lost].IsLeader() {
			lost = 1
		}
		nodes[lost].put(t, "x")
		nodes[lost].close(t)
		cfg := configs[lost]
		emptyDisk(t, &cfg)
		withPort(t, &cfg)
		again := open(t, cfg)
		if err := wait(t, again.Failed(), "it is refused"); !errors.Is(err, cluster.ErrHadData) || again.isReady() {
			t.Fatalf("it ends with %v; ready: %v", err, again.isReady())
		}
		again.close(t)

		// After the member was removed, a node with its name can join as a new one.
		rest := slices.Delete(slices.Clone(nodes), lost, lost+1)
		if err := rest[0].Remove(t.Context(), cfg.NodeID); err != nil {
			t.Fatal(err)
		}
		emptyDisk(t, &cfg)
		withPort(t, &cfg)
		again = open(t, cfg)
		wait(t, again.Ready(), "the new one is ready")
		again.put(t, "y")
	})
}

// TestANodeMoves checks that a node that returns with another address reports it to the cluster.
func TestANodeMoves(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 3)
		nodes := founded(t, configs)
		at := 0
		if nodes[0].IsLeader() {
			at = 1
		}
		nodes[at].close(t)
		configs[at].Address = ""
		withPort(t, &configs[at])
		moved := open(t, configs[at])
		rest := slices.Delete(slices.Clone(nodes), at, at+1)
		sim.Eventually(t, "the others know its address", func() bool {
			return slices.ContainsFunc(rest[0].Members(), func(m cluster.Member) bool {
				return m.ID == moved.NodeID() && m.Address == configs[at].Address && m.Voter
			})
		})
		moved.put(t, "x")
	})
}

func TestChangesThatCannotBeMade(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := founded(t, several(t, 3))
		leader := leaderOf(t, nodes)
		for name, err := range map[string]error{
			"remove nobody":   nodes[0].Remove(t.Context(), "nobody"),
			"promote nobody":  nodes[1].Promote(t.Context(), "nobody"),
			"transfer nobody": nodes[2].Transfer(t.Context(), "nobody"),
		} {
			if !errors.Is(err, cluster.ErrNotMember) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if err := nodes[0].Remove(t.Context(), leader.NodeID()); err == nil || !strings.Contains(err.Error(), "transfer") {
			t.Errorf("remove the leader: %v", err)
		}
	})
}

// TestANodeIsInvited checks that a node without seeds joins the cluster that invites it.
func TestANodeIsInvited(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 4)
		late := configs[3]
		for i := range configs {
			configs[i].Expect, configs[i].Seeds = 3, configs[i].Seeds[:3]
		}
		nodes := founded(t, configs[:3])
		late.Seeds, late.Expect = nil, 3
		d := open(t, late)
		if err := nodes[1].Add(t.Context(), "e", late.Address); err == nil {
			t.Error("a node was invited under another's name")
		}
		if err := nodes[1].Add(t.Context(), "a", ""); !errors.Is(err, cluster.ErrMember) {
			t.Errorf("a member was added: %v", err)
		}
		if err := nodes[1].Add(t.Context(), "d", late.Address); err != nil {
			t.Fatal(err)
		}
		wait(t, d.Ready(), "d is ready")
		sim.Eventually(t, "d has a vote", func() bool {
			m := nodes[0].Members()
			return len(m) == 4 && m[3].Voter
		})
		if err := nodes[2].Add(t.Context(), "d", late.Address); !errors.Is(err, cluster.ErrMember) {
			t.Errorf("a member was added: %v", err)
		}
	})
}

// TestOnlyTheInvitedComeIn checks that with Config.Invited only nodes that were named with Add can join.
func TestOnlyTheInvitedComeIn(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 4)
		for i := range configs {
			configs[i].Expect, configs[i].Seeds, configs[i].Invited = 3, configs[i].Seeds[:3], true
		}
		nodes := founded(t, configs[:3])
		leader := leaderOf(t, nodes)
		log := &process.Output{}
		configs[3].Logger = slog.New(slog.NewTextHandler(log, nil))
		d := open(t, configs[3])
		sim.Eventually(t, "it is refused", func() bool { return strings.Contains(log.String(), "madang cluster add") })
		if m := leader.Members(); len(m) != 3 {
			t.Fatalf("members: %+v", m)
		}
		if err := nodes[1].Add(t.Context(), "d", ""); err != nil {
			t.Fatal(err)
		}
		wait(t, d.Ready(), "d is ready")
	})
}

// TestARemovedNodeIsNotHeard checks that the cluster ignores a removed node, although that node still has the secret.
// The node then ends.
func TestARemovedNodeIsNotHeard(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := founded(t, several(t, 3))
		leader := leaderOf(t, nodes)
		i := slices.IndexFunc(nodes, func(n running) bool { return n.NodeID() != leader.NodeID() })
		gone := nodes[i]
		for _, n := range nodes {
			n.Peers().Start(nil)
		}
		gone.put(t, "heard")
		began := time.Now()
		if err := leader.Remove(t.Context(), gone.NodeID()); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := gone.ProposeWait(ctx, []byte("not heard")); !errors.Is(err, cluster.ErrUnknown) {
			t.Errorf("a command of a removed node: %v", err)
		}
		leader.put(t, "the end")
		if got := leader.sm.Commands(); slices.Contains(got, "not heard") {
			t.Errorf("the log has %q", got)
		}
		sim.Eventually(t, "nobody hears it", func() bool { return !slices.Contains(leader.Peers().Reached(), gone.NodeID()) })
		if err := wait(t, gone.Failed(), "it ends"); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("it ends with %v", err)
		}
		// It misses the leader, and then asks the others twice, 5 s apart.
		sim.ExpectTime(t, "it ends", began, 5*time.Second, 3*heartbeat+10*time.Second)
	})
}
