package archive

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/madang-chat/madang/storage"
)

// CheckSource compares the hash of every file in a backup with its record.
func CheckSource(ctx context.Context, from Source, records Records) (r Report, err error) {
	s := source{from}
	err = records(func(file storage.File) error {
		r.Files++
		failed, err := firstFailure(&file, func(p Part) error { return s.read(ctx, p, io.Discard) })
		return r.note(s, failed, err)
	})
	return r, err
}

// LeavesOutBucket reports whether records name files in a bucket, and the backup contains none of them.
func LeavesOutBucket(ctx context.Context, from Source, records Records) (leavesOut bool, err error) {
	errFound := errors.New("the backup contains a file of the bucket")
	err = records(func(file storage.File) error {
		if !file.InBucket {
			return nil
		}
		p := Parts(&file)[0]
		r, err := from.Open(ctx, p)
		if err == nil {
			_ = r.Close()
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return errFound
		}
		leavesOut = leavesOut || !source{from}.isGone(p)
		return nil
	})
	if errors.Is(err, errFound) {
		return false, nil
	}
	return leavesOut, err
}
