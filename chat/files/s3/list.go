package s3

import (
	"context"
	"iter"
	"strings"

	"github.com/minio/minio-go/v7"
)

// A URL does not show whether its host contains the bucket, as in https://my-backups.fra1.example.com/chat. A request
// for an object is the same in both cases, so the objects are in the same place. Only a listing differs: such a server
// takes /chat/ for an object, and answers NoSuchKey.

// objects lists the objects that match the options. Prefix and keys are relative to b.bucket.
func (b *Bucket) objects(ctx context.Context, options minio.ListObjectsOptions) iter.Seq[minio.ObjectInfo] {
	return func(yield func(minio.ObjectInfo) bool) {
		if b.isInHost.Load() {
			b.listByHost(ctx, options, yield)
			return
		}
		for o := range b.client.Load().ListObjectsIter(ctx, b.bucket, options) {
			if minio.ToErrorResponse(o.Err).Code == minio.NoSuchKey && b.listByHost(ctx, options, yield) {
				return
			}
			if !yield(o) {
				return
			}
		}
	}
}

// listByHost lists the bucket that the host names. Until one such listing has returned an object, it yields no error
// and returns false, because other servers answer NoSuchKey for a prefix without objects.
func (b *Bucket) listByHost(
	ctx context.Context, options minio.ListObjectsOptions, yield func(minio.ObjectInfo) bool,
) (hasListed bool) {
	client := b.hostClient.Load()
	if client == nil {
		return false
	}
	bucket, _ := b.splitHost()
	options.Prefix = b.bucket + "/" + options.Prefix
	for o := range client.ListObjectsIter(ctx, bucket, options) {
		key, isBelow := strings.CutPrefix(o.Key, b.bucket+"/")
		if isBelow {
			b.isInHost.Store(true)
		}
		if !b.isInHost.Load() {
			break
		}
		o.Key, hasListed = key, true
		if !yield(o) {
			break
		}
	}
	return hasListed
}
