package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// levelled returns configurations of nodes that support levels up to the given ones.
func levelled(t *testing.T, newest ...int) []cluster.Config {
	t.Helper()
	configs := several(t, len(newest))
	for i, level := range newest {
		configs[i].NewestLevel, configs[i].Version = level, fmt.Sprint("v", level)
	}
	return configs
}

// levelLook is how often the leader asks the members for their levels.
const levelLook = 10 * time.Second

func atLevel(t *testing.T, level int, nodes ...running) {
	t.Helper()
	sim.Eventually(t, fmt.Sprint("all are at level ", level), func() bool {
		return !slices.ContainsFunc(nodes, func(n running) bool { return n.sm.Level() != level })
	})
}

func TestNewClusterStartsAtTheNewestLevel(t *testing.T) {
	t.Parallel()
	sim.Run(t, "one node", func(t *testing.T) {
		cfg := testConfig(t, "a")
		cfg.NewestLevel = 2
		atLevel(t, 2, open(t, cfg))
	})
	sim.Run(t, "three nodes", func(t *testing.T) {
		atLevel(t, 2, founded(t, levelled(t, 2, 2, 2))...)
	})
}

func TestLevelRisesWhenAllNodesKnowIt(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := levelled(t, 2, 2, 1)
		nodes := founded(t, configs)
		for _, n := range nodes {
			n.put(t, "before "+n.NodeID())
		}
		for _, leader := range []running{nodes[2], nodes[0]} { // the old node knows no newer level, so it reports no error
			leader.takeLead(t, nodes)
			for _, n := range nodes { // through followers and the leader
				err := n.Upgrade(t.Context())
				if n.sm.Level() != 1 || leader.NodeID() != "c" && (err == nil || !strings.Contains(err.Error(), "c (runs v1)")) {
					t.Fatalf("upgrade through %s with an old node: level %d, %v", n.NodeID(), n.sm.Level(), err)
				}
			}
		}

		nodes[2].close(t)
		if err := leaderOf(t, nodes[:2]).Upgrade(t.Context()); err == nil || !strings.Contains(err.Error(), "c (does not answer") {
			t.Fatalf("upgrade without c: %v", err)
		}
		configs[2].NewestLevel, configs[2].Version = 2, "v2"
		withPort(t, &configs[2])
		nodes[2] = open(t, configs[2])
		wait(t, nodes[2].Ready(), "c is ready")
		sim.Sleep(t, 2*levelLook)
		if l := nodes[0].sm.Level(); l != 1 {
			t.Fatalf("the upgraded cluster is at level %d at once", l)
		}
		if err := nodes[2].Upgrade(t.Context()); err != nil {
			t.Fatal(err)
		}
		atLevel(t, 2, nodes...)

		old := testConfig(t, "d")
		old.NewestLevel, old.Seeds = 1, configs[0].Seeds
		withPort(t, &old)
		if err := wait(t, open(t, old).Failed(), "an old node is refused"); !errors.Is(err, cluster.ErrLevel) || !strings.Contains(err.Error(), "run madang v2") {
			t.Fatalf("an old node ends with: %v", err)
		}
	})
}

func TestLevelRisesByItselfAfterAWhile(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		const raiseAfter = 4 * levelLook
		configs := levelled(t, 2, 1, 2)
		for i := range configs {
			configs[i].RaiseAfter = raiseAfter
		}
		nodes := founded(t, configs)
		nodes[0].takeLead(t, nodes)
		sim.Settle() // the leader has seen the old node, so the cluster no longer counts as new
		nodes[1].close(t)
		configs[1].NewestLevel, configs[1].Version = 2, "v2"
		withPort(t, &configs[1])
		began := time.Now()
		nodes[1] = open(t, configs[1])
		atLevel(t, 2, nodes...)
		sim.ExpectTime(t, "the level rises", began, raiseAfter, raiseAfter+levelLook)
	})
}

// TestAloneCommandSharesNoEntry proposes commands at all nodes concurrently. The state machine returns an error if a
// command that needs its own entry shares one.
func TestAloneCommandSharesNoEntry(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := founded(t, several(t, 3))
		before := leaderOf(t, nodes).Stats()
		const commands = 600
		var answered sync.WaitGroup
		for i := range commands {
			for _, n := range nodes {
				cmd := fmt.Sprint(n.NodeID(), i)
				if i%7 == 0 {
					cmd = "alone " + cmd
				}
				answered.Add(1)
				n.Propose([]byte(cmd), func(_ []byte, err error) {
					defer answered.Done()
					if err != nil {
						t.Errorf("propose %q: %v", cmd, err)
					}
				})
			}
		}
		done := make(chan struct{})
		go func() { answered.Wait(); close(done) }()
		wait(t, done, "all commands are answered")
		for _, n := range nodes {
			sim.Eventually(t, n.NodeID()+" has all", func() bool { return len(n.sm.Commands()) == len(nodes)*commands })
			if !slices.Equal(n.sm.Commands(), nodes[0].sm.Commands()) {
				t.Errorf("%s has another order than %s", n.NodeID(), nodes[0].NodeID())
			}
		}
		if after := leaderOf(t, nodes).Stats(); after.Entries-before.Entries >= uint64(len(nodes)*commands) {
			t.Errorf("%d entries for %d commands: others do not share entries any more", after.Entries-before.Entries, len(nodes)*commands)
		}
	})
}

func TestOldStoreRisesExactlyToTheOldestLevel(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		old := open(t, cfg)
		old.put(t, "old data")
		old.close(t)
		cfg.OldestLevel, cfg.NewestLevel = 2, 3
		n := open(t, cfg)
		atLevel(t, 2, n)
		sim.Sleep(t, 2*levelLook)
		atLevel(t, 2, n)
	})
}
