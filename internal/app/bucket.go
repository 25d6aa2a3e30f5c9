package app

import (
	"context"

	"github.com/madang-chat/madang/files/blob"
	"github.com/madang-chat/madang/files/s3"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/config"
)

// NewBucket returns the bucket of files.s3, or nil without files.s3.url. It makes no request. dial may be nil.
func NewBucket(c *config.Config, dial outbound.Dial) (*s3.Bucket, error) {
	if c.Files.S3.URL == "" {
		return nil, nil
	}
	return newBucket("files.s3", c.Files.S3, dial)
}

func newBucket(section string, s config.S3, dial outbound.Dial) (*s3.Bucket, error) {
	return s3.New(s3.Config{
		Section: section, URL: s.URL, Region: s.Region, CredentialsFile: s.CredentialsFile, CAFile: s.CAFile, Dial: dial, Proxy: outbound.Proxy,
	})
}

func (a *App) openBucket() (_ blob.Bucket, err error) {
	if a.bucket, err = NewBucket(a.cfg, a.dial); a.bucket == nil {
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
