package backup

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
)

// A manifest or a segment is this magic, whose last byte is the version, and then a gob in gzip. Gzip has the checksum,
// and its header has the name of the object.
const magic = "madangc1"

// transfers is the number of objects that one job copies at the same time.
const transfers = 4

// ErrDamaged means that a part of a backup is missing or has wrong content.
var ErrDamaged = errors.New("the backup is damaged")

// manifest lists the files of a store. The names of its fields are stored.
type manifest struct {
	Info    cluster.BackupInfo
	Store   []content
	Uploads content // the IDs of the uploaded files, without separators; only in a base
}

// objects returns the shared objects of a base, without the uploaded files.
func (m *manifest) objects() []content { return append([]content{m.Uploads}, m.Store...) }

// content describes a file whose ID is its SHA-256.
type content struct {
	Name string
	Size int64
	ID   objectID
}

func contentOf(name string, data []byte) content {
	return content{Name: name, Size: int64(len(data)), ID: sha256.Sum256(data)}
}

var compressors = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return w
}}

func encodeRecord(name string, v any) ([]byte, error) {
	out := bytes.NewBufferString(magic)
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)
	w.Reset(out)
	w.Name = name
	err := errors.Join(gob.NewEncoder(w).Encode(v), w.Close())
	return out.Bytes(), err
}

func decodeRecord(name string, data []byte, v any) error {
	if bytes.HasPrefix(data, []byte(encryptedMagic)) {
		return errNoKey
	}
	const version = len(magic) - 1
	if len(data) > version && string(data[:version]) == magic[:version] && data[version] > magic[version] {
		return fmt.Errorf("%s: %w", name, cluster.ErrNewer)
	}
	body, hasMagic := bytes.CutPrefix(data, []byte(magic))
	r, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil || !hasMagic || r.Name != name {
		return fmt.Errorf("%w: %s has a wrong header", ErrDamaged, name)
	}
	if body, err = io.ReadAll(r); err == nil {
		err = gob.NewDecoder(bytes.NewReader(body)).Decode(v)
	}
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrDamaged, name, err)
	}
	return nil
}

func putRecord(ctx context.Context, t Target, name string, v any) error {
	_, err := putSizedRecord(ctx, t, name, v)
	return err
}

// putSizedRecord is putRecord, and returns the size for getRecord.
func putSizedRecord(ctx context.Context, t Target, name string, v any) (int64, error) {
	data, err := encodeRecord(name, v)
	if err != nil {
		return 0, err
	}
	return storedSize(t, int64(len(data))), t.Put(ctx, name, bytes.NewReader(data), int64(len(data)))
}

func getRecord(ctx context.Context, t Target, name string, size int64, v any) error {
	var data bytes.Buffer
	if err := download(ctx, t, name, size, &data); err != nil {
		return err
	}
	return decodeRecord(name, data.Bytes(), v)
}

func download(ctx context.Context, t Target, name string, size int64, w io.Writer) error {
	r, err := t.Open(ctx, name, size)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s is missing", ErrDamaged, name)
	}
	if errors.Is(err, fs.ErrInvalid) {
		return fmt.Errorf("%w: %s has a wrong size", ErrDamaged, name)
	}
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(w, r)
	return err
}

// download copies the object with a name to w, and checks that it has this content.
func (c content) download(ctx context.Context, t Target, name string, w io.Writer) error {
	h := sha256.New()
	if err := download(ctx, t, name, c.Size, io.MultiWriter(w, h)); err != nil {
		return err
	}
	if id := objectID(h.Sum(nil)); id != c.ID {
		return fmt.Errorf("%w: %s has a wrong checksum", ErrDamaged, name)
	}
	return nil
}

// unpack creates dir, and durably writes the files of the store into it. It keeps those of an earlier attempt.
func (m *manifest) unpack(ctx context.Context, t Target, nameOf func(content) string, dir string) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	isKept, err := m.keepIntact(ctx, dir)
	if err != nil {
		return err
	}
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(transfers)
	for _, c := range m.Store {
		if isKept[c.Name] {
			continue
		}
		copies.Go(func() error {
			if !filepath.IsLocal(c.Name) {
				return fmt.Errorf("%w: it has a file named %q", ErrDamaged, c.Name)
			}
			return createFile(filepath.Join(dir, c.Name), func(w io.Writer) error { return c.download(ctx, t, nameOf(c), w) })
		})
	}
	if err := copies.Wait(); err != nil {
		return err
	}
	return disk.OS().SyncDir(dir)
}

// keepIntact removes everything from dir except complete files of the store, and returns their names.
func (m *manifest) keepIntact(ctx context.Context, dir string) (isKept map[string]bool, err error) {
	isKept = map[string]bool{}
	for _, c := range m.Store {
		isKept[c.Name] = filepath.IsLocal(c.Name) && c.download(ctx, Dir(dir), c.Name, io.Discard) == nil
	}
	entries, err := os.ReadDir(dir)
	err = errors.Join(err, ctx.Err())
	for i := 0; i < len(entries) && err == nil; i++ {
		if name := entries[i].Name(); isKept[name] {
			err = syncFile(filepath.Join(dir, name))
		} else {
			err = os.RemoveAll(filepath.Join(dir, name))
		}
	}
	return isKept, err
}

func syncFile(name string) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func createFile(name string, fill func(io.Writer) error) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(fill(f), f.Sync(), f.Close())
}
