package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"
	"time"
)

var errVanished = errors.New("the backup has vanished from backup.url")

// Mount is a Dir that fails once its backup has vanished. Otherwise the leader would begin a new backup in an empty
// mount point, on the disk that the backup should protect.
type Mount struct {
	Dir

	hadBackup atomic.Bool
}

func (m *Mount) check() error {
	dir := m.path(timelinesDir) // Delete never removes it
	switch _, err := os.Stat(dir); {
	case err == nil:
		m.hadBackup.Store(true)
	case errors.Is(err, fs.ErrNotExist) && m.hadBackup.Load():
		return fmt.Errorf("%w; mount it on all voters, or create the directory %s for a new backup", errVanished, dir)
	}
	return nil
}

// Put implements Target.
func (m *Mount) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	if err := m.check(); err != nil {
		return err
	}
	return m.Dir.Put(ctx, name, r, size)
}

// Open implements Target.
func (m *Mount) Open(ctx context.Context, name string, size int64) (io.ReadSeekCloser, error) {
	if err := m.check(); err != nil {
		return nil, err
	}
	return m.Dir.Open(ctx, name, size)
}

// List implements Target.
func (m *Mount) List(ctx context.Context, dir string, f func(string, int64, time.Time)) error {
	if err := m.check(); err != nil {
		return err
	}
	return m.Dir.List(ctx, dir, f)
}
