package app

import (
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/windows"
)

// lockFile creates a file and locks it until the result is closed.
func lockFile(name string) (io.Closer, error) {
	f, err := vfs.Default.Lock(name)
	if errors.Is(err, windows.ERROR_SHARING_VIOLATION) {
		err = errLocked
	}
	return f, err
}

// openFileLimit returns how many files and connections this node uses at most. Windows has no limit of its own.
func openFileLimit() (uint64, error) { return 1 << 16, nil }
