package backup

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/files/archive"
	"github.com/madang-chat/madang/internal/disk"
)

// A split backup is a file with only a manifest. The files of its store are in its directory of files, where backups share
// them by hard links. So each backup can be copied or deleted alone.
const (
	splitStore = "store"
	splitName  = "the manifest"
)

// StoreDir returns where a split backup has its store.
func StoreDir(files archive.Dir) string { return filepath.Join(string(files), splitStore) }

// WriteSplit turns the whole backup in r into a split one, with the manifest in w. It links each file of the store that an
// earlier backup has intact, and returns the bytes that it has written.
func WriteSplit(w io.Writer, r io.Reader, files archive.Dir, earlier []archive.Dir) (written int64, err error) {
	if err := Dir(files).makeDir(splitStore); err != nil {
		return 0, err
	}
	var m manifest
	m.Info, err = cluster.EachBackupFile(r, func(name string, data []byte) error {
		m.Store = append(m.Store, contentOf(name, data))
		to := filepath.Join(StoreDir(files), name)
		for _, dir := range earlier {
			from := filepath.Join(StoreDir(dir), name)
			if old, err := os.ReadFile(from); err == nil && bytes.Equal(old, data) && os.Link(from, to) == nil {
				return nil
			}
		}
		written += int64(len(data))
		return createFile(to, func(w io.Writer) error {
			_, err := w.Write(data)
			return err
		})
	})
	if err == nil {
		err = disk.OS().SyncDir(StoreDir(files))
	}
	if err != nil {
		return 0, err
	}
	record, err := encodeRecord(splitName, &m)
	if err == nil {
		_, err = w.Write(record)
	}
	return written + int64(len(record)), err
}

// IsSplit reports whether r begins with a split backup, of any version.
func IsSplit(r *bufio.Reader) bool {
	head, _ := r.Peek(len(magic) - 1)
	return string(head) == magic[:len(magic)-1]
}

// Unpack is cluster.ReadBackup for whole and split backups.
func Unpack(backup io.Reader, files archive.Dir, dir string) (cluster.BackupInfo, error) {
	r := bufio.NewReader(backup)
	if !IsSplit(r) {
		return cluster.ReadBackup(r, disk.OS(), dir)
	}
	return withManifest(r, files, func(m *manifest) error { return m.unpack(context.Background(), Dir(files), splitPath, dir) })
}

// Check is cluster.CheckBackup for whole and split backups.
func Check(backup io.Reader, files archive.Dir) (cluster.BackupInfo, error) {
	r := bufio.NewReader(backup)
	if !IsSplit(r) {
		return cluster.CheckBackup(r)
	}
	return withManifest(r, files, func(m *manifest) error {
		for _, c := range m.Store {
			if err := c.download(context.Background(), Dir(files), splitPath(c), io.Discard); err != nil {
				return err
			}
		}
		return nil
	})
}

func splitPath(c content) string { return path.Join(splitStore, c.Name) }

func withManifest(r io.Reader, files archive.Dir, f func(*manifest) error) (cluster.BackupInfo, error) {
	var m manifest
	data, err := io.ReadAll(r)
	if err == nil {
		err = decodeRecord(splitName, data, &m)
	}
	if err != nil {
		return m.Info, err
	}
	if _, err := os.Stat(StoreDir(files)); err != nil {
		return m.Info, fmt.Errorf("a backup of --keep has its store in its directory of files; copy that too, or name it with --files: %w", err)
	}
	if err := f(&m); err != nil {
		return m.Info, fmt.Errorf("%s: %w", files, err)
	}
	return m.Info, nil
}
