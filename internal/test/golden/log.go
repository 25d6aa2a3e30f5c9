// Package golden keeps data of each release, so that tests show that today's build still opens, applies and returns them.
//
// Each folder in testdata is named after the commit of a release and never changes. `make golden` writes the folder of a
// new release: it copies testdata/make into the source of that release, and runs it there with that version of this package.
package golden

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Log is a log from its first entry, with the answers that it got and the store that it left.
type Log struct {
	Name    string // the test of the release that made it
	Entries []Entry
	Keys    []KeyValue // of the store at the end, in order, without those that each node has for itself
}

// Entry is one entry of a log, as it was committed.
type Entry struct {
	Index   uint64
	Data    []byte
	Answers [][]byte // of the commands, without texts for people; nil where a command was ignored
}

// KeyValue is a key of the store with its value.
type KeyValue struct{ Key, Value []byte }

// Replay applies the entries to an empty store, some in each batch. It returns them with their answers and the store.
func Replay(name string, entries []Entry, batch int) (*Log, error) {
	fs := vfs.NewMem()
	s, err := storage.Open(storage.Options{Dir: "db", FS: fs, Logger: slog.New(slog.DiscardHandler), CacheSize: 1 << 20})
	if err != nil {
		return nil, err
	}
	l := &Log{Name: name}
	for len(entries) > 0 && err == nil {
		n := min(batch, len(entries))
		err = l.apply(s, entries[:n])
		entries = entries[n:]
	}
	if err := errors.Join(err, s.Close()); err != nil {
		return nil, err
	}
	l.Keys, err = contents(fs)
	return l, err
}

func (l *Log) apply(s *storage.Store, entries []Entry) error {
	decoded := make([]logentry.Entry, len(entries))
	for i, e := range entries {
		var err error
		if decoded[i], err = logentry.Decode(e.Index, e.Data); err != nil {
			return err
		}
	}
	results, err := s.Apply(decoded)
	if err != nil {
		return err
	}
	for i, e := range entries {
		answered := Entry{Index: e.Index, Data: e.Data}
		for _, group := range results[i] {
			for _, result := range group {
				if result != nil {
					r, err := command.DecodeResult(result)
					if err != nil {
						return err
					}
					result = result[:len(result)-len(r.Text())]
				}
				answered.Answers = append(answered.Answers, result)
			}
		}
		l.Entries = append(l.Entries, answered)
	}
	return nil
}

// contents returns the content of a closed store.
func contents(fs vfs.FS) (all []KeyValue, err error) {
	db, err := pebble.Open("db", &pebble.Options{FS: fs, ReadOnly: true, Logger: silent{}})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	it, err := db.NewIter(nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	for ok := it.First(); ok; ok = it.Next() {
		if storage.IsCompared(it.Key()) {
			all = append(all, KeyValue{bytes.Clone(it.Key()), bytes.Clone(it.Value())})
		}
	}
	return all, it.Error()
}

type silent struct{}

func (silent) Infof(string, ...any)  {}
func (silent) Errorf(string, ...any) {}
func (silent) Fatalf(format string, args ...any) {
	panic(fmt.Sprintf(format, args...))
}

// Write writes a value for Read.
func Write(path string, v any) error {
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
	if err != nil {
		return err
	}
	if err := errors.Join(gob.NewEncoder(z).Encode(v), z.Close()); err != nil {
		return err
	}
	return os.WriteFile(path, b.Bytes(), 0o644)
}

// Read reads what Write wrote.
func Read(path string, v any) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	if err := gob.NewDecoder(z).Decode(v); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, z) // checks the sum
	return err
}
