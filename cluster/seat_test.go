package cluster_test

import (
	"context"
	"crypto/rand"
	"net"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// greetTime is enough for all members to learn the id of a disk.
const greetTime = 11 * time.Second

// identified returns the nodes a, b and c of a cluster with an id. Node a leads.
func identified(t *testing.T, id string) []running {
	t.Helper()
	configs := several(t, 3)
	for i := range configs {
		configs[i].Identity = func() string { return id }
	}
	nodes := founded(t, configs)
	nodes[0].takeLead(t, nodes)
	sim.Sleep(t, greetTime)
	return nodes
}

// expectService checks that the nodes keep running, and take a command.
func expectService(t *testing.T, nodes ...running) {
	t.Helper()
	sim.Sleep(t, greetTime)
	for _, n := range nodes {
		select {
		case err := <-n.Failed():
			t.Fatalf("%s has ended: %v", n.NodeID(), err)
		default:
			n.put(t, "served")
		}
	}
}

func TestCloneTakesNoSeat(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		id                       string
		original                 int
		keepsAddress, isShielded bool
	}{
		"of a follower":             {id: "ours", original: 1},
		"of the leader":             {id: "ours"},
		"without ids":               {original: 1},
		"with the same address":     {id: "ours", original: 1, keepsAddress: true},
		"cut off from its original": {original: 1, isShielded: true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				nodes := identified(t, tc.id)
				seat, members := nodes[tc.original].cfg.Address, nodes[0].Members()
				cfg := copyDisk(t, nodes[tc.original].cfg)
				cfg.Address = ""
				withPort(t, &cfg)
				if tc.keepsAddress {
					cfg.Address = seat
				}
				cfg.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
					if tc.isShielded && address == seat {
						return nil, net.ErrClosed
					}
					return sim.Dial(ctx, network, address)
				})
				expectRefusal(t, wait(t, open(t, cfg).Failed(), "the clone ends"), cluster.ErrClone, seat)
				expectService(t, nodes...)
				if got := nodes[0].Members(); !slices.Equal(got, members) {
					t.Errorf("the members are %v, want %v", got, members)
				}
			})
		})
	}
}

func TestOriginalGetsItsSeatBack(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		nodes[1].close(t)
		cfg := copyDisk(t, nodes[1].cfg)
		cfg.Address = ""
		clone := reopen(t, cfg)
		clone.put(t, "the seat was free")
		clone.close(t)
		expectService(t, reopen(t, nodes[1].cfg))
	})
}

func TestNodeAtTwoAddressesIsNoClone(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		a, cfg := pair(t, func(a *cluster.Config) {
			a.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
				return sim.Dial(ctx, network, filepath.Base(address))
			})
		})
		founded(t, []cluster.Config{cfg})[0].close(t)
		withPort(t, &cfg)
		cfg.Address = "alias/" + cfg.Address
		expectService(t, open(t, cfg))
		if got := a.Members()[1].Address; got != cfg.Address {
			t.Errorf("b is at %s, want %s", got, cfg.Address)
		}
	})
}

// As in Kubernetes, the nodes advertise names. After a restart each has the former IP address of another node.
func TestAllNodesMoveBehindTheirNames(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		dns := map[string]string{}
		for i, n := range nodes {
			n.close(t)
			dns[n.cfg.Address] = nodes[(i+1)%3].cfg.Address
		}
		updated := time.Now().Add(7 * time.Second)
		for i, n := range nodes {
			cfg := n.cfg
			cfg.Address = dns[n.cfg.Address]
			withPort(t, &cfg)
			cfg.Address = n.cfg.Address
			cfg.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
				if time.Now().After(updated) {
					address = dns[address]
				}
				return sim.Dial(ctx, network, address)
			})
			nodes[i] = open(t, cfg)
		}
		expectService(t, nodes...)
	})
}

// Node c returns without knowing the new disk of b. Node a restarts before the old disk returns.
func TestReplacedDiskIsRefused(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		a, old := nodes[0], nodes[1]
		old.close(t)
		nodes[2].put(t, "b is gone")
		if err := a.Remove(t.Context(), "b"); err != nil {
			t.Fatal(err)
		}
		unaware := copyDisk(t, nodes[2].cfg)
		cfg := old.cfg
		emptyDisk(t, &cfg)
		b := reopen(t, cfg)
		expectService(t, b)
		nodes[2].close(t)
		c := reopen(t, unaware)
		expectService(t, a, b, c)

		for _, n := range []running{b, c, a} {
			n.close(t)
		}
		a, old = reopen(t, a.cfg), reopen(t, old.cfg)
		expectRefusal(t, wait(t, old.Failed(), "the old disk ends"), cluster.ErrRemoved, "another disk has joined")
		old.close(t)
		expectService(t, a, reopen(t, cfg))
	})
}

func TestNodeWithoutIDsReturns(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		b := identified(t, "ours")[1]
		for _, id := range []string{"", "ours"} {
			b.close(t)
			writeFile(t, b.cfg, filepath.Join(b.cfg.Dir, "disks"), nil)
			b.cfg.Identity = func() string { return id }
			b = reopen(t, b.cfg)
			expectService(t, b)
		}
	})
}

func TestDiskOfAnotherClusterGetsNoEntries(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		theirs := identified(t, "theirs")
		for _, n := range theirs {
			n.close(t)
		}
		ours := identified(t, "ours")
		ours[1].close(t)
		cfg := ours[1].cfg
		cfg.Disk = theirs[1].cfg.Disk
		_, err := tryOpen(cfg)
		expectRefusal(t, err, cluster.ErrOtherNode, "the log is of cluster theirs")

		cfg.Identity = theirs[1].cfg.Identity
		b := reopen(t, cfg)
		expectService(t, ours[0], ours[2])
		if leader := b.Leader(); leader != "" {
			t.Errorf("the foreign disk follows %s", leader)
		}
		if got := b.ForeignSeeds(); len(got) != 2 {
			t.Errorf("the foreign seeds are %q, want a and c", got)
		}
	})
}

func TestRecoveredCopyDisplacesNoMember(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		cfg := copyDisk(t, nodes[1].cfg)
		cfg.Address = sim.Address(t)
		if _, err := cluster.Refound(cfg, machineOf(t, cfg), false); err != nil {
			t.Fatal(err)
		}
		expectService(t, reopen(t, cfg))
		nodes[1].close(t)
		expectService(t, reopen(t, nodes[1].cfg))
	})
}

// No node knows a Config.Identity, as in a cluster whose log has not brought one yet.
func TestYoungClusterRefusesTheDiskOfAnother(t *testing.T) {
	t.Parallel()
	for name, expect := range map[string]int{"founded together": 3, "grown from one node": 1} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				young := func(text string) []running {
					configs := several(t, 3)
					for i := range configs {
						configs[i].NewID, configs[i].Expect = rand.Text, expect
					}
					if expect == 1 {
						configs[0].Seeds = nil
					}
					nodes := founded(t, configs)
					sim.Sleep(t, greetTime)
					nodes[0].takeLead(t, nodes)
					nodes[0].put(t, text)
					return nodes
				}
				theirs := young("theirs")
				for _, n := range theirs {
					n.close(t)
				}
				ours := young("ours")
				ours[1].close(t)
				cfg := ours[1].cfg
				cfg.Disk = theirs[1].cfg.Disk
				stranger := reopen(t, cfg)
				expectService(t, ours[0], ours[2])
				if stranger.Leader() != "" || stranger.isReady() || len(stranger.ForeignSeeds()) != 2 {
					t.Errorf("the foreign disk follows %q, and has %q", stranger.Leader(), stranger.sm.Commands())
				}
			})
		})
	}
}
