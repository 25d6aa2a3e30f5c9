package cluster_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestFilesOfANewerReleaseAreNotDamaged checks that files of a newer release are not reported as damaged. The error
// names the remedy and does not ask to delete them.
func TestFilesOfANewerReleaseAreNotDamaged(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		n := open(t, cfg)
		fill(t, n, 3)
		if err := n.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		var backup bytes.Buffer
		if err := n.Backup(&backup, "test"); err != nil {
			t.Fatal(err)
		}
		n.close(t)
		check := func(what string, err error) {
			t.Helper()
			if !errors.Is(err, cluster.ErrNewer) || errors.Is(err, cluster.ErrDamaged) || errors.Is(err, cluster.ErrBackup) {
				t.Errorf("%s: %v", what, err)
			} else if said := err.Error(); strings.Contains(said, "wipe") || strings.Contains(said, "damaged") {
				t.Errorf("%s: %v", what, err)
			}
		}
		for file, magic := range map[string]string{
			"boot": "madang-boot 1", "wal/meta": "madangm1", "snapshots/*/mark": "madangk1", "wal/*.wal": "\x0d\x6b\xeb\x58\x00\x00\x00\x00",
		} {
			found := glob(t, cfg, strings.Split(file, "/")...)
			if len(found) != 1 {
				t.Fatalf("%s: %v", file, found)
			}
			old := readFile(t, cfg, found[0])
			if !strings.HasPrefix(string(old), magic) {
				t.Fatalf("%s begins with %q", file, old[:min(len(old), 13)])
			}
			newer := bytes.Clone(old)
			newer[len(magic)-1]++
			writeFile(t, cfg, found[0], newer)
			_, err := tryOpen(cfg)
			check(file, err)
			var faults []error
			if _, err := cluster.Verify(cfg.Disk, cfg.Dir, func(err error) { faults = append(faults, err) }); err != nil {
				t.Fatal(err)
			}
			check("verify of "+file, errors.Join(faults...))
			writeFile(t, cfg, found[0], old)
		}
		for _, magic := range []string{"madangb1", "madangi1", "madangs1"} {
			newer := bytes.Replace(backup.Bytes(), []byte(magic), []byte(magic[:7]+"2"), 1)
			_, err := cluster.CheckBackup(bytes.NewReader(newer))
			check(magic, err)
		}
		open(t, cfg).close(t)
	})
}
