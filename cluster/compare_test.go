package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// The leader commits a comparison every 20 s from its start, and asks for the checksums 2 s later.
const compareEvery, compareTime = 20 * time.Second, 2 * time.Second

// comparing founds a cluster whose nodes compare their data.
func comparing(t *testing.T, nodes int) ([]cluster.Config, []running) {
	t.Helper()
	sim.Only(t)
	configs := levelled(t, slices.Repeat([]int{2}, nodes)...)
	all := founded(t, configs)
	atLevel(t, 2, all...)
	all[0].put(t, "first")
	return configs, all
}

func TestNodeWithOtherDataEnds(t *testing.T) {
	t.Parallel()
	for _, leads := range []bool{false, true} {
		sim.Run(t, fmt.Sprint("it leads: ", leads), func(t *testing.T) {
			began := time.Now()
			configs, nodes := comparing(t, 3)
			leader := leaderOf(t, nodes)
			at := slices.IndexFunc(nodes, func(n running) bool { return (n.NodeID() == leader.NodeID()) == leads })
			odd := nodes[at]
			rest := slices.Delete(slices.Clone(nodes), at, at+1)
			odd.sm.Tamper() // nothing is written afterwards
			if err := wait(t, odd.Failed(), "the node ends"); !errors.Is(err, cluster.ErrDiffers) {
				t.Fatalf("the node ends with: %v", err)
			}
			sim.ExpectTime(t, "the node ends", began, compareEvery+compareTime, compareEvery+compareTime)
			if !leads {
				sim.Eventually(t, "the leader names it", func() bool { return slices.Equal(leader.Differing(), []string{odd.NodeID()}) })
			}
			odd.close(t)
			leaderOf(t, rest).put(t, "third")
			for _, n := range rest {
				select {
				case err := <-n.Failed():
					t.Fatalf("%s ended too: %v", n.NodeID(), err)
				default:
				}
			}
			withPort(t, &configs[at])
			if _, err := tryOpen(configs[at]); !errors.Is(err, cluster.ErrDiffers) {
				t.Fatalf("the node starts again: %v", err)
			}
		})
	}
}

// TestNoNodeEndsWithoutAMajority checks that no node stops if none has a majority: of two nodes, neither is one.
func TestNoNodeEndsWithoutAMajority(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		_, nodes := comparing(t, 2)
		nodes[1].sm.Tamper()
		nodes[0].put(t, "second")
		sim.Sleep(t, 3*compareEvery+compareTime)
		for _, n := range nodes {
			if got := len(n.sm.Comparisons()); got != 3 {
				t.Errorf("%s has compared %d times, want 3", n.NodeID(), got)
			}
		}
		for _, n := range nodes {
			select {
			case err := <-n.Failed():
				t.Fatalf("%s ended: %v", n.NodeID(), err)
			default:
			}
		}
	})
}
