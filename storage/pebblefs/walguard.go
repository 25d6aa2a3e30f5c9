package pebblefs

import (
	"strings"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// WALGuard is a file system that stops the node when Pebble's write-ahead log cannot be written, or its directory cannot
// be synced. If Pebble got such an error while it begins a new log, it would crash the process in a way that recover
// cannot catch.
type WALGuard struct {
	vfs.FS
	Dir     string // of the store; errors in copies of a log, as for a checkpoint, are not fatal
	Fatal   func(error)
	enabled atomic.Bool
}

// Enable makes errors fatal. Until the store is open, they are only returned.
func (g *WALGuard) Enable() { g.enabled.Store(true) }

// Create implements vfs.FS.
func (g *WALGuard) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := g.FS.Create(name, category)
	return g.wrap(name, f, err)
}

// ReuseForWrite implements vfs.FS.
func (g *WALGuard) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := g.FS.ReuseForWrite(old, name, category)
	return g.wrap(name, f, err)
}

// OpenDir implements vfs.FS. Pebble syncs the store's directory after it has created a log.
func (g *WALGuard) OpenDir(name string) (vfs.File, error) {
	f, err := g.FS.OpenDir(name)
	if err != nil || name != g.Dir {
		return f, err
	}
	return &guardedFile{File: f, guard: g}, nil
}

// Unwrap implements vfs.FS.
func (g *WALGuard) Unwrap() vfs.FS { return g.FS }

// wrap guards a newly opened file if it is a log of the store.
func (g *WALGuard) wrap(name string, f vfs.File, err error) (vfs.File, error) {
	if !strings.HasSuffix(name, ".log") || name != g.PathJoin(g.Dir, g.PathBase(name)) {
		return f, err
	}
	if err != nil {
		return nil, g.check(err)
	}
	return &guardedFile{File: f, guard: g}, nil
}

func (g *WALGuard) check(err error) error {
	if err != nil && g.enabled.Load() {
		g.Fatal(err)
	}
	return err
}

// guardedFile passes the errors of writes, syncs and Close to its guard.
type guardedFile struct {
	vfs.File
	guard *WALGuard
}

func (f *guardedFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.guard.check(err)
}

func (f *guardedFile) SyncTo(length int64) (bool, error) {
	full, err := f.File.SyncTo(length)
	return full, f.guard.check(err)
}

func (f *guardedFile) Sync() error     { return f.guard.check(f.File.Sync()) }
func (f *guardedFile) SyncData() error { return f.guard.check(f.File.SyncData()) }
func (f *guardedFile) Close() error    { return f.guard.check(f.File.Close()) }
