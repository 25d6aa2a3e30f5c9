package cluster_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster"
)

// TestFilesOfANewerReleaseAreNotDamaged checks that files of a newer release are not reported as damaged. The error
// names the remedy and does not ask to delete them.
func TestFilesOfANewerReleaseAreNotDamaged(t *testing.T) {
	cfg := testConfig(t, filepath.Join(t.TempDir(), "raft"))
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
		found, err := filepath.Glob(filepath.Join(cfg.Dir, file))
		if err != nil || len(found) != 1 {
			t.Fatalf("%s: %v, %v", file, found, err)
		}
		old, err := os.ReadFile(found[0])
		if err != nil || !strings.HasPrefix(string(old), magic) {
			t.Fatalf("%s begins with %q, %v", file, old[:min(len(old), 13)], err)
		}
		newer := bytes.Clone(old)
		newer[len(magic)-1]++
		if err := os.WriteFile(found[0], newer, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = tryOpen(cfg)
		check(file, err)
		var faults []error
		if _, err := cluster.Verify(cluster.OSDisk(), cfg.Dir, func(err error) { faults = append(faults, err) }); err != nil {
			t.Fatal(err)
		}
		check("verify of "+file, errors.Join(faults...))
		if err := os.WriteFile(found[0], old, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, magic := range []string{"madangb1", "madangi1", "madangs1"} {
		newer := bytes.Replace(backup.Bytes(), []byte(magic), []byte(magic[:7]+"2"), 1)
		_, err := cluster.CheckBackup(bytes.NewReader(newer))
		check(magic, err)
	}
	open(t, cfg).close(t)
}
