package app

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
)

// Create lets fill write the store of a node that has no data. The node becomes a new cluster.
func Create(c *config.Config, log *slog.Logger, fatal func(error), fill func(s *storage.Store, node string) error) error {
	return createData(c, storage.Options{Logger: log, Fatal: fatal}, func(o storage.Options) error {
		return changeStore(o, func(s *storage.Store) error { return fill(s, nodeName(c)) })
	})
}

// createData lets build make a store in a temporary directory, and then makes that the data of a new cluster.
func createData(c *config.Config, o storage.Options, build func(storage.Options) error) error {
	dir, d := c.Node.DataDir, disk.OS()
	lock, err := lockDir(dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := checkNoData(dir); err != nil {
		return err
	}
	files, err := lockFilesDir(c)
	if err != nil {
		return err
	}
	defer files.Close()
	o.Dir, o.Memory = filepath.Join(dir, restoreDir), memory.Total()
	if err := os.RemoveAll(o.Dir); err != nil { // left by an interrupted call
		return err
	}
	if err := build(o); err != nil {
		return errors.Join(err, os.RemoveAll(o.Dir))
	}
	if err := backup.DiscardWork(filepath.Join(dir, progressDir)); err != nil {
		return err
	}
	if err := d.Rename(o.Dir, filepath.Join(dir, storeDir)); err != nil {
		return err
	}
	if err := d.SyncDir(dir); err != nil {
		return err
	}
	o.Dir = filepath.Join(dir, storeDir)
	_, err = refound(c, o, true)
	return err
}

func checkNoData(dir string) error {
	for _, name := range []string{storeDir, logDir, moveDir} {
		if exists(filepath.Join(dir, name)) {
			return fmt.Errorf("there is data in %s already: choose another directory, or move it away", dir)
		}
	}
	return nil
}
