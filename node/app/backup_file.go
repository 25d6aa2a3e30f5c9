package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
)

// BackupKeys returns the keys in backup.key_file, or the zero value without that file.
func BackupKeys(c *config.Config) (keys backup.Keys, err error) {
	if !c.Backup.HasKey() {
		return keys, nil
	}
	text, err := textfile.Read(c.Backup.KeyFile)
	if err != nil {
		return keys, fmt.Errorf("backup.key_file: %w", err)
	}
	if keys, err = backup.ParseKeys(text); err != nil {
		return keys, fmt.Errorf("backup.key_file: %s %w", c.Backup.KeyFile, err)
	}
	return keys, nil
}

// Backup writes the store and the uploaded files, encrypted if the node has a key.
func (a *App) Backup(w io.Writer) error { return a.WriteBackup(a.ctx, w, api.BackupOptions{}) }

// WriteBackup is Backup without the parts that the client takes over. Such a client calls RecordBackup when it has
// stored everything.
func (a *App) WriteBackup(ctx context.Context, w io.Writer, o api.BackupOptions) error {
	keys := a.backupKeys
	if o.IsEncryptedByClient {
		if err := keys.Announce(w); err != nil {
			return err
		}
		keys = backup.Keys{}
	}
	err := keys.WriteBackup(w, func(w io.Writer) error {
		if o.OmitsFiles {
			return a.node.Backup(w, a.version)
		}
		return a.node.WithCheckpoint(a.version, func(dir string, info cluster.BackupInfo) error {
			if err := a.node.WriteBackup(w, dir, info); err != nil {
				return err
			}
			return a.archive().WriteAppendix(ctx, w, filesOfStore(storage.Options{Dir: dir, FS: a.backup.FS}))
		})
	})
	if err == nil && !o.OmitsFiles && !o.IsEncryptedByClient {
		a.RecordBackup()
	}
	return err
}

// RecordBackup resets the age of the newest backup.
func (a *App) RecordBackup() { a.alerts.RecordBackup() }

// WithBackup opens a backup in a file for f.
func WithBackup(name string, dir archive.Dir, keys backup.Keys, f func(*backup.File) error) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	return withOpenBackup(file, dir, keys, f)
}

func withOpenBackup(file *os.File, dir archive.Dir, keys backup.Keys, f func(*backup.File) error) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	b, err := backup.OpenFile(io.NewSectionReader(file, 0, info.Size()), dir, keys)
	if err != nil {
		return fmt.Errorf("%s: %w", file.Name(), err)
	}
	defer b.Close()
	return f(b)
}

// VerifyBackup checks every byte and every block of the store in a backup, without unpacking it. With records it also
// checks every record of the store.
func VerifyBackup(b *backup.File, records bool) (cluster.BackupInfo, error) {
	info, err := b.Check()
	if err != nil {
		return info, err
	}
	o, err := b.Store()
	if err != nil {
		return info, err
	}
	var faults faultList
	if records {
		_, err = storage.Verify(o, faults.add)
	} else {
		_, err = storage.CheckBlocks(o)
	}
	if err = errors.Join(append(faults.shown, err)...); err != nil {
		return info, fmt.Errorf("%w: a restore would fail; make another backup: %w", cluster.ErrBackup, err)
	}
	return info, nil
}
