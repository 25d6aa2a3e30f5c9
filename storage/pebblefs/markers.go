package pebblefs

import (
	"errors"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// OrderedMarkers is a file system that syncs the directory before one of Pebble's marker files is created or removed.
// Pebble creates a MANIFEST and its marker, removes the old marker, and only then syncs. A power cut could keep the
// later of these changes without the earlier, and the store would not open.
type OrderedMarkers struct{ vfs.FS }

// Create implements vfs.FS.
func (m OrderedMarkers) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := m.syncBefore(name); err != nil {
		return nil, err
	}
	return m.FS.Create(name, category)
}

// Remove implements vfs.FS.
func (m OrderedMarkers) Remove(name string) error {
	if err := m.syncBefore(name); err != nil {
		return err
	}
	return m.FS.Remove(name)
}

// Unwrap implements vfs.FS.
func (m OrderedMarkers) Unwrap() vfs.FS { return m.FS }

func (m OrderedMarkers) syncBefore(name string) error {
	if !strings.HasPrefix(m.PathBase(name), "marker.") {
		return nil
	}
	dir, err := m.OpenDir(m.PathDir(name))
	if err != nil {
		return nil // Pebble would end the node. It syncs right afterwards, with a handle that is open.
	}
	return errors.Join(dir.Sync(), dir.Close())
}
