package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
)

// fuse is a network that isolates one node after a number of reads and writes. Simulated time stands still during a
// call, so this number selects a moment within the call.
type fuse struct {
	mu     sync.Mutex
	steps  int    // reads and writes since arm
	limit  int    // steps before the isolation
	victim string // address; "" = no node
	healed chan struct{}
	conns  []*fusedConn
}

type fusedConn struct {
	net.Conn
	f        *fuse
	from, to string
}

// connect makes a node dial through the fuse.
func (f *fuse) connect(cfg *cluster.Config) {
	from := cfg.Address
	cfg.Port.DialWith(func(ctx context.Context, kind, to string) (net.Conn, error) {
		if f.step(from, to) {
			select {
			case <-ctx.Done():
				return nil, ctx.Err()
			case <-f.healed:
			}
		}
		conn, err := sim.Dial(ctx, kind, to)
		if err != nil {
			return nil, err
		}
		c := &fusedConn{conn, f, from, to}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.conns = append(f.conns, c)
		return c, nil
	})
}

func (f *fuse) arm(victim string, limit int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.steps, f.limit, f.victim = 0, limit, victim
}

// step counts one use of a link, and reports whether the link is cut.
func (f *fuse) step(from, to string) (isCut bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.steps++
	return f.steps > f.limit && (from == f.victim || to == f.victim)
}

// heal ends the isolation, and returns the steps since arm.
func (f *fuse) heal() (steps int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.conns {
		if f.steps > f.limit && (c.from == f.victim || c.to == f.victim) {
			_ = c.Close()
		}
	}
	f.victim = ""
	close(f.healed)
	return f.steps
}

func (c *fusedConn) Read(b []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(b); err != nil || !c.f.step(c.from, c.to) {
			return n, err
		}
	}
}

func (c *fusedConn) Write(b []byte) (int, error) {
	if c.f.step(c.from, c.to) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// stage is a cluster for one change. Node a leads, b and c vote, d is a replica, and e has not started.
type stage struct {
	nodes []running
	e     cluster.Config
	fuse  *fuse
}

// newStage starts the cluster at level 1, with nodes that support level 2.
func newStage(t *testing.T) *stage {
	t.Helper()
	configs := several(t, 5)
	s := &stage{fuse: &fuse{healed: make(chan struct{})}}
	for i := range configs {
		configs[i].Expect, configs[i].Seeds, configs[i].Replica = 3, configs[i].Seeds[:3], i == 3
	}
	nodes := founded(t, configs[:4])
	sim.Settle()
	for i, n := range nodes {
		n.close(t)
		withPort(t, &configs[i])
	}
	for i := range configs {
		configs[i].NewestLevel = 2
		s.fuse.connect(&configs[i])
	}
	s.nodes, s.e = founded(t, configs[:4]), configs[4]
	s.nodes[0].takeLead(t, s.nodes)
	sim.Settle()
	return s
}

// has reports whether the leader has a member of that name, with a vote if needsVote is set.
func (s *stage) has(t *testing.T, id string, needsVote bool) bool {
	t.Helper()
	return slices.ContainsFunc(leaderOf(t, s.nodes).Members(), func(m cluster.Member) bool { return m.ID == id && (m.Voter || !needsVote) })
}

// clusterChange is a call that changes the cluster, and the way to see whether it did.
type clusterChange struct {
	name   string
	call   func(t *testing.T, s *stage, asked running) error
	isMade func(t *testing.T, s *stage) bool
	// An election makes or undoes this change without any call. So isMade is checked at once, and only after a success.
	isFleeting bool
}

func isLeading(n running) bool { return n.Raft().State() == raft.Leader }

var clusterChanges = []clusterChange{
	{
		name:   "remove a voter",
		call:   func(t *testing.T, _ *stage, n running) error { return n.Remove(t.Context(), "c") },
		isMade: func(t *testing.T, s *stage) bool { return !s.has(t, "c", false) },
	},
	{
		name:   "remove a replica",
		call:   func(t *testing.T, _ *stage, n running) error { return n.Remove(t.Context(), "d") },
		isMade: func(t *testing.T, s *stage) bool { return !s.has(t, "d", false) },
	},
	{
		name:   "promote",
		call:   func(t *testing.T, _ *stage, n running) error { return n.Promote(t.Context(), "d") },
		isMade: func(t *testing.T, s *stage) bool { return s.has(t, "d", true) },
	},
	{
		name:   "upgrade",
		call:   func(t *testing.T, _ *stage, n running) error { return n.Upgrade(t.Context()) },
		isMade: func(t *testing.T, s *stage) bool { return leaderOf(t, s.nodes).sm.Level() == 2 },
	},
	{
		name: "add",
		call: func(t *testing.T, s *stage, n running) error {
			s.e.Seeds = nil
			open(t, s.e)
			return n.Add(t.Context(), "e", s.e.Address)
		},
		isMade: func(t *testing.T, s *stage) bool { return s.has(t, "e", false) },
	},
	{
		name: "join",
		call: func(t *testing.T, s *stage, _ running) error {
			e := open(t, s.e)
			select {
			case <-e.Ready():
				return nil
			case err := <-e.Failed():
				return err
			case <-time.After(15 * time.Second):
				return cluster.ErrUnknown // it goes on trying
			}
		},
		isMade: func(t *testing.T, s *stage) bool { return s.has(t, "e", false) },
	},
	{
		name:   "transfer to a node",
		call:   func(t *testing.T, _ *stage, n running) error { return n.Transfer(t.Context(), "c") },
		isMade: func(_ *testing.T, s *stage) bool { return isLeading(s.nodes[2]) }, isFleeting: true,
	},
	{
		name:   "transfer to any node",
		call:   func(t *testing.T, _ *stage, n running) error { return n.Transfer(t.Context(), "") },
		isMade: func(_ *testing.T, s *stage) bool { return slices.ContainsFunc(s.nodes[1:], isLeading) }, isFleeting: true,
	},
}

// try makes the change through one node, and isolates victim after some steps; -1 isolates no node. It compares the
// answer with what has happened, and returns the steps that the call took.
func (c *clusterChange) try(t *testing.T, asked, victim, limit int) (steps int, err error) {
	t.Helper()
	s := newStage(t)
	address := ""
	if victim >= 0 {
		address = s.nodes[victim].cfg.Address
	}
	s.fuse.arm(address, limit)
	err = c.call(t, s, s.nodes[asked])
	t.Logf("node %d is asked, node %d is isolated after %d steps: %v", asked, victim, limit, err)
	isRefused := err != nil && !errors.Is(err, cluster.ErrUnknown) && !errors.Is(err, cluster.ErrOtherLeader)
	if c.isFleeting && err == nil && !c.isMade(t, s) {
		t.Error("the call reports success, and the change is not made")
	}
	steps = s.fuse.heal()
	sim.Sleep(t, 4*heartbeat)
	leaderOf(t, s.nodes).put(t, "the cluster still commits")
	switch {
	case c.isFleeting:
		if isRefused && victim != 0 && !s.nodes[0].IsLeader() {
			t.Error("the call reports a refusal, and the leader has changed")
		}
	case err == nil:
		sim.Eventually(t, "the change is made, as the call reports", func() bool { return c.isMade(t, s) })
	case isRefused && c.isMade(t, s):
		t.Error("the call reports a refusal, and the change is made")
	}
	return steps, err
}

// TestChangesReportWhatHappened isolates a node at some moment of each call. The leader then loses its leadership, or
// the call times out. The full form tries many moments.
func TestChangesReportWhatHappened(t *testing.T) {
	t.Parallel()
	for i, c := range clusterChanges {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			const a, b, other = 0, 1, 2
			c.walk(t, b, scale.Of(scale.InTurn([]int{a, b}, i), []int{a, b, other}))
			if scale.IsFull() {
				c.walk(t, a, []int{a, other})
			}
		})
	}
}

// walk counts the steps of the call without a fault, and then isolates each victim at moments among them.
func (c *clusterChange) walk(t *testing.T, asked int, victims []int) {
	var steps int
	sim.Always(t, func(t *testing.T) {
		var err error
		if steps, err = c.try(t, asked, -1, 0); err != nil {
			t.Fatalf("without a fault: %v", err)
		}
	})
	moments := scale.Of(1, 12)
	for _, victim := range victims {
		for i := range moments {
			limit := (i*steps + rand.IntN(steps+1)) / moments
			sim.Always(t, func(t *testing.T) { _, _ = c.try(t, asked, victim, limit) })
		}
	}
}

// TestElectedDuringATransfer checks that a node begins to lead although a transfer to a silent node is under way. That is
// so when the old leader is elected again.
func TestElectedDuringATransfer(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newStage(t)
		leader, silent := s.nodes[0], s.nodes[2].cfg.Address
		s.fuse.arm(silent, 0)
		defer s.fuse.heal()
		leader.Raft().LeadershipTransferToServer("c", raft.ServerAddress(silent))
		sim.Eventually(t, "raft refuses commands", func() bool {
			return errors.Is(leader.Raft().Barrier(0).Error(), raft.ErrLeadershipTransferInProgress)
		})
		if err := wait(t, leader.Barrier(), "the transfer has ended"); err != nil {
			t.Errorf("the node would never lead: %v", err)
		}
	})
}

// TestChangeThatLeavesNoMajorityIsRefused stops nodes and asks at once, before any heartbeat has failed.
func TestChangeThatLeavesNoMajorityIsRefused(t *testing.T) {
	t.Parallel()
	for asked := range 2 {
		sim.Run(t, fmt.Sprint("through node ", asked), func(t *testing.T) {
			s := newStage(t)
			n := s.nodes[asked]
			s.nodes[2].close(t)
			s.nodes[3].close(t)
			for silent, err := range map[string]error{"c": n.Remove(t.Context(), "b"), "c, d": n.Promote(t.Context(), "d")} {
				if err == nil || errors.Is(err, cluster.ErrUnknown) || !strings.HasSuffix(err.Error(), "silent nodes first: "+silent) {
					t.Errorf("without %s: %v", silent, err)
				}
			}
			if !s.has(t, "b", true) || s.has(t, "d", true) {
				t.Errorf("members: %+v", n.Members())
			}
			for _, id := range []string{"c", "d"} {
				if err := n.Remove(t.Context(), id); err != nil {
					t.Errorf("remove the silent node %s: %v", id, err)
				}
			}
			n.put(t, "the cluster still commits")
		})
	}
}

// TestConcurrentRemovalsLeaveAMajority removes three of five voters at once while a fourth is down. Each change alone is
// safe.
func TestConcurrentRemovalsLeaveAMajority(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := founded(t, several(t, 5))
		nodes[0].takeLead(t, nodes)
		nodes[4].close(t)
		answers := make(chan error)
		for _, id := range []string{"b", "c", "d"} {
			go func() { answers <- nodes[0].Remove(t.Context(), id) }()
		}
		var refusals []error
		for range 3 {
			if err := wait(t, answers, "the answer"); err != nil {
				refusals = append(refusals, err)
			}
		}
		if len(refusals) != 1 || !strings.Contains(refusals[0].Error(), "no majority") || len(nodes[0].Members()) != 3 {
			t.Errorf("refusals %v, members %+v", refusals, nodes[0].Members())
		}
		nodes[0].put(t, "the cluster still commits")
	})
}
