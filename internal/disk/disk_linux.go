package disk

import (
	"errors"
	"os"
	"syscall"
)

// preallocate reserves size bytes for f. Appends then need no new blocks, and a full disk is noticed at once. On a file
// system that cannot reserve space, the file becomes sparse.
func preallocate(f *os.File, size int64) error {
	for {
		err := syscall.Fallocate(int(f.Fd()), 0, 0, size)
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case errors.Is(err, syscall.EOPNOTSUPP), errors.Is(err, syscall.ENOSYS):
			return f.Truncate(size)
		}
		return err
	}
}

// syncData makes the content and the length of f durable. Unlike f.Sync it skips the time of the last change, which
// would cost another write to the disk.
func syncData(f *os.File) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	if closed := raw.Control(func(fd uintptr) {
		for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
			err = syscall.Fdatasync(int(fd))
		}
	}); closed != nil {
		err = closed
	}
	if err != nil {
		return &os.PathError{Op: "sync", Path: f.Name(), Err: err}
	}
	return nil
}
