package blob

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"slices"

	"github.com/madang-chat/madang/storage"
)

// The rate of the fetches and checks for which no upload waits.
const (
	repairBytesPerSecond = 50e6
	repairBurst          = 1 << 20
)

// fetch is the running work on one file's copy.
type fetch struct {
	cancel context.CancelCauseFunc
	done   chan struct{}
}

type obtainOptions struct {
	from       string // a node to ask first; may be ""
	isUrgent   bool   // an upload waits, so repairBytesPerSecond does not apply
	checksHash bool   // an existing copy counts only if its hash is right
}

// obtain makes sure that this node has a copy of each part of a file. It returns ErrLost if no voter has one.
func (s *Store) obtain(ctx context.Context, f *storage.File, o obtainOptions) error {
	parts := partsOf(f)
	ctx, end, err := s.beginFetch(ctx, parts[0].digest)
	if err != nil {
		return err
	}
	defer end()
	for _, p := range parts {
		err = worse(err, s.obtainPart(ctx, p, o)) // a lost file may still have its thumbnail
	}
	if err == nil {
		s.setLack(parts[0].digest, notLacking)
	}
	return err
}

// worse returns the error that matters more: one that another attempt may mend comes before ErrLost.
func worse(a, b error) error {
	if a == nil || b != nil && errors.Is(a, ErrLost) {
		return b
	}
	return a
}

// beginFetch waits until no other goroutine works on a file. The returned context ends when the file is dropped.
func (s *Store) beginFetch(ctx context.Context, file digest) (_ context.Context, end func(), _ error) {
	ctx, cancel := context.WithCancelCause(ctx)
	own := &fetch{cancel: cancel, done: make(chan struct{})}
	for {
		s.mu.Lock()
		other, isFull := s.fetches[file], len(s.fetches) >= mostWanted
		if other == nil && !isFull {
			s.fetches[file] = own
		}
		s.mu.Unlock()
		if isFull { // the disk is too slow for the uploads; the repair pass catches up later
			cancel(nil)
			return nil, nil, ErrBusy
		}
		if other == nil {
			break
		}
		select {
		case <-other.done:
		case <-ctx.Done():
			cancel(nil)
			return nil, nil, context.Cause(ctx)
		}
	}
	return ctx, func() {
		s.mu.Lock()
		delete(s.fetches, file)
		s.mu.Unlock()
		cancel(nil)
		close(own.done)
	}, nil
}

func (s *Store) obtainPart(ctx context.Context, p *part, o obtainOptions) error {
	path := s.dir.path(p.name())
	if s.dir.claim(p) {
		if !o.checksHash {
			return nil
		}
		switch err := s.checkPath(ctx, path, p, o.isUrgent); {
		case errors.Is(err, errDamaged):
			if err := s.retireDamaged(p); err != nil {
				return err
			}
		case !errors.Is(err, fs.ErrNotExist):
			return err
		}
	}
	if aside := s.dir.unknown(p.name()); s.checkPath(ctx, aside, p, o.isUrgent) == nil {
		return s.place(aside, p)
	}
	if o.isUrgent { // repairs have few goroutines
		queue := s.largeFetches
		if p.Size <= smallFile { // a picture does not wait behind videos
			queue = s.smallFetches
		}
		if queue.Acquire(ctx, 1) != nil {
			return context.Cause(ctx)
		}
		defer queue.Release(1)
	}
	nodes := s.sources()
	if o.from != "" && o.from != s.cfg.Cluster.NodeID() {
		nodes = append([]string{o.from}, slices.DeleteFunc(nodes, func(node string) bool { return node == o.from })...)
	}
	return tryEach(ctx, nodes, func(node string) error { return s.fetchFrom(ctx, node, p, o.isUrgent) })
}

// retireDamaged renames a damaged copy, so that it is not served. It is kept, since it may be the only one.
func (s *Store) retireDamaged(p *part) error {
	path := s.dir.path(p.name())
	s.counts.damaged.Add(1)
	s.log.Error("the copy of a file is damaged; the node fetches it from another voter. Check the disk",
		"path", path, "room", p.key.Room.NS+"/"+p.key.Room.Room)
	defer s.dir.lock(p.digest)()
	return ignoreMissing(s.cfg.Disk.Rename(path, path+damagedSuffix))
}

// fetchFrom copies a part from one node. It checks the hash, syncs, renames, and syncs the directory.
func (s *Store) fetchFrom(ctx context.Context, node string, p *part, isUrgent bool) error {
	t, err := s.stage(p.Size)
	if err != nil {
		return err
	}
	defer t.Discard()
	body, err := s.askBody(ctx, node, newBytesRequest(http.MethodGet, p, copyFlag), http.StatusOK)
	if err != nil {
		return err
	}
	defer body.Close()
	if _, err := copyPooled(t, s.pace(ctx, io.LimitReader(body, p.Size+1), isUrgent)); err != nil {
		return err
	}
	if err := t.check(p); err != nil {
		return err
	}
	if err := t.finish(); err != nil {
		return err
	}
	s.counts.fetchedBytes.Add(uint64(p.Size))
	return s.placeStaged(t, p)
}

// pace returns a reader that ends with ctx, and records its progress. Unless it is urgent, it keeps to
// repairBytesPerSecond.
func (s *Store) pace(ctx context.Context, r io.Reader, isUrgent bool) io.Reader {
	return readerFunc(func(p []byte) (int, error) {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		n, err := r.Read(p[:min(len(p), bufferSize)])
		if n > 0 {
			s.progress.Add(1)
		}
		if !isUrgent {
			_ = s.repairRate.WaitN(ctx, n) // the next read reports the end of ctx
		}
		return n, err
	})
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
