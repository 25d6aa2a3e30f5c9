package archive

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/madang-chat/madang/storage"
)

// Cipher encrypts the files of a backup. A secret is known only to somebody who has the content or its record, and lets
// the writer of a backup, who has no private key, read the file back.
type Cipher interface {
	// Encrypt returns a writer whose Close completes the file, and leaves w open.
	Encrypt(w io.Writer, secret []byte) (io.WriteCloser, error)
	// Decrypt returns the content of a file, which must have size bytes. Wrong bytes cause disk.ErrDamaged, here or in
	// a later read.
	Decrypt(stored *io.SectionReader, size int64, secret []byte) (*io.SectionReader, error)
}

// BackupDir is the directory with the uploaded files of backups. It is a Source.
type BackupDir struct {
	Dir
	Cipher Cipher
}

// secret includes the random id, so that nobody can find out whether a backup contains a well-known file.
func (p Part) secret() []byte { return append([]byte(p.file.Key.ID), p.SHA256[:]...) }

// Path implements Source.
func (d BackupDir) Path(p Part) string { return d.path(p) }

// Open implements Source.
func (d BackupDir) Open(_ context.Context, p Part) (io.ReadCloser, error) {
	f, err := os.Open(d.path(p))
	if err != nil {
		return nil, err
	}
	var content io.Reader
	info, err := f.Stat()
	if err == nil {
		content, err = d.Cipher.Decrypt(io.NewSectionReader(f, 0, info.Size()), p.Size, p.secret())
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{content, f}, nil
}

// has reports whether the directory has a part with the right size and key.
func (d BackupDir) has(p Part) bool {
	r, err := d.Open(context.Background(), p)
	return err == nil && r.Close() == nil
}

func (d BackupDir) read(p Part, w io.Writer) error { return source{d}.read(context.Background(), p, w) }

func (d BackupDir) writePart(p Part, fill func(io.Writer) error) error {
	return d.write(d.path(p), func(file io.Writer) error {
		w, err := d.Cipher.Encrypt(file, p.secret())
		if err == nil {
			err = fill(w)
		}
		if err != nil {
			return err
		}
		return w.Close()
	})
}

// MissingBytes returns the size of the files that Fill would fetch.
func (d BackupDir) MissingBytes(records Records) (n int64, err error) {
	err = records(func(file storage.File) error {
		for _, p := range Parts(&file) {
			if !d.has(p) {
				n += p.Size
			}
		}
		return nil
	})
	return n, err
}
