package storage

import (
	"strings"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// walGuard is a file system that stops the node when Pebble's write-ahead log cannot be written. If Pebble got such an
// error while it begins a new log, it would crash the process in a way that recover cannot catch.
type walGuard struct {
	vfs.FS
	dir    string // of the store; errors in copies of a log, as for a checkpoint, are not fatal
	fatal  func(error)
	isOpen atomic.Bool // until the store is open, Open returns the errors
}

// Create implements vfs.FS.
func (g *walGuard) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := g.FS.Create(name, category)
	return g.wrap(name, f, err)
}

// ReuseForWrite implements vfs.FS.
func (g *walGuard) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := g.FS.ReuseForWrite(old, name, category)
	return g.wrap(name, f, err)
}

// Unwrap implements vfs.FS.
func (g *walGuard) Unwrap() vfs.FS { return g.FS }

// wrap guards a newly opened file if it is a log of the store.
func (g *walGuard) wrap(name string, f vfs.File, err error) (vfs.File, error) {
	if !strings.HasSuffix(name, ".log") || name != g.PathJoin(g.dir, g.PathBase(name)) {
		return f, err
	}
	if err != nil {
		return nil, g.check(err)
	}
	return &walFile{File: f, guard: g}, nil
}

func (g *walGuard) check(err error) error {
	if err != nil && g.isOpen.Load() {
		g.fatal(cannotWrite(err))
	}
	return err
}

// walFile passes the errors of writes and syncs to its guard.
type walFile struct {
	vfs.File
	guard *walGuard
}

func (f *walFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.guard.check(err)
}

func (f *walFile) SyncTo(length int64) (bool, error) {
	full, err := f.File.SyncTo(length)
	return full, f.guard.check(err)
}

func (f *walFile) Sync() error     { return f.guard.check(f.File.Sync()) }
func (f *walFile) SyncData() error { return f.guard.check(f.File.SyncData()) }
