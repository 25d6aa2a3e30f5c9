package cluster

import (
	"errors"
	"fmt"
	"path/filepath"
	"sort"
	"sync/atomic"

	"github.com/hashicorp/raft-wal/types"

	"github.com/madang-chat/madang/internal/disk"
)

// walFS stores raft-wal's segments on a Disk.
type walFS struct {
	disk   disk.Disk
	syncs  atomic.Uint64
	broken atomic.Pointer[error] // the last failed change of segments
}

func (w *walFS) markBroken(err error) { w.broken.Store(&err) }

// ListDir implements types.VFS.
func (w *walFS) ListDir(dir string) ([]string, error) {
	names, err := w.disk.List(dir)
	sort.Strings(names)
	return names, err
}

// Create implements types.VFS.
func (w *walFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := w.create(filepath.Join(dir, name), int64(size))
	if err != nil {
		err = fmt.Errorf("start a log segment of %d bytes: %w", size, err)
		w.markBroken(err)
		return nil, err
	}
	return &walFile{File: f, fs: w, newIn: dir, reserved: int64(size)}, nil
}

func (w *walFS) create(name string, size int64) (disk.File, error) {
	f, err := w.disk.Create(name)
	if err != nil || size == 0 {
		return f, err
	}
	if err := f.Preallocate(size); err != nil {
		return nil, errors.Join(err, f.Close(), w.disk.Remove(name))
	}
	return f, nil
}

// Delete implements types.VFS.
func (w *walFS) Delete(dir, name string) error {
	if err := w.disk.Remove(filepath.Join(dir, name)); err != nil {
		return err
	}
	return w.disk.SyncDir(dir)
}

// OpenReader implements types.VFS.
func (w *walFS) OpenReader(dir, name string) (types.ReadableFile, error) {
	return w.disk.Open(filepath.Join(dir, name))
}

// OpenWriter implements types.VFS. The file may have been created just before a crash, before its name was durable.
func (w *walFS) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := w.disk.OpenReadWrite(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	size, err := f.Size()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &walFile{File: f, fs: w, newIn: dir, reserved: size}, nil
}

// walFile is a segment, which raft-wal only appends to. Its first Sync also makes its name durable.
type walFile struct {
	disk.File
	fs       *walFS
	reserved int64 // length of the file before its appends

	// Only the writer uses these.
	newIn  string // directory to sync; "" after that
	filled int64  // blocks before this offset have been written
}

// The first write to a reserved block changes the file system's own records, so its sync takes twice as long. A small
// append that reaches such a block therefore fills the next ones with zeros, and they share that cost.
const (
	blockBytes  = 4 << 10
	fillBytes   = 128 << 10
	smallAppend = fillBytes / 4 // larger appends would lose more by the zeros than they gain
)

// WriteAt implements types.WritableFile.
func (f *walFile) WriteAt(p []byte, offset int64) (int, error) {
	n, err := f.File.WriteAt(p, offset)
	end := offset + int64(n)
	if err != nil || end <= f.filled {
		return n, err
	}
	f.filled = (end + blockBytes - 1) / blockBytes * blockBytes
	if n > smallAppend {
		return n, nil
	}
	// One write for each block: after a larger one Linux caches the range as a unit, and each later sync examines all of it.
	zeros := make([]byte, blockBytes)
	for last := min(f.filled+fillBytes, f.reserved); f.filled+blockBytes <= last; f.filled += blockBytes {
		if _, err := f.File.WriteAt(zeros, f.filled); err != nil {
			return n, err
		}
	}
	return n, nil
}

// Sync implements types.WritableFile.
func (f *walFile) Sync() error {
	f.fs.syncs.Add(1)
	if err := f.File.Sync(); err != nil {
		return err
	}
	if f.newIn == "" {
		return nil
	}
	f.fs.syncs.Add(1)
	if err := f.fs.disk.SyncDir(f.newIn); err != nil {
		return err
	}
	f.newIn = ""
	return nil
}

var _ types.VFS = (*walFS)(nil)
