package archive

import (
	"context"
	"io"

	"github.com/madang-chat/madang/storage"
)

// CheckSource compares the hash of every file in a continuous backup with its record.
func CheckSource(ctx context.Context, from Source, records Records) (r Report, err error) {
	s := source{from}
	err = records(func(file storage.File) error {
		r.Files++
		failed, err := firstFailure(&file, func(p Part) error { return s.read(ctx, p, io.Discard) })
		return r.note(s, failed, err)
	})
	return r, err
}
