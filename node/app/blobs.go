package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/node/config"
)

const (
	// receiptFile is blob.Config.Receipt. It is in the directory of the log, so a restored or emptied node has none.
	receiptFile = "files"
	filesLock   = "files.lock"
)

// openBlobs opens the bytes of files. A node that accepts no uploads has them too: it may be a voter of a cluster that does.
func (a *App) openBlobs(o *Options) error {
	d := o.Disk
	if d == nil {
		d = disk.OS()
	}
	if o.FS == nil {
		lock, err := lockFilesDir(a.cfg)
		if err != nil {
			return err
		}
		a.onStop("lock of files", func(context.Context) error { return lock.Close() })
	}
	bucket, err := a.openBucket()
	if err != nil {
		return err
	}
	a.blobs = blob.New(blob.Config{
		Dir: a.cfg.FilesDir(), Disk: d, Receipt: filepath.Join(a.cfg.Node.DataDir, logDir, receiptFile),
		Usage: a.space.usage, DiskFree: func() int64 { return a.limited.Load().Files.DiskFree }, Descriptors: a.transferFiles,
		Records: a.store, Log: a.commands(), Cluster: a.node, Ready: a.ready, Barrier: a.awaitLog,
		Bucket: bucket, Owners: a.fileOwners(), Logger: a.log.With("component", "files"),
	})
	a.onStop("files", within(a.blobs.Close))
	a.registerBlobs()
	return nil
}

// lockFilesDir makes and locks a files.dir of the operator's choice. Two voters with one directory would count one copy
// twice, and a restored copy would delete the files of its original.
func lockFilesDir(c *config.Config) (io.Closer, error) {
	const remedy = "give this user write access to it (under systemd also ReadWritePaths=)"
	dir := c.Files.Dir
	if dir == "" { // the lock of the data directory covers it
		return io.NopCloser(nil), nil
	}
	errInUse := fmt.Errorf("files.dir %s is in use by another madang; give each node its own", dir)
	if isDefaultOfRunningNode(dir, c.Node.DataDir) {
		return nil, errInUse
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("make files.dir %s: %w; %s", dir, err, remedy)
	}
	lock, err := lockFile(filepath.Join(dir, filesLock))
	switch {
	case errors.Is(err, errLocked):
		return nil, errInUse
	case err != nil:
		return nil, fmt.Errorf("use files.dir %s: %w; %s", dir, err, remedy)
	}
	return lock, nil
}

// isDefaultOfRunningNode reports whether dir is the default files.dir in the locked data directory of another node.
func isDefaultOfRunningNode(dir, ownData string) bool {
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		dir = target
	}
	var other config.Config
	other.Node.DataDir = filepath.Join(dir, "..")
	name := filepath.Join(other.Node.DataDir, lockName)
	found, err := os.Stat(name)
	own, _ := os.Stat(filepath.Join(ownData, lockName))
	if err != nil || other.FilesDir() != filepath.Clean(dir) || os.SameFile(found, own) {
		return false
	}
	lock, err := lockFile(name)
	if err == nil {
		_ = lock.Close()
	}
	return errors.Is(err, errLocked)
}

// Blobs returns the bytes of the node's files, for tests.
func (a *App) Blobs() *blob.Store { return a.blobs }

// registerBlobs registers the metrics of the copies of files.
func (a *App) registerBlobs() {
	gauge := func(name, help string, f func() float64) {
		a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "madang", Name: name, Help: help}, f))
	}
	counter := func(name, help string, f func() uint64) {
		a.metrics.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: "madang", Name: name, Help: help},
			func() float64 { return float64(f()) }))
	}
	gauge("files_missing", "Files that this voter has still to fetch from another.", func() float64 { return float64(a.blobs.Stats().Missing) })
	gauge("files_lost", "Files whose bytes no voter has.", func() float64 { return float64(a.blobs.Stats().Lost) })
	gauge("files_disk_free_bytes", "Free space on the disk of files.dir.", func() float64 {
		free, _, err := a.space.usage(a.cfg.FilesDir())
		if err != nil { // the default directory is made with the first file
			free, _, _ = a.space.measure()
		}
		return float64(free)
	})
	counter("files_fetched_bytes_total", "Bytes of files that this voter has copied from other nodes.", func() uint64 { return a.blobs.Stats().FetchedBytes })
	counter("files_damaged_total", "Copies of files whose size or hash was wrong.", func() uint64 { return a.blobs.Stats().Damaged })
	counter("files_dropped_total", "Files that this node has deleted as the leader.", func() uint64 { return a.blobs.Stats().Dropped })
}
