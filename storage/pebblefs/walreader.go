package pebblefs

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// WALReader is the file system of an open store. For a checkpoint, Pebble copies its write-ahead log while batches are
// written to it. The copy can then mix old and new blocks, which an open reports as corruption (cockroachdb/pebble
// issue 5142). WALReader therefore blocks writers, syncs the log and reads it into memory. This takes one fsync and the
// reading of at most one memtable's worth of log.
type WALReader struct {
	vfs.FS
	Writers sync.RWMutex // held shared by writers of the log
	db      atomic.Pointer[pebble.DB]
}

// SetDB names the database once it is open.
func (w *WALReader) SetDB(db *pebble.DB) { w.db.Store(db) }

// Open implements vfs.FS. Before the store is open, Pebble reads its logs to replay them, and nothing writes to them.
func (w *WALReader) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	db := w.db.Load()
	if db == nil || !strings.HasSuffix(name, ".log") {
		return w.FS.Open(name, opts...)
	}
	w.Writers.Lock()
	defer w.Writers.Unlock()
	if err := db.LogData(nil, pebble.Sync); err != nil {
		return nil, err
	}
	f, err := w.FS.Open(name, opts...)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(f)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &readFile{File: f, Reader: bytes.NewReader(content)}, nil
}

// Unwrap implements vfs.FS.
func (w *WALReader) Unwrap() vfs.FS { return w.FS }

// readFile is a file whose content is in memory.
type readFile struct {
	vfs.File
	*bytes.Reader
}

func (f *readFile) Read(p []byte) (int, error)              { return f.Reader.Read(p) }
func (f *readFile) ReadAt(p []byte, off int64) (int, error) { return f.Reader.ReadAt(p, off) }
