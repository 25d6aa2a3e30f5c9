package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/pebblefs"
)

// Checkpoint writes a consistent copy of the store into dir, which must not exist. Tables are hard links if the file
// system supports them. On return the copy is complete, durable and was opened once as a test. It has at least the
// entries up to Applied before the call. Writers wait only while the write-ahead log is read into memory: see
// pebblefs.WALReader.
func (s *Store) Checkpoint(dir string) error {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return ErrClosed
	}
	before, _ := s.Applied()
	// Without the flush, the copy would include up to three memtables of log, which every later open replays.
	err := s.db.Flush()
	if err == nil {
		err = s.db.Checkpoint(dir, pebble.WithFlushedWAL())
	}
	if err != nil {
		return fmt.Errorf("checkpoint the store into %s: %w", dir, err)
	}
	applied, err := s.Check(dir)
	if err == nil && applied < before {
		err = fmt.Errorf("%w: it ends at entry %d, the store had applied %d", ErrDamaged, applied, before)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("the checkpoint in %s is not usable: %w", dir, err), s.opts.FS.RemoveAll(dir))
	}
	return nil
}

// Check checks a store that may replace this one; see the function Check.
func (s *Store) Check(dir string) (applied uint64, err error) {
	return Check(Options{Dir: dir, FS: s.opts.FS, Logger: s.log})
}

// Check opens the store in o.Dir, which must not be open elsewhere, and returns its last applied entry. It changes
// nothing. A store that passes can be opened by Open and can replace another store by Swap. Check does not read the
// content of the tables: see Verify.
func Check(o Options) (applied uint64, err error) {
	db, err := openReadOnly(&o, nil)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	b, err := kv.Get(db, []byte(keyMetaApplied))
	if err != nil || b == nil {
		return 0, err
	}
	m, err := decodeMeta(b)
	if err != nil {
		return 0, err
	}
	_, _, err = readChain(db, m.Applied)
	return m.Applied, err
}

// openReadOnly opens the Pebble store in o.Dir. It passes damage that Pebble finds while reading to fault, if that is
// not nil.
func openReadOnly(o *Options, fault func(error)) (*pebble.DB, error) {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	po := &pebble.Options{
		FS: pebblefs.Unlocked{FS: o.FS}, ReadOnly: true, ErrorIfNotExists: true, FormatMajorVersion: pebble.FormatTableFormatV6,
		Logger: pebbleLogger{log: o.Logger, fatal: func(err error) { panic(err) }, errors: &rate.Sometimes{First: 10, Interval: time.Second}},
		// Without a listener, Pebble ends the process. The read that found the damage returns an error as well.
		EventListener: &pebble.EventListener{DataCorruption: func(i pebble.DataCorruptionInfo) {
			if fault != nil {
				fault(fmt.Errorf("%w: %s: %w", ErrEntry, i.Path, i.Details))
			}
		}},
	}
	setFilters(po)
	db, err := pebble.Open(o.Dir, po)
	if err != nil {
		return nil, fmt.Errorf("open the store in %s: %w", o.Dir, unreadable(err))
	}
	return db, nil
}
