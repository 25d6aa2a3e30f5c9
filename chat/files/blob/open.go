package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"syscall"
	"time"

	"github.com/madang-chat/madang/storage"
)

const (
	// smallFile is the size up to which a copy is checked before its first byte is sent. Then another voter can step in.
	smallFile    = 4 << 20
	slotPatience = 5 * time.Second
)

// Open returns the bytes of a file or of its thumbnail: from this node's disk, from another voter, or from the bucket.
// ctx must last until the result is closed. A read from the start to the end fails before the last bytes if the hash is
// wrong. Open returns ErrLost, ErrNoQuorum if a voter that may have the bytes does not answer, or ErrBusy.
func (s *Store) Open(ctx context.Context, f storage.File, thumb bool) (io.ReadSeekCloser, error) {
	p := partOf(&f, thumb)
	if p == nil {
		return nil, fmt.Errorf("%w: it has no thumbnail", ErrLost)
	}
	if err := s.acquireReader(ctx); err != nil {
		return nil, err
	}
	r, err := s.open(ctx, p, f.InBucket)
	if err != nil {
		s.readers.Release(1)
		return nil, err
	}
	held := &heldReader{ReadSeekCloser: r, release: func() { s.readers.Release(1) }}
	if file, ok := r.(systemFile); ok {
		return struct {
			*heldReader
			syscall.Conn
		}{held, file}, nil
	}
	return held, nil
}

func (s *Store) acquireReader(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, slotPatience, ErrBusy)
	defer cancel()
	if s.readers.Acquire(ctx, 1) != nil {
		return context.Cause(ctx)
	}
	return nil
}

func (s *Store) open(ctx context.Context, p *part, inBucket bool) (io.ReadSeekCloser, error) {
	if inBucket {
		return s.openObject(ctx, p)
	}
	r, localErr := s.openCopy(p)
	if localErr == nil {
		return r, nil
	}
	r, err := s.openRemote(ctx, p)
	if errors.Is(err, ErrLost) && !isAbsent(localErr) {
		return nil, localErr
	}
	return r, err
}

// isAbsent reports whether an error of openCopy means that this node has no good copy.
func isAbsent(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, errDamaged) }

func (s *Store) openObject(ctx context.Context, p *part) (io.ReadSeekCloser, error) {
	if s.cfg.Bucket == nil {
		return nil, errNoBucket
	}
	r, err := s.cfg.Bucket.Open(ctx, p.name(), p.Size)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: %w", ErrLost, err)
	case err != nil:
		return nil, err
	}
	return newVerifier(r, p, func(isGood bool) {
		if !isGood {
			s.counts.damaged.Add(1)
			s.log.Error("an object in the bucket is damaged; restore it from a backup of the bucket", "name", p.name())
		}
	}), nil
}

// systemFile is a file of the operating system. Package net sends it with sendfile.
type systemFile interface {
	io.ReadSeekCloser
	syscall.Conn
	Stat() (fs.FileInfo, error)
}

// openCopy opens this node's copy of a part. If the copy is absent or damaged, it has it replaced.
func (s *Store) openCopy(p *part) (io.ReadSeekCloser, error) {
	r, err := s.openPath(s.dir.path(p.name()), p)
	if isAbsent(err) {
		s.want(p.key, errors.Is(err, errDamaged))
	}
	return r, err
}

// openPath opens a file on the disk that should have the bytes of a part.
func (s *Store) openPath(path string, p *part) (_ io.ReadSeekCloser, err error) {
	f, err := s.cfg.Disk.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()
	switch size, err := f.Size(); {
	case err != nil:
		return nil, err
	case size != p.Size:
		return nil, errDamaged
	}
	var r io.ReadSeekCloser = struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(f, 0, p.Size), f}
	trust := func() {}
	if file, ok := f.(systemFile); ok {
		info, err := file.Stat()
		if err != nil {
			return nil, err
		}
		k := keyOfCopy(p, info)
		if s.dir.verified.has(k) {
			return file, nil
		}
		r, trust = file, func() { s.dir.verified.add(k) }
	}
	if p.Size > smallFile {
		return newVerifier(r, p, func(isGood bool) {
			if isGood {
				trust()
			} else {
				s.want(p.key, true)
			}
		}), nil
	}
	if err := checkContent(io.NewSectionReader(f, 0, p.Size), p); err != nil {
		return nil, err
	}
	trust()
	return r, nil
}

// heldReader holds a slot until it is closed.
type heldReader struct {
	io.ReadSeekCloser
	release func()
	once    sync.Once
}

func (h *heldReader) Close() (err error) {
	h.once.Do(func() {
		err = h.ReadSeekCloser.Close()
		h.release()
	})
	return err
}
