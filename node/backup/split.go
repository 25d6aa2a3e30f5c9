package backup

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"sync"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/storage/pebblefs"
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
// earlier backup has intact, and returns the bytes that it has written. The caller encrypts w.
func WriteSplit(
	w io.Writer, r io.Reader, files archive.Dir, earlier []archive.Dir, keys Keys,
) (written int64, err error) {
	if err := Dir(files).makeDir(splitStore); err != nil {
		return 0, err
	}
	var m manifest
	m.Info, err = cluster.EachBackupFile(r, func(name string, data []byte) error {
		c := contentOf(name, data)
		m.Store = append(m.Store, c)
		if keys.ofStore != nil {
			h := sha256.New() // c.ID is no secret, because it names an object of the continuous backup
			h.Write([]byte(readBackType))
			h.Write(data)
			keys.ofStore[splitPath(c)] = h.Sum(nil)
		}
		to := filepath.Join(StoreDir(files), name)
		for _, dir := range earlier {
			err := c.download(context.Background(), &splitFiles{Dir: Dir(dir), keys: keys}, splitPath(c), io.Discard)
			if err == nil && os.Link(filepath.Join(StoreDir(dir), name), to) == nil {
				return nil
			}
		}
		written += int64(len(data))
		return createFile(to, func(w io.Writer) error {
			return keys.write(w, keys.ofStore[splitPath(c)], func(w io.Writer) error {
				_, err := w.Write(data)
				return err
			})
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

// isSplit reports whether r begins with a split backup, of any version.
func isSplit(r *bufio.Reader) bool {
	head, _ := r.Peek(len(magic) - 1)
	return string(head) == magic[:len(magic)-1]
}

func splitPath(c content) string { return path.Join(splitStore, c.Name) }

const (
	// fileSpan is the distance between the files of a store in splitFiles.ReadAt.
	fileSpan     = 1 << 40
	maxOpenFiles = 128
)

// splitFiles reads the decrypted files of a split backup's store, as a Target or as one io.ReaderAt.
type splitFiles struct {
	Dir
	manifest
	keys Keys

	mu     sync.Mutex
	opened map[int64]*storeFile // by index in Store
}

type storeFile struct {
	*io.SectionReader
	io.Closer
}

func openSplit(r io.Reader, files archive.Dir, keys Keys) (*splitFiles, error) {
	s := &splitFiles{Dir: Dir(files), keys: keys, opened: map[int64]*storeFile{}}
	data, err := io.ReadAll(r)
	if err == nil {
		err = decodeRecord(splitName, data, &s.manifest)
	}
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(StoreDir(files)); err != nil {
		return nil, fmt.Errorf("a backup of --keep has its store in its directory of files; "+
			"copy that too, or name it with --files: %w", err)
	}
	return s, nil
}

// Open implements Target. size is that of the content.
func (s *splitFiles) Open(_ context.Context, name string, size int64) (io.ReadSeekCloser, error) {
	return s.open(name, size)
}

func (s *splitFiles) open(name string, size int64) (*storeFile, error) {
	f, err := os.Open(s.path(name))
	if err != nil {
		return nil, err
	}
	file := &storeFile{Closer: f}
	info, err := f.Stat()
	if err == nil {
		file.SectionReader, err = s.keys.Decrypt(io.NewSectionReader(f, 0, info.Size()), size, s.keys.ofStore[name])
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), f.Close())
	}
	return file, nil
}

func (s *splitFiles) sections() (all []pebblefs.Section) {
	for i, c := range s.Store {
		all = append(all, pebblefs.Section{Name: c.Name, Offset: int64(i) * fileSpan, Size: c.Size})
	}
	return all
}

// ReadAt implements io.ReaderAt for the offsets of sections.
func (s *splitFiles) ReadAt(p []byte, offset int64) (n int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := offset / fileSpan
	file := s.opened[i]
	if file == nil {
		if len(s.opened) >= maxOpenFiles {
			s.close()
		}
		if file, err = s.open(splitPath(s.Store[i]), s.Store[i].Size); err != nil {
			return 0, err
		}
		s.opened[i] = file
	}
	return file.ReadAt(p, offset%fileSpan)
}

func (s *splitFiles) close() {
	for _, file := range s.opened {
		_ = file.Close() // it was only read
	}
	clear(s.opened)
}
