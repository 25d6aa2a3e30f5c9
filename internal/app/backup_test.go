package app

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestBackupWhoseStoreDoesNotOpenIsRefused checks that a backup with correct checksums is refused if its store does not
// open.
func TestBackupWhoseStoreDoesNotOpenIsRefused(t *testing.T) {
	dir := t.TempDir()
	machine, err := clustertest.OpenMachine(cluster.OSDisk(), filepath.Join(dir, "machine"))
	if err != nil {
		t.Fatal(err)
	}
	node, err := cluster.Open(cluster.DefaultConfig(filepath.Join(dir, "raft"), "a"), machine)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = node.Close(t.Context()) }()
	select {
	case <-node.Ready():
	case <-time.After(sim.Patience):
		t.Fatal("the node is not ready")
	}
	name := filepath.Join(dir, "backup")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := node.Backup(f, "test"); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Seek(0, 0); err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.CheckBackup(f); err != nil {
		t.Fatalf("the checksums: %v", err)
	}
	if _, err := VerifyBackup(name, false); !errors.Is(err, cluster.ErrBackup) {
		t.Fatalf("a backup without a store: %v", err)
	}
}
