package app

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/shard"
	"github.com/madang-chat/madang/storage"
)

// MoveNamespace creates the data of this node by a move, and completes m for that. The node must have no data, except those
// of an interrupted call. It cannot start before a call has succeeded. dial may be nil.
func MoveNamespace(ctx context.Context, c *config.Config, m *shard.Move, dial outbound.Dial, fatal func(error)) error {
	dir, d := c.Node.DataDir, disk.OS()
	lock, err := lockDir(dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	files, err := lockFilesDir(c)
	if err != nil {
		return err
	}
	defer files.Close()
	work := filepath.Join(dir, moveDir)
	if !exists(work) {
		if err := checkNoData(dir); err != nil {
			return err
		}
		if err := m.CheckNewNode(ctx); err != nil {
			return err
		}
		if err := os.Mkdir(work, 0o750); err != nil {
			return err
		}
		if err := d.SyncDir(dir); err != nil {
			return err
		}
	}
	final := storage.Options{Dir: filepath.Join(dir, storeDir), Logger: m.Logger, Fatal: fatal, Memory: memory.Total()}
	if !exists(final.Dir) {
		m.Store, m.Files = final, archive.Dir(c.FilesDir())
		m.Store.Dir = filepath.Join(work, storeDir)
		if err := runMove(ctx, c, m, dial); err != nil {
			return err
		}
		if err := (successor{namespace: m.Namespace}).begin(m.Store); err != nil {
			return err
		}
		m.Logger.Info("removing the other namespaces and the old secrets from the disk")
		if err := purgeStore(ctx, m.Store); err != nil {
			return fmt.Errorf("%w; repeat this command", err)
		}
		if err := d.Rename(m.Store.Dir, final.Dir); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(filepath.Join(dir, logDir)); err != nil { // of an interrupted call; the node has never run
		return err
	}
	if _, err := refound(c, final, true); err != nil {
		return err
	}
	if err := d.SyncDir(dir); err != nil {
		return err
	}
	if err := os.RemoveAll(work); err != nil {
		return err
	}
	return d.SyncDir(dir)
}

// purgeStore removes all deleted data from the files of a closed store.
func purgeStore(ctx context.Context, o storage.Options) error {
	err := changeStore(o, func(s *storage.Store) error { return s.PurgeAll(ctx) })
	// Pebble's manifest has keys of the old tables. Each opening begins a new manifest, and keeps the one before.
	for i := 0; i < 2 && err == nil; i++ {
		err = changeStore(o, func(*storage.Store) error { return nil })
	}
	return err
}

func runMove(ctx context.Context, c *config.Config, m *shard.Move, dial outbound.Dial) error {
	switch bucket, err := filesBucket(c, dial, nil); {
	case err != nil:
		return err
	case bucket != nil:
		defer bucket.Close()
		m.Bucket = bucket
	}
	return m.Run(ctx)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
