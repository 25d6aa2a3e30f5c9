package app

import (
	"context"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
)

// restoreUploads copies the files of a restored store from the backup. Without a bucket, all go to the node's disk.
func restoreUploads(
	ctx context.Context, c *config.Config, from archive.Source, o storage.Options, bucket blob.Bucket,
) (archive.Report, error) {
	if bucket == nil {
		if err := changeStore(o, (*storage.Store).LeaveBucket); err != nil {
			return archive.Report{}, err
		}
	}
	o.Logger.Info("copying the uploaded files", "dir", c.FilesDir(), "has_bucket", bucket != nil)
	return archive.RestoreFrom(ctx, from, filesOfStore(o), archive.Dir(c.FilesDir()), bucket)
}

// restoreUploadsOfFile is restoreUploads for a backup that may have left out the bucket, as those of older releases do.
// Those files keep their place, so that files.s3.url can still make them available. A copy never uses that bucket.
func restoreUploadsOfFile(
	ctx context.Context, c *config.Config, from archive.Source, o storage.Options, bucket blob.Bucket,
) (archive.Report, error) {
	if bucket == nil && !c.IsCopy {
		switch leavesOut, err := archive.LeavesOutBucket(ctx, from, filesOfStore(o)); {
		case err != nil:
			return archive.Report{}, err
		case leavesOut:
			return archive.RestoreFrom(ctx, from, filesOfStore(o), archive.Dir(c.FilesDir()), nil)
		}
	}
	return restoreUploads(ctx, c, from, o, bucket)
}
