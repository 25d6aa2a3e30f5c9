package pebblefs

import (
	"errors"
	"os"
	"path"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

type scratchFS struct {
	vfs.FS // in memory
	base   vfs.FS

	mu     sync.Mutex
	hidden map[string]bool // files of base that were removed or replaced
}

// Scratch returns a file system that keeps all changes in memory and never changes the files of base. The store in dir
// can be opened on it and written to, as when a node starts.
func Scratch(base vfs.FS, dir string) (vfs.FS, error) {
	s := &scratchFS{FS: Unlocked{vfs.NewMem()}, base: base, hidden: map[string]bool{}}
	return s, s.FS.MkdirAll(dir, 0o700)
}

// inBase reports whether a file of base was neither removed nor replaced.
func (s *scratchFS) inBase(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.hidden[path.Clean(name)]
}

func (s *scratchFS) hide(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hidden[path.Clean(name)] = true
}

// Create implements vfs.FS.
func (s *scratchFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	s.hide(name)
	return s.FS.Create(name, c)
}

// Open implements vfs.FS.
func (s *scratchFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := s.FS.Open(name, opts...)
	if errors.Is(err, os.ErrNotExist) && s.inBase(name) {
		return s.base.Open(name, opts...)
	}
	return f, err
}

// Remove implements vfs.FS.
func (s *scratchFS) Remove(name string) error {
	err := s.FS.Remove(name)
	if errors.Is(err, os.ErrNotExist) && s.inBase(name) {
		_, err = s.base.Stat(name)
	}
	s.hide(name)
	return err
}

// Rename implements vfs.FS. Pebble renames only files that it created itself.
func (s *scratchFS) Rename(from, to string) error {
	s.hide(to)
	return s.FS.Rename(from, to)
}

// List implements vfs.FS.
func (s *scratchFS) List(dir string) ([]string, error) {
	names, err := s.FS.List(dir)
	if err != nil {
		return nil, err
	}
	below, err := s.base.List(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	for _, n := range below {
		if s.inBase(s.PathJoin(dir, n)) && !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	return names, nil
}

// Stat implements vfs.FS.
func (s *scratchFS) Stat(name string) (vfs.FileInfo, error) {
	i, err := s.FS.Stat(name)
	if errors.Is(err, os.ErrNotExist) && s.inBase(name) {
		return s.base.Stat(name)
	}
	return i, err
}
