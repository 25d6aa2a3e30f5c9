package cluster_test

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/test/sim"
)

// filesOf returns the files of a node's log and store, relative to their common directory.
func filesOf(t *testing.T, cfg cluster.Config) []string {
	t.Helper()
	names, err := disk.WalkFiles(cfg.Disk, filepath.Dir(cfg.Dir))
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	return names
}

// copyDisk returns the configuration of a node with a copy of its disk. It needs simulated time.
func copyDisk(t *testing.T, from cluster.Config) cluster.Config {
	t.Helper()
	sim.Sleep(t, time.Second)
	to := from
	emptyDisk(t, &to)
	for _, name := range filesOf(t, from) {
		name = filepath.Join(filepath.Dir(from.Dir), name)
		if err := to.Disk.MkdirAll(filepath.Dir(name)); err != nil {
			t.Fatal(err)
		}
		writeFile(t, to, name, readFile(t, from, name))
	}
	return to
}

// reopen starts a node with a new port.
func reopen(t *testing.T, cfg cluster.Config) running {
	t.Helper()
	withPort(t, &cfg)
	return open(t, cfg)
}

func expectRefusal(t *testing.T, err, want error, words string) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
	if !strings.Contains(err.Error(), words) {
		t.Errorf("%q lacks %q", err, words)
	}
}

func TestVoterWithoutItsLogDoesNotStart(t *testing.T) {
	t.Parallel()
	for lost, hasSnapshot := range map[string]bool{"wal": true, "wal/meta": false} {
		sim.Run(t, lost, func(t *testing.T) {
			n := founded(t, several(t, 3))[0]
			fill(t, n, 3)
			if hasSnapshot {
				if err := n.Raft().Snapshot().Error(); err != nil {
					t.Fatal(err)
				}
			}
			n.close(t)
			name, aside := filepath.Join(n.cfg.Dir, lost), filepath.Join(n.cfg.Dir, "aside")
			if err := n.cfg.Disk.Rename(name, aside); err != nil {
				t.Fatal(err)
			}
			if hasSnapshot {
				expectRefusal(t, faultsOf(t, n.cfg), cluster.ErrLogLost, "lost its log")
			}
			before := filesOf(t, n.cfg)
			withPort(t, &n.cfg)
			_, err := tryOpen(n.cfg)
			expectRefusal(t, err, cluster.ErrLogLost, "madang cluster remove")
			if after := filesOf(t, n.cfg); !slices.Equal(after, before) {
				t.Errorf("the refused start has changed the files from %q to %q", before, after)
			}
			if err := n.cfg.Disk.Rename(aside, name); err != nil {
				t.Fatal(err)
			}
			open(t, n.cfg).put(t, "the log is back")
		})
	}
}

// The node was admitted and may have voted, but it has never been ready.
func TestNewVoterWithoutItsLogDoesNotStart(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := afterAdmission(t, several(t, 3)[0])
		removeAll(t, cfg, filepath.Join(cfg.Dir, "wal"))
		_, err := tryOpen(cfg)
		expectRefusal(t, err, cluster.ErrLogLost, "madang cluster remove")
		if err := cfg.Port.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

// afterAdmission gives an empty disk the files of a node that was admitted, and has stopped before its first entry.
func afterAdmission(t *testing.T, cfg cluster.Config) cluster.Config {
	t.Helper()
	alone := cfg
	alone.Seeds, alone.Expect = []string{cfg.Address}, 3
	n, err := tryOpen(alone)
	if err != nil {
		t.Fatal(err)
	}
	n.close(t)
	writeFile(t, cfg, filepath.Join(cfg.Dir, "promise"), []byte(`{"taken":true}`))
	withPort(t, &cfg)
	return cfg
}

// Node b returns on an old disk, and elects a leader with c, which was away. Only a has the commands in between.
// Its store has not synced them, as after a crash.
func TestNodeEndsBeforeItDropsAnAppliedEntry(t *testing.T) {
	t.Parallel()
	for name, later := range map[string]int{"the leader has fewer entries": 1, "the leader has more entries": 30} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				nodes := founded(t, several(t, 3))
				a, b, c := nodes[0], nodes[1], nodes[2]
				a.takeLead(t, nodes)
				old := copyDisk(t, b.cfg)
				c.close(t)
				fill(t, a, 10)
				b.close(t)
				a.close(t)
				reopen(t, old)
				c = reopen(t, c.cfg)
				fill(t, c, later)

				again := reopen(t, a.cfg)
				expectRefusal(t, wait(t, again.Failed(), "a ends"), cluster.ErrDiffers, "old copy of its disk")
				if again.isReady() {
					t.Error("a was ready")
				}
				again.close(t)
				c.put(t, "the others continue")
				_, err := tryOpen(a.cfg)
				expectRefusal(t, err, cluster.ErrDiffers, "cluster recover --yes")

				sm := machineOf(t, a.cfg)
				if _, err := cluster.Refound(a.cfg, sm, false); err != nil {
					t.Fatal(err)
				}
				if got, want := sm.Commands(), a.sm.Commands(); !slices.Equal(got, want) {
					t.Errorf("the recovery has %d commands, want the %d of a", len(got), len(want))
				}
			})
		})
	}
}

func TestOldDiskCatchesUpWithASoundMajority(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nodes := identified(t, "ours")
		old := copyDisk(t, nodes[1].cfg)
		fill(t, nodes[1], 10)
		nodes[1].close(t)
		nodes[1] = reopen(t, old)
		expectService(t, nodes...)
	})
}
