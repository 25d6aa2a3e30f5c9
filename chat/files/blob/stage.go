package blob

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io/fs"
	"sync"
	"syscall"

	"github.com/madang-chat/madang/internal/disk"
)

const (
	// syncEvery bounds the unsynced bytes of a staged file. The fsync of raft waits until the disk has written them.
	syncEvery  = 256 << 10
	bufferSize = 64 << 10
)

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// Staged is a temporary file on the disk of the files. The owner passes it to Keep or calls Discard. It is not safe for
// concurrent use, except for ReadAt.
type Staged struct {
	store *Store
	file  disk.File // nil after finish
	path  string    // "" after it was placed or discarded
	hash  hash.Hash
	err   error // of the first failed write

	size, unsynced int64
	reserved       int64 // its part of Store.reserved
	hasSlot        bool  // of Store.uploads
}

// Stage returns an empty temporary file, and reserves expected bytes for it; -1 means that the size is unknown. It
// returns ErrFull if less than files.disk_free would remain, or ErrBusy.
func (s *Store) Stage(expected int64) (*Staged, error) {
	if !s.uploads.TryAcquire(1) {
		return nil, ErrBusy
	}
	t, err := s.stage(expected)
	if err != nil {
		s.uploads.Release(1)
		return nil, err
	}
	t.hasSlot = true
	return t, nil
}

func (s *Store) stage(expected int64) (*Staged, error) {
	const largest = 1 << 50 // keeps the sum of all reservations from overflowing
	file, path, err := s.dir.createTemporary()
	if err != nil {
		return nil, diskError(err)
	}
	t := &Staged{store: s, file: file, path: path, hash: sha256.New(), reserved: min(max(expected, 0), largest)}
	if !s.hasSpace(s.reserved.Add(t.reserved)) {
		t.Discard()
		return nil, ErrFull
	}
	return t, nil
}

// hasSpace reports whether files.disk_free remains after more bytes are written. It is true if the disk does not say.
func (s *Store) hasSpace(more int64) bool {
	free, total, err := s.cfg.Usage(s.cfg.Dir)
	return err != nil || total == 0 || free >= uint64(more)+uint64(max(s.cfg.DiskFree(), 0))
}

// diskError describes an error of the disk. It matches ErrFull if the disk has no space.
func diskError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return fmt.Errorf("cannot write to files.dir: %w", err)
}

// Write appends to the file. It returns ErrFull when the free space has fallen below files.disk_free.
func (t *Staged) Write(p []byte) (written int, err error) {
	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)
	for t.err == nil && written < len(p) {
		n := copy(buffer[:], p[written:]) // a disk.Disk may use the argument of Write as scratch space
		if t.err = t.write(buffer[:n]); t.err == nil {
			written += n
		}
	}
	return written, t.err
}

func (t *Staged) write(p []byte) error {
	if t.file == nil {
		return fs.ErrClosed
	}
	n := int64(len(p))
	t.hash.Write(p)
	if _, err := t.file.Write(p); err != nil {
		return diskError(err)
	}
	t.size += n
	t.unreserve(min(n, t.reserved))
	if t.unsynced += n; t.unsynced < syncEvery {
		return nil
	}
	t.unsynced = 0
	if !t.store.hasSpace(0) {
		return ErrFull
	}
	return diskError(t.file.Sync())
}

func (t *Staged) unreserve(n int64) {
	t.reserved -= n
	t.store.reserved.Add(-n)
}

// ReadAt implements io.ReaderAt.
func (t *Staged) ReadAt(p []byte, offset int64) (int, error) {
	if t.file == nil {
		return 0, fs.ErrClosed
	}
	return t.file.ReadAt(p, offset)
}

// Size returns the number of written bytes.
func (t *Staged) Size() int64 { return t.size }

// Sum returns the SHA-256 of the written bytes.
func (t *Staged) Sum() [32]byte { return [32]byte(t.hash.Sum(nil)) }

// check returns an error unless the file has exactly the bytes of a part.
func (t *Staged) check(p *part) error {
	switch {
	case t.err != nil:
		return t.err
	case t.file == nil:
		return fs.ErrClosed
	case t.size != p.Size || !p.matches(t.hash):
		return errDamaged
	}
	return nil
}

// finish syncs and closes the file.
func (t *Staged) finish() error {
	err := errors.Join(t.file.Sync(), t.file.Close())
	t.file = nil
	return diskError(err)
}

// Discard deletes the file. It does nothing on nil, a second time, or after Keep.
func (t *Staged) Discard() {
	if t == nil {
		return
	}
	if t.file != nil {
		_ = t.file.Close() // the content is not needed
		t.file = nil
	}
	if t.path != "" {
		if err := ignoreMissing(t.store.cfg.Disk.Remove(t.path)); err != nil {
			t.store.log.Warn("cannot delete a temporary file; the next start tries again", "err", err)
		}
		t.path = ""
	}
	t.unreserve(t.reserved)
	if t.hasSlot {
		t.hasSlot = false
		t.store.uploads.Release(1)
	}
}

// placeStaged makes a finished file the copy of a part.
func (s *Store) placeStaged(t *Staged, p *part) error {
	err := s.place(t.path, p)
	if err == nil {
		t.path = ""
	}
	return err
}

// errDropped means that the record of a file is gone.
var errDropped = fmt.Errorf("%w: it was deleted", ErrLost)

// place makes a synced file the copy of a part, if its record exists. The unlink of a dropped file takes the same lock,
// so the bytes cannot outlive their record.
func (s *Store) place(from string, p *part) error {
	defer s.dir.lock(p.digest)()
	switch _, found, err := s.cfg.Records.HasFile(p.key); {
	case err != nil:
		return err
	case !found:
		return errDropped
	}
	return diskError(s.dir.placeLocked(from, p))
}
