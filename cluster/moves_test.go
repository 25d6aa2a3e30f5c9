package cluster_test

import (
	"context"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// stopAndMove stops the nodes, and returns their configurations with new addresses and seeds.
func stopAndMove(t *testing.T, nodes []running, addresses ...string) (configs []cluster.Config) {
	t.Helper()
	for i, n := range nodes {
		n.close(t)
		n.cfg.Address, n.cfg.Seeds = addresses[i], addresses
		configs = append(configs, n.cfg)
	}
	return configs
}

func newAddresses(t *testing.T) []string {
	t.Helper()
	return []string{sim.Address(t), sim.Address(t), sim.Address(t)}
}

func reopenAll(t *testing.T, configs ...cluster.Config) (nodes []running) {
	t.Helper()
	for _, cfg := range configs {
		nodes = append(nodes, reopen(t, cfg))
	}
	return nodes
}

// expectStuck checks that the nodes elect no leader, and say why.
func expectStuck(t *testing.T, words string, nodes ...running) {
	t.Helper()
	sim.Sleep(t, 2*greetTime)
	for _, n := range nodes {
		if leader := n.Leader(); leader != "" {
			t.Errorf("%s follows %s", n.NodeID(), leader)
		}
		if why := n.MoveFault(); !strings.Contains(why, words) {
			t.Errorf("%s says %q, want %q", n.NodeID(), why, words)
		}
	}
}

func TestClusterMovesToNewAddresses(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		a, b, c := nodes[0].cfg.Address, nodes[1].cfg.Address, nodes[2].cfg.Address
		// All change; all return; each takes the address of another; two change.
		for _, addresses := range [][]string{newAddresses(t), {a, b, c}, {b, c, a}, {b, sim.Address(t), sim.Address(t)}} {
			nodes = reopenAll(t, stopAndMove(t, nodes, addresses...)...)
			sim.Sleep(t, greetTime)
			expectService(t, nodes...)
			for i, n := range nodes {
				want := cluster.Member{ID: n.NodeID(), Address: addresses[i], Voter: true}
				if got := nodes[0].Members(); !slices.Contains(got, want) {
					t.Fatalf("the members are %v, want %v among them", got, want)
				}
			}
		}
	})
}

func TestMovedClusterWaitsForTheRightDisk(t *testing.T) {
	t.Parallel()
	for words, wrongDisk := range map[string]func(*testing.T, []running) cluster.Config{
		"the data of another cluster": func(t *testing.T, _ []running) cluster.Config {
			theirs := identified(t, "theirs")
			return stopAndMove(t, theirs, newAddresses(t)...)[2]
		},
		"a disk that the cluster has replaced": func(t *testing.T, nodes []running) cluster.Config {
			old := nodes[2].cfg
			nodes[2].close(t)
			if err := nodes[0].Remove(t.Context(), "c"); err != nil {
				t.Fatal(err)
			}
			cfg := old
			emptyDisk(t, &cfg)
			nodes[2] = reopen(t, cfg)
			expectService(t, nodes...)
			return old
		},
		"does not have the data of this cluster": func(t *testing.T, nodes []running) cluster.Config {
			cfg := copyDisk(t, nodes[2].cfg)
			if _, err := cluster.Refound(cfg, machineOf(t, cfg), false); err != nil {
				t.Fatal(err)
			}
			return cfg
		},
	} {
		t.Run(words, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				nodes := identified(t, "ours")
				wrong := wrongDisk(t, nodes)
				configs := stopAndMove(t, nodes, newAddresses(t)...)
				nodes = reopenAll(t, configs[:2]...)
				expectStuck(t, `node "c" answers neither at`, nodes...)

				wrong.Address, wrong.Seeds = configs[2].Address, configs[2].Seeds
				c := reopen(t, wrong)
				expectStuck(t, words, nodes...)
				c.close(t)
				expectService(t, append(nodes, reopen(t, configs[2]))...)
			})
		})
	}
}

func TestMovedClusterWaitsWhileANodeRunsTwice(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		addresses := append(newAddresses(t), sim.Address(t))
		configs := stopAndMove(t, identified(t, "ours"), addresses...)
		twin := copyDisk(t, configs[2])
		twin.Address = addresses[3]
		twins := reopenAll(t, configs[2], twin)
		nodes := reopenAll(t, configs[:2]...)
		expectStuck(t, `node "c" runs twice`, slices.Concat(nodes, twins)...)
		twins[1].close(t)
		expectService(t, append(nodes, twins[0])...)
	})
}

// Node a is cut off together with a clone of b, which is among its seeds.
func TestCloneElectsNoSecondLeader(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		nodes[0].close(t)
		a, clone := nodes[0].cfg, copyDisk(t, nodes[1].cfg)
		a.Address, clone.Address = sim.Address(t), sim.Address(t)
		island := []string{a.Address, clone.Address}
		var cutOff []running
		for _, cfg := range []cluster.Config{a, clone} {
			cfg.Seeds = island
			withPort(t, &cfg)
			cfg.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
				if !slices.Contains(island, address) {
					return nil, net.ErrClosed
				}
				return sim.Dial(ctx, network, address)
			})
			cutOff = append(cutOff, open(t, cfg))
		}
		expectStuck(t, `node "c" answers neither at`, cutOff...)
		expectService(t, nodes[1:]...)
	})
}
