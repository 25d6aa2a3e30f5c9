package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
)

// BackupFile is a backup that is not continuous.
type BackupFile struct {
	Content io.Reader
	Files   archive.Dir // unused if Content includes the uploaded files
	Keys    backup.Keys
}

// with opens the backup for f. The reader needs random access, so a pipe is first copied to the file spool.
func (b BackupFile) with(spool string, f func(*backup.File) error) error {
	if file, ok := b.Content.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return withOpenBackup(file, b.Files, b.Keys, f)
		}
	}
	file, err := os.OpenFile(spool, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(file, b.Content); err == nil {
		err = withOpenBackup(file, b.Files, b.Keys, f)
	}
	return errors.Join(err, file.Close(), os.Remove(spool))
}

// Restore is RestoreFile with the keys of c.
func Restore(
	c *config.Config, r io.Reader, files archive.Dir, log *slog.Logger, fatal func(error),
) (cluster.BackupInfo, error) {
	keys, err := BackupKeys(c)
	if err != nil {
		return cluster.BackupInfo{}, err
	}
	return RestoreFile(context.Background(), c, BackupFile{Content: r, Files: files, Keys: keys}, nil, log, fatal)
}

// RestoreFile unpacks a backup as the data of this node, which must have none. The data begin a new cluster and a new
// era. If uploaded files are missing or damaged, the restore is complete, and the error names them. dial may be nil.
func RestoreFile(
	ctx context.Context, c *config.Config, from BackupFile, dial outbound.Dial, log *slog.Logger, fatal func(error),
) (info cluster.BackupInfo, err error) {
	bucket, closeBucket, err := bucketOfRestore(c, dial)
	if err != nil {
		return info, err
	}
	defer closeBucket()
	var restored archive.Report
	unpack := func(b *backup.File, o storage.Options) (err error) {
		if info, err = b.Unpack(ctx, o.Dir); err != nil {
			return fmt.Errorf("unpack the backup: %w", err)
		}
		if _, err := storage.CheckBlocks(o); err != nil {
			return fmt.Errorf("cannot restore the store in this backup; use another backup: %w", err)
		}
		if err := b.CheckDir(filesOfStore(o)); err != nil {
			return err
		}
		if restored, err = restoreUploadsOfFile(ctx, c, b.Uploads, o, bucket); err != nil {
			return err
		}
		return changeStore(o, func(s *storage.Store) error {
			return successor{isCopy: c.IsCopy}.beginWithEra(s, time.UnixMilli(info.Made), log)
		})
	}
	options := storage.Options{Logger: cmp.Or(log, slog.Default()), Fatal: fatal}
	err = restoreData(c, options, func(o storage.Options) (archive.Report, error) {
		err := from.with(o.Dir+".backup", func(b *backup.File) error { return unpack(b, o) })
		return restored, err
	})
	if err == nil && restored.InBucket > 0 {
		err = fmt.Errorf("the backup does not contain %d files of a bucket; all else is restored, "+
			"so set files.s3.url as in the original cluster before you start the node", restored.InBucket)
	}
	return info, err
}

// bucketOfRestore returns the bucket of files.s3, or nil without one.
func bucketOfRestore(c *config.Config, dial outbound.Dial) (_ blob.Bucket, release func(), err error) {
	bucket, err := filesBucket(c, dial, nil)
	if bucket == nil {
		return nil, func() {}, err
	}
	return bucket, bucket.Close, nil
}

// RestoreMoment is Restore for a moment of the continuous backup. dial may be nil.
func RestoreMoment(
	ctx context.Context, c *config.Config, plan *backup.Plan, dial outbound.Dial, log *slog.Logger, fatal func(error),
) (r Restored, err error) {
	bucket, closeBucket, err := bucketOfRestore(c, dial)
	if err != nil {
		return r, err
	}
	defer closeBucket()
	options := storage.Options{Logger: log, Fatal: fatal}
	err = restoreData(c, options, func(o storage.Options) (restored archive.Report, err error) {
		work := filepath.Join(c.Node.DataDir, progressDir)
		if r.Applied, err = plan.Resume(ctx, o, work); err != nil {
			return restored, err
		}
		if restored, err = restoreUploads(ctx, c, plan.Uploads(), o, bucket); err != nil {
			return restored, err
		}
		return restored, r.begin(ctx, successor{isCopy: c.IsCopy}, plan, o, work)
	})
	return r, err
}

// restoreData lets unpack write the store and its files. Missing files do not stop it.
func restoreData(c *config.Config, o storage.Options, unpack func(storage.Options) (archive.Report, error)) error {
	var files archive.Report
	err := createData(c, o, func(o storage.Options) (err error) {
		files, err = unpack(o)
		return err
	})
	return cmp.Or(err, files.Err("all else is restored, and the node can start without them"))
}
