package app

import (
	"errors"
	"io"
	"time"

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

// processCPU returns the CPU time that this process has used.
func processCPU() time.Duration {
	var created, exited, kernel, user windows.Filetime
	_ = windows.GetProcessTimes(windows.CurrentProcess(), &created, &exited, &kernel, &user) // fails only for an invalid handle
	ticks := func(t windows.Filetime) time.Duration {
		return time.Duration(t.HighDateTime)<<32 | time.Duration(t.LowDateTime)
	}
	return (ticks(kernel) + ticks(user)) * 100 * time.Nanosecond
}
