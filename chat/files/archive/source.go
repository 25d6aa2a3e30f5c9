package archive

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/storage"
)

const downloadsAtOnce = 8

// Source has the files of a backup, also those that the cluster keeps in a bucket.
type Source interface {
	Path(Part) string // for messages
	// Open returns fs.ErrNotExist if the backup lacks the part.
	Open(context.Context, Part) (io.ReadCloser, error)
}

// RestoreFrom copies the files of records to the files.dir of a node or to its bucket, unless they are there already.
// Without a bucket, it only counts the files that belong there.
func RestoreFrom(ctx context.Context, from Source, records Records, to Dir, bucket blob.Bucket) (r Report, err error) {
	s := source{from}
	var mu sync.Mutex // for r.note
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(downloadsAtOnce)
	err = records(func(file storage.File) error {
		restore := func(p Part) error { return s.copyToDir(ctx, p, to) }
		if file.InBucket {
			if bucket == nil {
				r.InBucket++
				return nil
			}
			restore = func(p Part) error { return s.copyToBucket(ctx, p, bucket) }
		}
		r.Files++
		copies.Go(func() error {
			failed, err := firstFailure(&file, restore)
			mu.Lock()
			defer mu.Unlock()
			return r.note(s, failed, err)
		})
		return ctx.Err()
	})
	if err = cmp.Or(copies.Wait(), err); err == nil {
		err = to.sync()
	}
	return r, err
}

// source is a Source as a place.
type source struct{ Source }

func (s source) path(p Part) string { return s.Path(p) }

func (s source) isGone(p Part) bool {
	if own, keepsMarks := s.Source.(place); keepsMarks {
		return own.isGone(p)
	}
	return isUpload(p.file)
}

func (s source) read(ctx context.Context, p Part, w io.Writer) error {
	r, err := s.Open(ctx, p)
	if errors.Is(err, fs.ErrNotExist) {
		return errMissing
	}
	if err != nil {
		return err
	}
	defer r.Close()
	return copyPart(w, r, p)
}

func (s source) copyToDir(ctx context.Context, p Part, to Dir) error {
	if to.read(p, io.Discard) == nil {
		return nil
	}
	return to.write(to.path(p), func(w io.Writer) error { return s.read(ctx, p, w) })
}

// copyToBucket reads the part twice, so that no damaged copy reaches the bucket.
func (s source) copyToBucket(ctx context.Context, p Part, bucket blob.Bucket) error {
	switch r, err := bucket.Open(ctx, p.Name(), p.Size); {
	case err == nil:
		return r.Close()
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := s.read(ctx, p, io.Discard); err != nil {
		return err
	}
	r, err := s.Open(ctx, p)
	if err != nil {
		return err
	}
	defer r.Close()
	return bucket.Put(ctx, p.Name(), r, p.Size)
}
