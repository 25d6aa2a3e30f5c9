package s3

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/minio/minio-go/v7"
)

// maxBuffered is the size up to which Put keeps a stream in memory. A segment of the backup fits.
const maxBuffered = 12 << 20

// rereader is what minio-go reads twice without a buffer.
type rereader interface {
	io.ReaderAt
	io.Seeker
}

// Put writes an object with one request, and repeats a failed request. It sends Content-MD5, since a bucket with
// Object Lock demands a checksum. That header precedes the bytes, so a large stream passes through a temporary file.
func (b *Bucket) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	if _, canReread := r.(rereader); !canReread && size > maxBuffered {
		return b.putThroughFile(ctx, name, r, size)
	}
	options := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true}
	_, err := b.client.Load().Client.PutObject(ctx, b.bucket, b.prefix+name, r, size, options)
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey { // the answer to the request for the region
		text := "cannot write to " + b.host + ", which seems to contain the name of the bucket; set {section}.region"
		return &requestError{text: b.config.withKeys(text)}
	}
	return b.explain("write to", err)
}

func (b *Bucket) putThroughFile(ctx context.Context, name string, r io.Reader, size int64) error {
	f, err := os.CreateTemp(b.config.TempDir, "upload-*")
	if err != nil {
		return fmt.Errorf("buffer %s for its upload: %w", name, err)
	}
	// A file without a name does not outlast a crash. Windows removes only closed files.
	if os.Remove(f.Name()) != nil {
		defer os.Remove(f.Name())
	}
	defer f.Close()
	if _, err := io.CopyN(f, r, size); err != nil {
		return fmt.Errorf("buffer %s for its upload: %w", name, err)
	}
	return b.Put(ctx, name, io.NewSectionReader(f, 0, size), size)
}
