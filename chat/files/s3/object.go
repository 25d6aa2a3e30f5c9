package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// A reader does not say how much it will read. So each request asks for a window, which grows while the reader
// continues in order. A short range then costs little, and a whole file few requests.
const (
	firstWindow = 256 << 10
	maxWindow   = 64 << 20
	growth      = 4
)

var errStalled = fmt.Errorf("no bytes arrived for %v", stallTimeout)

// object reads an object by ranges. It is not safe for concurrent use.
type object struct {
	bucket *Bucket
	ctx    context.Context
	name   string
	size   int64
	offset int64 // of the next Read

	body       io.ReadCloser // nil = no request is open
	cancel     context.CancelCauseFunc
	start, end int64 // the range of the last request
	at         int64 // the offset of the next byte of body
}

// Open returns a reader for an object of a known size; ctx must last until it is closed. Open makes the first request,
// so that the caller learns of a failure before it answers its own client. A missing object gives fs.ErrNotExist.
// An object of another size gives fs.ErrInvalid.
func (b *Bucket) Open(ctx context.Context, name string, size int64) (io.ReadSeekCloser, error) {
	o := &object{bucket: b, ctx: ctx, name: name, size: size}
	if err := o.request(); err != nil {
		return nil, err
	}
	return o, nil
}

// request asks for the window that begins at the offset.
func (o *object) request() error {
	_ = o.Close()
	window := int64(firstWindow)
	if o.offset == o.end {
		window = min(max(growth*(o.end-o.start), firstWindow), maxWindow)
	}
	o.start, o.at, o.end = o.offset, o.offset, min(o.offset+window, o.size)
	var options minio.GetObjectOptions
	isPart := o.end-o.start < o.size
	if isPart {
		options.Set("Range", fmt.Sprintf("bytes=%d-%d", o.start, o.end-1))
	}
	ctx, cancel := context.WithCancelCause(o.ctx)
	b := o.bucket
	body, info, header, err := b.client.Load().GetObject(ctx, b.bucket, b.prefix+o.name, options)
	if err != nil {
		cancel(nil)
		if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
			return o.wrongSize()
		}
		return b.explain("read from", err)
	}
	o.body, o.cancel = body, cancel
	hasRange := strings.HasSuffix(header.Get("Content-Range"), fmt.Sprintf(" %d-%d/%d", o.start, o.end-1, o.size))
	if isPart && !hasRange || !isPart && info.Size != o.size {
		_ = o.Close()
		return o.wrongSize()
	}
	return nil
}

func (o *object) wrongSize() error {
	text := fmt.Sprintf("the object %s in the bucket %s does not have %d bytes, or the server ignores ranges",
		o.bucket.prefix+o.name, o.bucket.bucket, o.size)
	return &requestError{text: text, cause: fs.ErrInvalid}
}

// Read continues with a new request if the connection ends after some progress. Servers close it when the client of the
// node pauses, as a video player does.
func (o *object) Read(p []byte) (int, error) {
	for o.offset < o.size && len(p) > 0 {
		if o.body == nil || o.at != o.offset {
			if err := o.request(); err != nil {
				return 0, err
			}
		}
		stall := time.AfterFunc(stallTimeout, o.cancelStalled())
		n, err := o.body.Read(p[:min(int64(len(p)), o.end-o.at)])
		stall.Stop()
		o.offset += int64(n)
		o.at = o.offset
		if err != nil || o.at == o.end {
			_ = o.Close()
		}
		if n > 0 {
			return n, nil
		}
		if err != nil && o.at == o.start {
			return 0, o.bucket.explain("read from", err)
		}
	}
	if len(p) == 0 {
		return 0, nil
	}
	return 0, io.EOF
}

// cancelStalled returns a function that ends the open request from another goroutine.
func (o *object) cancelStalled() func() {
	cancel := o.cancel
	return func() { cancel(errStalled) }
}

// Seek makes no request.
func (o *object) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += o.offset
	case io.SeekEnd:
		offset += o.size
	}
	if offset < 0 {
		return 0, errors.New("cannot seek before the start of an object")
	}
	o.offset = offset
	return offset, nil
}

// Close ends the open request.
func (o *object) Close() error {
	if o.body != nil {
		_ = o.body.Close()
		o.cancel(nil)
		o.body = nil
	}
	return nil
}
