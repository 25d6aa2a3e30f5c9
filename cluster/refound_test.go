package cluster_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/test/sim"
)

func machineOf(t testing.TB, cfg cluster.Config) *clustertest.Machine {
	t.Helper()
	sm, err := clustertest.OpenMachine(cfg.Disk, storeDir(cfg))
	if err != nil {
		t.Fatal(err)
	}
	return sm
}

// TestRefound checks that the data of one node of three become a new cluster with everything in its log. Other nodes
// can then join it.
func TestRefound(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 3)
		nodes := founded(t, configs)
		for i := range 20 {
			nodes[i%3].put(t, fmt.Sprint(i))
		}
		sim.Eventually(t, "all have all", func() bool { return len(nodes[1].sm.Commands()) == 20 })
		for _, n := range nodes {
			n.close(t)
		}
		cfg := configs[1]
		cfg.Port = nil
		// Without the store, everything is in the log only.
		removeAll(t, cfg, storeDir(cfg))
		other := cfg
		other.NodeID = "host-7"
		if _, err := cluster.Refound(other, machineOf(t, cfg), false); !errors.Is(err, cluster.ErrOtherNode) {
			t.Fatalf("under another name: %v", err)
		}
		empty := cfg
		emptyDisk(t, &empty)
		if _, err := cluster.Refound(empty, machineOf(t, cfg), false); err == nil {
			t.Fatal("a store without its log became a cluster")
		}
		for again := range 2 {
			out, err := cluster.Refound(cfg, machineOf(t, cfg), false)
			if err != nil || out.Index < 20 || again == 0 && out.Replayed < 20 || again == 1 && out.Replayed != 0 {
				t.Fatalf("%+v, %v", out, err)
			}
			r, err := cluster.Verify(cfg.Disk, cfg.Dir, func(err error) { t.Error(err) })
			if err != nil || r.Last != 0 || r.Mark != out.Index || r.Node != "b" {
				t.Fatalf("%+v, %v", r, err)
			}
		}
		withPort(t, &cfg)
		b := open(t, cfg)
		wait(t, b.Ready(), "b is ready")
		if m := b.Members(); len(m) != 1 || m[0].ID != "b" || !m[0].Voter {
			t.Fatalf("members %+v", m)
		}
		b.put(t, "after")
		if b.Term() < 1_700_000_000 {
			t.Errorf("term %d is one that the old cluster may have reached", b.Term())
		}
		fresh := configs[0]
		fresh.NodeID = "d"
		emptyDisk(t, &fresh)
		withPort(t, &fresh)
		d := open(t, fresh)
		wait(t, d.Ready(), "d is ready")
		sim.Eventually(t, "the new one has all", func() bool { return len(d.sm.Commands()) == 21 })
		if !slices.Equal(d.sm.Commands(), b.sm.Commands()) {
			t.Fatalf("%q and %q", d.sm.Commands(), b.sm.Commands())
		}
	})
}

// TestVerifyAfterAPowerCut checks that Verify reports no fault after a power cut, and changes nothing.
func TestVerifyAfterAPowerCut(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		for seed := range uint64(10) {
			mem := vfs.NewCrashableMem()
			cfg := testConfig(t, "a")
			cfg.Disk, cfg.Dir = vfsdisk.New(mem), "/data/raft"
			n := open(t, cfg)
			wait(t, n.Ready(), "ready")
			for i := range 30 {
				n.put(t, fmt.Sprint(i))
			}
			rng := rand.New(rand.NewPCG(seed, 1))
			cut := vfsdisk.New(mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: rng.IntN(101), RNG: rng}))
			for range 2 {
				r, err := cluster.Verify(cut, cfg.Dir, func(err error) { t.Error(err) })
				if err != nil || r.Commands < 30 || r.Last < 30 {
					t.Fatalf("seed %d: %+v, %v", seed, r, err)
				}
			}
		}
	})
}

func TestRestoredNodeRefusesAnotherName(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		if _, err := cluster.Refound(cfg, machineOf(t, cfg), true); err != nil {
			t.Fatal(err)
		}
		other := cfg
		other.NodeID = "b"
		if _, err := tryOpen(other); !errors.Is(err, cluster.ErrOtherNode) {
			t.Fatalf("under another name: %v", err)
		}
		open(t, cfg).put(t, "x")
	})
}
