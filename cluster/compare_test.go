package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
)

// comparing founds a cluster whose nodes compare their data at short intervals.
func comparing(t *testing.T, nodes int) ([]cluster.Config, []running) {
	t.Helper()
	configs := levelled(t, slices.Repeat([]int{2}, nodes)...)
	for i := range configs {
		configs[i].CompareEvery = 50 * time.Millisecond
	}
	all := founded(t, configs)
	atLevel(t, 2, all...)
	all[0].put(t, "first")
	return configs, all
}

func TestNodeWithOtherDataEnds(t *testing.T) {
	for _, leads := range []bool{false, true} {
		t.Run(fmt.Sprint("it leads: ", leads), func(t *testing.T) {
			configs, nodes := comparing(t, 3)
			leader := leaderOf(t, nodes)
			at := slices.IndexFunc(nodes, func(n running) bool { return (n.NodeID() == leader.NodeID()) == leads })
			odd := nodes[at]
			rest := slices.Delete(slices.Clone(nodes), at, at+1)
			odd.sm.Tamper() // nothing is written afterwards
			select {
			case err := <-odd.Failed():
				if !errors.Is(err, cluster.ErrDiffers) {
					t.Fatalf("the node ends with: %v", err)
				}
			case <-time.After(patience):
				t.Fatal("the node goes on")
			}
			if !leads {
				eventually(t, "the leader names it", func() bool { return slices.Equal(leader.Differing(), []string{odd.NodeID()}) })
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
	_, nodes := comparing(t, 2)
	nodes[1].sm.Tamper()
	nodes[0].put(t, "second")
	compared := func(n running) int { return len(n.sm.Comparisons()) }
	for _, n := range nodes {
		before := compared(n)
		for i := range 5 {
			n.put(t, fmt.Sprint("more ", i))
			eventually(t, "the next comparison", func() bool { return compared(n) > before+i })
		}
	}
	for _, n := range nodes {
		select {
		case err := <-n.Failed():
			t.Fatalf("%s ended: %v", n.NodeID(), err)
		default:
		}
	}
}
