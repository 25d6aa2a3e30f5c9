// Package disk writes files so that they survive a power cut, and lets tests replace the file system.
package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"sort"
)

// ErrDamaged means that a file does not have the content that was written.
var ErrDamaged = errors.New("file is damaged")

// Disk is the file system of a node. OS is the real one; a test may use one that loses what was not synced. Errors
// for files that do not exist match os.ErrNotExist. All methods are safe for concurrent use.
type Disk interface {
	// Create creates an empty file for reading and writing, and replaces an existing one. The file survives a power cut
	// only after Sync on it and SyncDir on its directory.
	Create(name string) (File, error)
	// Open opens an existing file for reading.
	Open(name string) (File, error)
	// OpenReadWrite opens an existing file for reading and writing in place.
	OpenReadWrite(name string) (File, error)
	// Rename moves a file or directory and replaces a file at newname. It is atomic, and durable after SyncDir.
	Rename(oldname, newname string) error
	// Remove removes a file.
	Remove(name string) error
	// RemoveAll removes a file or a directory with its content. It is no error if name does not exist.
	RemoveAll(name string) error
	// MkdirAll creates a directory and its parents; durable after SyncDir on the parents.
	MkdirAll(dir string) error
	// List returns the names of the entries in a directory.
	List(dir string) ([]string, error)
	// IsDir reports whether name is a directory. It returns os.ErrNotExist if name does not exist.
	IsDir(name string) (bool, error)
	// SyncDir makes creations, renames and removals in dir durable.
	SyncDir(dir string) error
}

// File is an open file of a Disk.
type File interface {
	io.Reader
	io.ReaderAt
	io.Writer
	io.WriterAt
	io.Closer
	// Sync makes all written data durable.
	Sync() error
	// Size returns the length of the file.
	Size() (int64, error)
	// Preallocate reserves size bytes from the start and extends the file to that size. It fails when the disk is full. On
	// a disk that cannot reserve space it does nothing.
	Preallocate(size int64) error
}

// OS returns the file system of the operating system.
func OS() Disk { return osDisk{} }

type osDisk struct{}

func (osDisk) Create(name string) (File, error) {
	return wrapOS(os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600))
}
func (osDisk) Open(name string) (File, error) { return wrapOS(os.Open(name)) }
func (osDisk) OpenReadWrite(name string) (File, error) {
	return wrapOS(os.OpenFile(name, os.O_RDWR, 0))
}
func (osDisk) Rename(oldname, newname string) error { return os.Rename(oldname, newname) }
func (osDisk) Remove(name string) error             { return os.Remove(name) }
func (osDisk) RemoveAll(name string) error          { return os.RemoveAll(name) }
func (osDisk) MkdirAll(dir string) error            { return os.MkdirAll(dir, 0o700) }

func (osDisk) List(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	return names, nil
}

func (osDisk) IsDir(name string) (bool, error) {
	info, err := os.Stat(name)
	if err != nil {
		return false, err
	}
	return info.IsDir(), nil
}

func (osDisk) SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory; NTFS keeps names in a journal
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// osFile adds the methods of File that os.File lacks.
type osFile struct{ *os.File }

func wrapOS(f *os.File, err error) (File, error) {
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

func (f osFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f osFile) Sync() error { return syncData(f.File) }

func (f osFile) Preallocate(size int64) error { return preallocate(f.File, size) }

// ReadFile returns the whole content of a file. A file of more than limit bytes is an error.
func ReadFile(d Disk, name string, limit int64) ([]byte, error) {
	f, err := d.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, fmt.Errorf("%w: %s has %d bytes, at most %d are possible", ErrDamaged, name, size, limit)
	}
	var b bytes.Buffer
	b.Grow(int(size))
	if _, err := io.Copy(&b, io.NewSectionReader(f, 0, size)); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// MakeDir creates dir with all parents and syncs them. It also tries to sync parents that existed before, because their
// creator may not have done so.
func MakeDir(d Disk, dir string) error {
	dir = filepath.Clean(dir)
	made := dir // the topmost directory that is new
	for p := dir; p != filepath.Dir(p); p = filepath.Dir(p) {
		if _, err := d.IsDir(p); err == nil {
			break
		}
		made = p
	}
	if err := d.MkdirAll(dir); err != nil {
		return err
	}
	ours := true
	for p := dir; p != filepath.Dir(p); p = filepath.Dir(p) {
		if err := d.SyncDir(filepath.Dir(p)); err != nil && ours {
			return err
		}
		ours = ours && p != made
	}
	return nil
}

// WalkFiles returns the files below dir, as slash-separated paths relative to it, in order.
func WalkFiles(d Disk, dir string) ([]string, error) {
	var files []string
	var walk func(rel string) error
	walk = func(rel string) error {
		names, err := d.List(filepath.Join(dir, filepath.FromSlash(rel)))
		if err != nil {
			return err
		}
		sort.Strings(names)
		for _, n := range names {
			path := n
			if rel != "" {
				path = rel + "/" + n
			}
			sub, err := d.IsDir(filepath.Join(dir, filepath.FromSlash(path)))
			if err != nil {
				return err
			}
			if !sub {
				files = append(files, path)
				continue
			}
			if err := walk(path); err != nil {
				return err
			}
		}
		return nil
	}
	return files, walk("")
}

var _ Disk = osDisk{}
