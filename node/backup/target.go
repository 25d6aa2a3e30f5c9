// Package backup writes and restores the backups that store only what is new.
//
// The continuous backup is a base, which is a copy of the store, and the log after it. Apply is deterministic, so the
// two give the store of any later moment. The leader writes these objects to a Target:
//
//	timelines/CLUSTER-START/bases/INDEX-TIME                  the manifest of a base
//	timelines/CLUSTER-START/log/HOUR/AFTER-LAST-TIME-CHECK    a segment: the entries of about one second
//	objects/XX/ID                                             a file of a store, an uploaded file, or a list of these
//	owners/MARKER                                             which cluster writes a timeline; see package owner
//	keys/ID                                                   names the key of an encrypted backup
//
// `madang verify` adds proofs/CLUSTER-START/INDEX-TIME-MOMENT for a moment that it has restored; see proof.go.
//
// A timeline is one unbroken log. A leader continues the timeline whose last entry it has, and otherwise starts one.
// So a restored or rolled-back node never appends to another history. All times are log times in milliseconds.
//
// writer.go starts the jobs of a leader, check.go reads their objects back, and state.go commits their progress.
// catalog.go plans a restore, and resume.go continues an interrupted one.
// file.go reads the backups in files, file_keys.go encrypts them, and split.go has those of `madang backup --keep`.
package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/madang-chat/madang/internal/disk"
)

// Target stores the objects of a continuous backup. Names have slashes.
type Target interface {
	// Put writes an object durably, as a whole or not at all.
	Put(ctx context.Context, name string, r io.Reader, size int64) error
	// Open returns fs.ErrNotExist for a missing object, and fs.ErrInvalid for one of another size.
	Open(ctx context.Context, name string, size int64) (io.ReadSeekCloser, error)
	// Delete accepts a missing object.
	Delete(ctx context.Context, name string) error
	// List calls f with the base name of each object and directory in dir. A missing directory is empty.
	List(ctx context.Context, dir string, f func(name string, size int64, modified time.Time)) error
}

// Dir is a Target in the file system. Its parent must exist.
type Dir string

// unfinishedDir has the files that Dir.Put is writing.
const unfinishedDir = "unfinished"

func (d Dir) path(name string) string { return filepath.Join(string(d), filepath.FromSlash(name)) }

// TimelinesPath returns a directory that the leader has created, so its owner is the user of the service.
func (d Dir) TimelinesPath() string { return d.path(timelinesDir) }

// Put implements Target.
func (d Dir) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := d.put(name, r, size); err != nil {
		return fmt.Errorf("%w; backup.url needs free space and write access (under systemd also ReadWritePaths=)", err)
	}
	return nil
}

func (d Dir) put(name string, r io.Reader, size int64) error {
	if err := d.makeDir(unfinishedDir); err != nil {
		return err
	}
	return disk.Replace(disk.Replacement{
		Name: d.path(name), TempDir: d.path(unfinishedDir),
		Write: func(f *os.File) error {
			_, err := io.CopyN(f, r, size)
			return err
		},
		BeforeRename: func(string) error { return d.makeDir(path.Dir(name)) }, // late: Delete removes empty directories
	})
}

// makeDir durably creates a directory and its parents, up to d itself.
func (d Dir) makeDir(name string) error {
	if _, err := os.Stat(d.path(name)); err == nil {
		return nil
	}
	if name != "." {
		if err := d.makeDir(path.Dir(name)); err != nil {
			return err
		}
	}
	if err := os.Mkdir(d.path(name), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return disk.OS().SyncDir(filepath.Dir(d.path(name)))
}

// Open implements Target.
func (d Dir) Open(ctx context.Context, name string, size int64) (io.ReadSeekCloser, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if info, err := os.Stat(d.path(name)); err == nil && info.Size() != size {
		return nil, fmt.Errorf("%s does not have %d bytes: %w", d.path(name), size, fs.ErrInvalid)
	}
	return os.Open(d.path(name))
}

// Delete implements Target. Like a bucket, it keeps no empty directories, except those at the top.
func (d Dir) Delete(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := os.Remove(d.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for dir := path.Dir(name); path.Dir(dir) != "." && os.Remove(d.path(dir)) == nil; {
		dir = path.Dir(dir)
	}
	return nil
}

// List implements Target.
func (d Dir) List(ctx context.Context, dir string, f func(string, int64, time.Time)) error {
	entries, err := os.ReadDir(d.path(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			f(e.Name(), info.Size(), info.ModTime())
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return ctx.Err()
}
