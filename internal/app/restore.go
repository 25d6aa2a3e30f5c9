package app

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/files/archive"
	"github.com/madang-chat/madang/files/blob"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/backup"
	"github.com/madang-chat/madang/internal/config"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/pebblefs"
)

// VerifyBackup checks every byte of a backup and every block of the store in it, without unpacking it. With records it
// also checks every record of the store.
func VerifyBackup(file string, files archive.Dir, records bool) (cluster.BackupInfo, error) {
	f, err := os.Open(file)
	if err != nil {
		return cluster.BackupInfo{}, err
	}
	defer f.Close()
	info, err := backup.Check(f, files)
	if err != nil {
		return info, fmt.Errorf("%s: %w", file, err)
	}
	o, err := backupStore(f, files)
	if err != nil {
		return info, fmt.Errorf("%s: %w", file, err)
	}
	var faults []error
	if records {
		_, err = storage.Verify(o, func(err error) {
			if len(faults) < faultsShown {
				faults = append(faults, err)
			}
		})
	} else {
		_, err = storage.CheckBlocks(o)
	}
	if err = errors.Join(append(faults, err)...); err != nil {
		return info, fmt.Errorf("%s: %w: a restore would fail; make another backup: %w", file, cluster.ErrBackup, err)
	}
	return info, nil
}

// backupStore returns options that open the store of a backup in place.
func backupStore(f *os.File, dir archive.Dir) (storage.Options, error) {
	if backup.IsSplit(bufio.NewReader(io.NewSectionReader(f, 0, math.MaxInt64))) {
		fs, err := pebblefs.Scratch(vfs.Default, backup.StoreDir(dir))
		return storage.Options{Dir: backup.StoreDir(dir), FS: fs}, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return storage.Options{}, err
	}
	files, err := cluster.BackupFiles(f)
	if err != nil {
		return storage.Options{}, err
	}
	sections := make([]pebblefs.Section, len(files))
	for i, b := range files {
		sections[i] = pebblefs.Section(b)
	}
	fs, err := pebblefs.Sections(f, sections)
	return storage.Options{Dir: pebblefs.SectionsDir, FS: fs}, err
}

// Restore unpacks a backup as the data of this node, which must have none. The data begin a new cluster and a new era.
// files has the bytes of the backup's files. If some are missing or damaged, the restore is complete, and the error names them.
func Restore(c *config.Config, r io.Reader, files archive.Dir, log *slog.Logger, fatal func(error)) (info cluster.BackupInfo, err error) {
	options := storage.Options{Logger: log, Fatal: fatal}
	err = restoreData(c, options, func(o storage.Options) (restored archive.Report, err error) {
		if info, err = backup.Unpack(r, files, o.Dir); err != nil {
			return restored, fmt.Errorf("unpack the backup: %w", err)
		}
		if _, err := storage.CheckBlocks(o); err != nil {
			return restored, fmt.Errorf("cannot restore the store in this backup; use another backup: %w", err)
		}
		restored, err = files.Restore(filesOfStore(storage.Options{Dir: o.Dir, Logger: log}), archive.Dir(c.FilesDir()))
		if err != nil {
			return restored, err
		}
		return restored, changeStore(o, func(s *storage.Store) error {
			return successor{isCopy: c.IsCopy}.beginWithEra(s, time.UnixMilli(info.Made), log)
		})
	})
	return info, err
}

// RestoreMoment is Restore for a moment of the continuous backup. dial may be nil.
func RestoreMoment(
	ctx context.Context, c *config.Config, plan *backup.Plan, dial outbound.Dial, log *slog.Logger, fatal func(error),
) (r Restored, err error) {
	var bucket blob.Bucket
	switch b, err := filesBucket(c, dial, nil); {
	case err != nil:
		return r, err
	case b != nil:
		defer b.Close()
		bucket = b
	}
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
