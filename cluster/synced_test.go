package cluster_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// damageEnd changes a byte of the newest append in a log.
func damageEnd(t *testing.T, cfg cluster.Config) {
	t.Helper()
	for _, name := range slices.Backward(glob(t, cfg, "wal", "*.wal")) {
		b := readFile(t, cfg, name)
		end := len(bytes.TrimRight(b, "\x00"))
		if end < 100 {
			continue // nothing was appended to this file
		}
		b[end-40] ^= 4
		writeFile(t, cfg, name, b)
		return
	}
	t.Fatal("the log is empty")
}

func TestDamagedEndOfTheOnlyLogIsNotLostSilently(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		n := open(t, cfg)
		fill(t, n, 20)
		n.close(t)
		damageEnd(t, cfg)
		for range 2 { // the first start must not change anything that the second needs
			_, err := tryOpen(cfg)
			if !errors.Is(err, cluster.ErrEndLost) || !strings.Contains(err.Error(), "cluster recover --yes") {
				t.Fatalf("open: %v", err)
			}
			var faults []error
			if _, err := cluster.Verify(cfg.Disk, cfg.Dir, func(err error) { faults = append(faults, err) }); err != nil || !errors.Is(errors.Join(faults...), cluster.ErrEndLost) {
				t.Fatalf("verify: %v, %v", faults, err)
			}
		}
		// This machine lacks the data that were not synced.
		if _, err := cluster.Refound(cfg, machineOf(t, cfg), false); err != nil {
			t.Fatal(err)
		}
		n = open(t, cfg)
		wait(t, n.Ready(), "ready")
		n.put(t, "goes on")
	})
}

// TestStoreAheadOfADamagedLogIsRecovered checks that recovery works in the usual case after such a damage: the store
// has applied the entries that the log has lost.
func TestStoreAheadOfADamagedLogIsRecovered(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		n := open(t, cfg)
		fill(t, n, 20)
		if err := n.sm.Sync(); err != nil {
			t.Fatal(err)
		}
		n.close(t)
		damageEnd(t, cfg)
		if _, err := tryOpen(cfg); !errors.Is(err, cluster.ErrLogLost) || !strings.Contains(err.Error(), "cluster recover --yes") {
			t.Fatalf("open: %v", err)
		}
		writeFile(t, cfg, filepath.Join(cfg.Dir, "differs"), nil) // a mark of the old cluster
		if _, err := cluster.Refound(cfg, machineOf(t, cfg), false); err != nil {
			t.Fatal(err)
		}
		n = open(t, cfg)
		wait(t, n.Ready(), "ready")
		if got := len(n.sm.Commands()); got != 20 {
			t.Errorf("%d of 20 commands are left", got)
		}
		n.put(t, "goes on")
	})
}

// TestDamagedEndOfALogComesFromOthers damages the newest append of a voter. After a clean stop its store is ahead of the
// log. After a crash the record of the synced log may be older than the store.
func TestDamagedEndOfALogComesFromOthers(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ storeSynced, recordLost bool }{
		"store behind": {}, "store ahead": {storeSynced: true}, "store ahead of the record": {storeSynced: true, recordLost: true},
	} {
		sim.Run(t, name, func(t *testing.T) {
			a, config := pair(t)
			b := open(t, config)
			wait(t, b.Ready(), "b is ready")
			if err := b.Promote(t.Context(), "b"); err != nil {
				t.Fatal(err)
			}
			fill(t, a, 20)
			same := func() bool { return slices.Equal(a.sm.Commands(), b.sm.Commands()) }
			sim.Eventually(t, "b follows", same)
			b.close(t)
			if tc.storeSynced {
				if err := b.sm.Sync(); err != nil {
					t.Fatal(err)
				}
			}
			damageEnd(t, config)
			if tc.recordLost {
				removeAll(t, config, filepath.Join(config.Dir, "wal", "synced"))
			} else if said := faultsOf(t, config); !errors.Is(said, cluster.ErrEndMissing) || strings.Contains(said.Error(), "recover") {
				t.Errorf("verify: %v", said)
			}
			withPort(t, &config)
			b = open(t, config)
			sim.Eventually(t, "b has what a has", func() bool { return len(a.sm.Commands()) == 20 && same() })
			a.put(t, "more")
			sim.Eventually(t, "b follows again", same)
			b.close(t)
			if err := faultsOf(t, config); err != nil {
				t.Errorf("verify after the repair: %v", err)
			}
		})
	}
}

// faultsOf returns what Verify finds in the data of a stopped node.
func faultsOf(t *testing.T, cfg cluster.Config) (faults error) {
	t.Helper()
	if _, err := cluster.Verify(cfg.Disk, cfg.Dir, func(err error) { faults = errors.Join(faults, err) }); err != nil {
		t.Fatal(err)
	}
	return faults
}

// TestVerifyOfAMemberDoesNotAdviseRecovery damages the segment that lists the members. A recovery would found a second
// cluster.
func TestVerifyOfAMemberDoesNotAdviseRecovery(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := founded(t, several(t, 3))
		n := leaderOf(t, nodes)
		fill(t, n, 5)
		n.close(t)
		name := glob(t, n.cfg, "wal", "*.wal")[0]
		b := readFile(t, n.cfg, name)
		b[50] ^= 1
		writeFile(t, n.cfg, name, b)
		if said := faultsOf(t, n.cfg); !errors.Is(said, cluster.ErrDamaged) || strings.Contains(said.Error(), "recover") {
			t.Errorf("verify: %v", said)
		}
	})
}
