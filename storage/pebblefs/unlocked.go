package pebblefs

import (
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Unlocked keeps Pebble from leaving its lock file in a directory that it only reads. The data directory of a node
// has its own lock.
type Unlocked struct{ vfs.FS }

// Lock implements vfs.FS.
func (Unlocked) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }
