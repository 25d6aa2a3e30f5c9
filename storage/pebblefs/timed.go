package pebblefs

import (
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/clock"
)

// Timer knows the file operations that are running. Pebble's own check leaves out reads, and looks only every 2 s. The
// zero value is ready, and safe for concurrent use.
type Timer struct {
	mu    sync.Mutex
	began []time.Time // zero = a free slot
}

// Longest returns for how long the oldest operation has been running, or 0.
func (t *Timer) Longest() (longest time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, began := range t.began {
		if !began.IsZero() {
			longest = max(longest, clock.Since(began))
		}
	}
	return longest
}

func (t *Timer) begin() (slot int) {
	now := clock.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.began {
		if t.began[i].IsZero() {
			t.began[i] = now
			return i
		}
	}
	t.began = append(t.began, now)
	return len(t.began) - 1
}

func (t *Timer) end(slot int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began[slot] = time.Time{}
}

// Wrap returns a file system that times the operations for which a commit or a read can wait.
func (t *Timer) Wrap(fs vfs.FS) vfs.FS { return &timedFS{fs, t} }

type timedFS struct {
	vfs.FS
	t *Timer
}

func (fs *timedFS) wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &timedFile{f, fs.t}, nil
}

func (fs *timedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	defer fs.t.end(fs.t.begin())
	return fs.wrap(fs.FS.Create(name, category))
}

func (fs *timedFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	defer fs.t.end(fs.t.begin())
	return fs.wrap(fs.FS.Open(name, opts...))
}

func (fs *timedFS) OpenDir(name string) (vfs.File, error) {
	defer fs.t.end(fs.t.begin())
	return fs.wrap(fs.FS.OpenDir(name))
}

func (fs *timedFS) Remove(name string) error {
	defer fs.t.end(fs.t.begin())
	return fs.FS.Remove(name)
}

func (fs *timedFS) Rename(from, to string) error {
	defer fs.t.end(fs.t.begin())
	return fs.FS.Rename(from, to)
}

func (fs *timedFS) Unwrap() vfs.FS { return fs.FS }

type timedFile struct {
	vfs.File
	t *Timer
}

func (f *timedFile) ReadAt(p []byte, offset int64) (int, error) {
	defer f.t.end(f.t.begin())
	return f.File.ReadAt(p, offset)
}

func (f *timedFile) Write(p []byte) (int, error) {
	defer f.t.end(f.t.begin())
	return f.File.Write(p)
}

func (f *timedFile) Preallocate(offset, length int64) error {
	defer f.t.end(f.t.begin())
	return f.File.Preallocate(offset, length)
}

func (f *timedFile) Sync() error {
	defer f.t.end(f.t.begin())
	return f.File.Sync()
}

func (f *timedFile) SyncData() error {
	defer f.t.end(f.t.begin())
	return f.File.SyncData()
}

func (f *timedFile) SyncTo(length int64) (bool, error) {
	defer f.t.end(f.t.begin())
	return f.File.SyncTo(length)
}

func (f *timedFile) Close() error {
	defer f.t.end(f.t.begin())
	return f.File.Close()
}
