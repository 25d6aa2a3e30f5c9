package app

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestBackupWhoseStoreDoesNotOpenIsRefused checks that a backup with correct checksums is refused if its store does not
// open.
func TestBackupWhoseStoreDoesNotOpenIsRefused(t *testing.T) {
	dir := t.TempDir()
	machine, err := clustertest.OpenMachine(disk.OS(), filepath.Join(dir, "machine"))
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
	if err := verifyFile(name, false); !errors.Is(err, cluster.ErrBackup) {
		t.Fatalf("a backup without a store: %v", err)
	}
}

func verifyFile(name string, records bool) error {
	return WithBackup(name, "", backup.Keys{}, func(b *backup.File) error {
		_, err := VerifyBackup(b, records)
		return err
	})
}

// carelessStore sends its files without a check, as older releases do.
type carelessStore struct{ *storage.Store }

func (carelessStore) CheckFile(string) error { return nil }

// TestBackupOfADamagedTable checks that the node sends no damaged table. If it does, no command accepts the backup.
func TestBackupOfADamagedTable(t *testing.T) {
	for _, careless := range []bool{false, true} {
		dir := t.TempDir()
		var ended atomic.Bool
		store, err := storage.Open(storage.Options{Dir: filepath.Join(dir, storeDir), Damaged: func(error) { ended.Store(true) }})
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		var sm cluster.StateMachine = store
		if careless {
			sm = carelessStore{store}
		}
		node, err := cluster.Open(cluster.DefaultConfig(filepath.Join(dir, logDir), "a"), sm)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = node.Close(t.Context()) }()
		for range 30 { // fills blocks that opening the store does not read
			say := &command.Append{
				Room: Lobby, From: command.Actor{User: "ann"}, Type: "text", AutoCreate: command.Public,
				Tail: fmt.Appendf(nil, `,"data":{"text":%q}`, strings.Repeat("x", 5000)),
			}
			if _, err := node.ProposeWait(t.Context(), command.Encode(say)); err != nil {
				t.Fatal(err)
			}
		}
		if err := node.Backup(io.Discard, "test"); err != nil {
			t.Fatal(err)
		}
		tables, err := filepath.Glob(filepath.Join(dir, storeDir, "*.sst"))
		if err != nil || len(tables) == 0 {
			t.Fatalf("tables %v, %v", tables, err)
		}
		entries := slices.MaxFunc(tables, func(a, b string) int {
			return len(disktest.Content(t, vfs.Default, a)) - len(disktest.Content(t, vfs.Default, b))
		})
		disktest.FlipBit(t, vfs.Default, entries, 0.3)
		var backup bytes.Buffer
		err = node.Backup(&backup, "test")
		if !careless {
			if !errors.Is(err, storage.ErrDamaged) || !ended.Load() {
				t.Fatalf("backup: %v; the node has ended: %v", err, ended.Load())
			}
			continue
		}
		name := filepath.Join(dir, "backup")
		if err := errors.Join(err, os.WriteFile(name, backup.Bytes(), 0o600)); err != nil {
			t.Fatal(err)
		}
		for _, records := range []bool{false, true} {
			if err := verifyFile(name, records); !errors.Is(err, cluster.ErrBackup) {
				t.Errorf("verify: %v", err)
			}
		}
		var c config.Config
		c.Node.DataDir = t.TempDir()
		if _, err := Restore(&c, &backup, "", nil, nil); !errors.Is(err, storage.ErrDamaged) {
			t.Errorf("restore: %v", err)
		}
	}
}
