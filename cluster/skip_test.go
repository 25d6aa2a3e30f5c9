package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/sim"
)

// poison proposes a command that fails, and one more behind it. It returns when the given nodes have ended.
func poison(t *testing.T, sender running, failing ...running) (id logentry.CommandID) {
	t.Helper()
	sender.put(t, "before")
	sender.Propose([]byte(clustertest.Poison), func([]byte, error) {})
	sender.Propose([]byte("behind"), func([]byte, error) {})
	for _, n := range failing {
		err := wait(t, n.Failed(), n.NodeID()+" ends")
		expectRefusal(t, err, cluster.ErrCommandFailed, "madang cluster skip")
		failure, _ := errors.AsType[*logentry.CommandError](err)
		id = failure.ID
	}
	for _, n := range failing {
		n.close(t)
	}
	return id
}

func skip(t *testing.T, n running, id logentry.CommandID) {
	t.Helper()
	if recorded, err := cluster.FailedCommand(n.cfg.Disk, n.cfg.Dir); err != nil || recorded != id {
		t.Fatalf("%s has recorded %v, want %v: %v", n.NodeID(), recorded, id, err)
	}
	if err := cluster.Skip(n.cfg.Disk, n.cfg.Dir, id); err != nil {
		t.Fatal(err)
	}
}

// expectSkipped checks that all nodes serve, and have the same commands without the skipped one.
func expectSkipped(t *testing.T, id logentry.CommandID, nodes ...running) {
	t.Helper()
	expectService(t, nodes...)
	sim.Sleep(t, greetTime)
	want := nodes[0].sm.Commands()
	if !slices.Equal(want[:2], []string{"before", "skipped " + id.String()}) {
		t.Errorf("the commands are %q", want)
	}
	for _, n := range nodes {
		if got := n.sm.Commands(); !slices.Equal(got, want) {
			t.Errorf("%s has %q, want %q", n.NodeID(), got, want)
		}
	}
}

func TestSkipAtAnyNodeGivesTheSameState(t *testing.T) {
	t.Parallel()
	for _, asked := range [][]int{{0}, {1}, {0, 1, 2}} {
		t.Run(fmt.Sprint(asked), func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				nodes := identified(t, "ours")
				id := poison(t, nodes[1], nodes...)
				for _, i := range asked {
					skip(t, nodes[i], id)
				}
				for i := range nodes {
					i = (i + asked[0]) % len(nodes)
					nodes[i] = reopen(t, nodes[i].cfg)
					sim.Sleep(t, greetTime)
				}
				expectSkipped(t, id, nodes...)

				nodes[2].close(t) // Its store has synced nothing, so it replays the entry.
				nodes[2] = reopen(t, nodes[2].cfg)
				late := testConfig(t, "d")
				late.Seeds = nodes[0].cfg.Seeds
				expectSkipped(t, id, append(nodes, reopen(t, late))...)
			})
		})
	}
}

func TestNodeThatHasAppliedASkippedCommandTakesASnapshot(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		immune int
		isAway bool
	}{"the leader": {}, "a follower": {immune: 2}, "a node that is away": {isAway: true}} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				nodes := identified(t, "ours")
				x := nodes[tc.immune]
				others := slices.Delete(slices.Clone(nodes), tc.immune, tc.immune+1)
				x.sm.Immunize()
				for _, n := range others {
					n.sm.DelayFailure(time.Second)
				}
				id := poison(t, x, others...)
				if err := x.sm.Sync(); err != nil || !slices.Contains(x.sm.Commands(), clustertest.Poison) {
					t.Fatalf("the node has not applied the command: %v", err)
				}
				if tc.isAway {
					x.close(t)
				}
				skip(t, others[0], id)
				others = []running{reopen(t, others[0].cfg), reopen(t, others[1].cfg)}
				if tc.isAway {
					expectService(t, others...)
					x = reopen(t, x.cfg)
				}
				x.Propose([]byte("too early"), func(_ []byte, err error) {
					if err == nil {
						t.Error("the node acknowledges a write with the wrong store")
					}
				})
				if err := wait(t, x.Failed(), "it ends"); !strings.Contains(err.Error(), "start the node again") {
					t.Fatal(err)
				}
				x.close(t)
				x = reopen(t, x.cfg)
				expectSkipped(t, id, append(others, x)...)
				x.close(t)
				expectSkipped(t, id, append(others, reopen(t, x.cfg))...)
			})
		})
	}
}

func TestOneNodeCannotSkipWhatTheOthersHaveApplied(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		nodes[0].sm.Immunize()
		nodes[1].sm.Immunize()
		skip(t, nodes[2], poison(t, nodes[0], nodes[2]))
		again := reopen(t, nodes[2].cfg)
		expectRefusal(t, wait(t, again.Failed(), "it ends again"), cluster.ErrCommandFailed, "replace this node")
		expectService(t, nodes[:2]...)
		if got := nodes[1].sm.Commands(); got[1] != clustertest.Poison {
			t.Errorf("the commands are %q", got)
		}
	})
}
