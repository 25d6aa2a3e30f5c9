package app

import (
	"context"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/chat/files/s3"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
)

// filesBucket returns the bucket of files.s3, or nil without files.s3.url. It makes no request. dial and keptVersions may be nil.
func filesBucket(c *config.Config, dial outbound.Dial, keptVersions func(error)) (*s3.Bucket, error) {
	if c.Files.S3.URL == "" {
		return nil, nil
	}
	return newBucket("files.s3", c.Files.S3, c.Node.DataDir, dial, keptVersions)
}

func newBucket(
	section string, s config.S3, tempDir string, dial outbound.Dial, keptVersions func(error),
) (*s3.Bucket, error) {
	return s3.New(s3.Config{
		Section: section, URL: s.URL, Region: s.Region, CredentialsFile: s.CredentialsFile, CAFile: s.CAFile, Dial: dial, Proxy: outbound.Proxy,
		KeptVersions: keptVersions, TempDir: tempDir,
	})
}

// backupBucket returns the bucket behind a target of BackupTarget, or nil for a directory or a nil target.
func backupBucket(target backup.Target) *s3.Bucket {
	bucket, _ := backup.Unwrap(target).(*s3.Bucket)
	return bucket
}

func (a *App) openBucket() (_ blob.Bucket, err error) {
	a.bucket, err = filesBucket(a.cfg, a.dial, func(err error) {
		a.log.Warn("the bucket keeps versions of deleted files; allow s3:ListBucketVersions and s3:DeleteObjectVersion, or add a lifecycle rule",
			"component", "files", "err", err)
	})
	if a.bucket == nil {
		return nil, err
	}
	a.onStop("bucket", func(context.Context) error {
		a.bucket.Close()
		return nil
	})
	return a.bucket, nil
}

// checkBucket logs a wrong key or address before the first upload. The node serves messages without the bucket.
func (a *App) checkBucket() {
	if a.bucket == nil {
		return
	}
	if err := a.bucket.Check(a.ctx); err != nil && a.ctx.Err() == nil {
		a.log.Error("the bucket for files cannot be used; uploads fail until it can", "component", "files", "err", err)
	}
}

func (a *App) reloadBucket() error {
	if a.bucket == nil {
		return nil
	}
	return a.bucket.Reload()
}
