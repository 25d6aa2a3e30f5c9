// Package vfsdisk provides a disk.Disk on Pebble's file system. In tests, a node and its store can so share a disk that
// loses what was not synced.
package vfsdisk

import (
	"errors"
	"fmt"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/disk"
)

// New returns fs as a disk.Disk. To simulate a power cut with vfs.NewCrashableMem, start a node on a CrashClone.
// nil is the file system of the operating system. Unlike with disk.OS, only the umask limits the mode of its new files.
func New(fs vfs.FS) disk.Disk {
	if fs == nil {
		fs = vfs.Default
	}
	return fsDisk{fs}
}

type fsDisk struct{ fs vfs.FS }

const category = vfs.WriteCategoryUnspecified

func (d fsDisk) Create(name string) (disk.File, error) { return wrap(d.fs.Create(name, category)) }
func (d fsDisk) Open(name string) (disk.File, error)   { return wrap(d.fs.Open(name)) }

func (d fsDisk) OpenReadWrite(name string) (disk.File, error) {
	if _, err := d.fs.Stat(name); err != nil { // Pebble's OpenReadWrite creates a missing file
		return nil, err
	}
	return wrap(d.fs.OpenReadWrite(name, category))
}

func (d fsDisk) Rename(oldname, newname string) error { return d.fs.Rename(oldname, newname) }
func (d fsDisk) Remove(name string) error             { return d.fs.Remove(name) }
func (d fsDisk) MkdirAll(dir string) error            { return d.fs.MkdirAll(dir, 0o700) }
func (d fsDisk) List(dir string) ([]string, error)    { return d.fs.List(dir) }

func (d fsDisk) RemoveAll(name string) error {
	if err := d.fs.RemoveAll(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (d fsDisk) IsDir(name string) (bool, error) {
	info, err := d.fs.Stat(name)
	if err != nil {
		return false, err
	}
	return info.IsDir(), nil
}

func (d fsDisk) SyncDir(dir string) error {
	f, err := d.fs.OpenDir(dir)
	if err != nil {
		return fmt.Errorf("sync %s: %w", dir, err)
	}
	return errors.Join(f.Sync(), f.Close())
}

type file struct{ vfs.File }

func wrap(f vfs.File, err error) (disk.File, error) {
	if err != nil {
		return nil, err
	}
	return file{f}, nil
}

func (f file) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f file) Preallocate(size int64) error { return f.File.Preallocate(0, size) }
