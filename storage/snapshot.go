package storage

import (
	"errors"
	"fmt"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// asideSuffix marks the old store while Swap replaces it.
const asideSuffix = ".replaced"

// OldStorePath returns the path of the old store while Swap replaces the store in dir.
func OldStorePath(dir string) string { return dir + asideSuffix }

// Swap replaces this store by the store in dir, whose files must be durable. Readers wait meanwhile. Watchers get
// Changes with Reset: all cursors must be looked up again. After an error the store is closed. If the files in dir
// caused the error, the old store is back in its place.
//
//	store.replaced   store      dir
//	-                old        new     before
//	old              -          new     Recover puts old back
//	old              new        -       Recover removes old
//	-                new        -       after
//
// Each step is durable before the next one, so a crash leaves one of these states.
func (s *Store) Swap(dir string) error {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	s.dbMu.Lock()
	defer s.dbMu.Unlock()
	if s.db == nil {
		return ErrClosed
	}
	s.compared.end()
	err := s.db.Close()
	s.db = nil
	// Pos may change from here on. A reader that loads the new Pos and then calls Take must get the Reset.
	reset := &Changes{Reset: true}
	s.watchers.add(reset)
	before := *s.placements.Load()
	if err == nil {
		err = s.replace(dir)
	}
	for ns, p := range *s.placements.Load() {
		if p.IsDropped || p.Creation != before[ns].Creation || p.ResumedAt != before[ns].ResumedAt {
			s.forgetRecentEntries(ns)
		}
	}
	s.names.invalidate()
	s.watchers.warn(reset)
	s.watchers.wake(reset)
	if err != nil {
		s.rooms.reset(s.opts.Rooms)
		s.tail.reset(s.tailBytes.Load())
		s.cache.Unref()
		return fmt.Errorf("replace the store by %s: %w", dir, err)
	}
	return nil
}

func (s *Store) replace(dir string) error {
	fs, old := s.opts.FS, s.opts.Dir+asideSuffix
	if err := fs.RemoveAll(old); err != nil {
		return err
	}
	if err := fs.Rename(s.opts.Dir, old); err != nil {
		return err
	}
	if err := syncParent(fs, s.opts.Dir); err != nil {
		return err
	}
	if err := fs.Rename(dir, s.opts.Dir); err != nil {
		return errors.Join(err, Recover(s.opts))
	}
	if err := syncParent(fs, s.opts.Dir); err != nil {
		return err
	}
	if err := s.open(true); err != nil {
		return errors.Join(err, s.putBack(dir))
	}
	if err := Recover(s.opts); err != nil {
		err = errors.Join(err, s.db.Close())
		s.db = nil
		return err
	}
	return nil
}

// putBack restores the old store if the new one cannot be opened.
func (s *Store) putBack(dir string) error {
	if err := s.opts.FS.Rename(s.opts.Dir, dir); err != nil {
		return err
	}
	if err := syncParent(s.opts.FS, s.opts.Dir); err != nil {
		return err
	}
	return Recover(s.opts)
}

// Recover completes or undoes a Swap that a crash interrupted. Open calls it first.
func Recover(o Options) error {
	fs, old := o.FS, o.Dir+asideSuffix
	if fs == nil {
		fs = vfs.Default
	}
	aside, err := exists(fs, old)
	if err == nil && !aside {
		return nil
	}
	replaced := false
	if err == nil {
		replaced, err = exists(fs, o.Dir)
	}
	switch {
	case err != nil:
	case replaced:
		err = fs.RemoveAll(old)
	default:
		err = fs.Rename(old, o.Dir)
	}
	if err == nil {
		err = syncParent(fs, o.Dir)
	}
	if err != nil {
		return fmt.Errorf("recover the store from an interrupted replacement: %w", err)
	}
	return nil
}

func exists(fs vfs.FS, name string) (bool, error) {
	_, err := fs.Stat(name)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func syncParent(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(fs.PathDir(dir))
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
