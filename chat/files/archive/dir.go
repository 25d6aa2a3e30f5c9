package archive

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/disk"
)

const (
	fileMode = 0o600
	dirMode  = 0o700
)

var (
	errMissing = errors.New("is missing")
	errDamaged = errors.New("is damaged")
)

// Dir is a directory with the files of backups. It has the layout of files.dir. An empty file whose name ends with goneSuffix
// says that a backup has the record of a file, but could not have its bytes.
type Dir string

func (d Dir) path(p Part) string { return blob.Path(string(d), p.Name()) }

func (d Dir) gonePath(p Part) string {
	return blob.Path(string(d), blob.Name(p.file.Key, false)+goneSuffix)
}

func (d Dir) isGone(p Part) bool {
	_, err := os.Stat(d.gonePath(p))
	return err == nil
}

func (d Dir) setGone(p Part, isGone bool) error {
	if isGone {
		return d.write(d.gonePath(p), func(io.Writer) error { return nil })
	}
	if err := os.Remove(d.gonePath(p)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// read copies a part to w. It returns errMissing or errDamaged unless the directory has exactly its bytes.
func (d Dir) read(p Part, w io.Writer) error {
	f, err := os.Open(d.path(p))
	if errors.Is(err, fs.ErrNotExist) {
		return errMissing
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return copyPart(w, f, p)
}

// copyPart copies r to its end, and returns errDamaged if these are not the bytes of a part.
func copyPart(w io.Writer, r io.Reader, p Part) error {
	h := sha256.New()
	n, err := io.Copy(io.MultiWriter(w, h), r)
	if err == nil && (n != p.Size || [sha256.Size]byte(h.Sum(nil)) != p.SHA256) {
		return errDamaged
	}
	return err
}

// write syncs a new file, and gives it its name if fill succeeds. The name is durable after sync.
func (d Dir) write(path string, fill func(io.Writer) error) error {
	temporary, pattern := blob.TemporaryPattern(string(d))
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), dirMode), os.MkdirAll(temporary, dirMode)); err != nil {
		return err
	}
	return disk.Replace(disk.Replacement{
		Name: path, TempDir: temporary, TempPattern: pattern, SkipDirSync: true,
		Write: func(f *os.File) error { return fill(f) },
	})
}

// sync makes the names of all files durable.
func (d Dir) sync() error {
	root := filepath.Clean(string(d))
	for first := range 256 {
		err := disk.OS().SyncDir(filepath.Join(root, fmt.Sprintf("%02x", first)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := disk.OS().SyncDir(root); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_ = disk.OS().SyncDir(filepath.Dir(root)) // the parent of a directory that existed need not be readable
	return nil
}
