package storage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"
	pebblerecord "github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/pebblefs"
)

// Checkpoint writes a consistent copy of the store into dir, which must not exist. Tables are hard links if the file
// system supports them. On return the copy is complete, durable and was opened once as a test. It has at least the
// entries up to Applied before the call. Writers wait only while the write-ahead log is read into memory: see
// pebblefs.WALReader. Checkpoint does not read the tables: see CheckFile. Damage that it finds ends the node.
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
	if errors.Is(err, os.ErrNotExist) || pebblerecord.IsInvalidRecord(err) { // a table is missing, or the MANIFEST is damaged
		err = fmt.Errorf("%w (%w)", ErrDamaged, err)
	}
	if err != nil {
		return s.endIfDamaged(fmt.Errorf("checkpoint the store in %s: %w", s.opts.Dir, err))
	}
	applied, err := Check(Options{Dir: dir, FS: s.opts.FS, Logger: s.log})
	if err == nil && applied < before {
		err = fmt.Errorf("%w: it ends at entry %d, the store had applied %d", ErrDamaged, applied, before)
	}
	if err != nil {
		err = s.endIfDamaged(fmt.Errorf("a checkpoint of the store in %s is not usable: %w", s.opts.Dir, err))
		return errors.Join(err, s.opts.FS.RemoveAll(dir))
	}
	return nil
}

// CheckFile checks all blocks of a file in a checkpoint, before it leaves the node. A table of a checkpoint is the
// store's own file, so damage ends the node. Checkpoint has already read the other files.
func (s *Store) CheckFile(name string) error {
	if !strings.HasSuffix(name, tableSuffix) {
		return nil
	}
	if err := checkTable(s.opts.FS, name); err != nil {
		return s.endIfDamaged(fmt.Errorf("%s: %w", s.opts.FS.PathJoin(s.opts.Dir, s.opts.FS.PathBase(name)), err))
	}
	return nil
}

// Check checks a store that may replace this one; see CheckBlocks.
func (s *Store) Check(dir string) (applied uint64, err error) {
	return CheckBlocks(Options{Dir: dir, FS: s.opts.FS, Logger: s.log})
}

// Check opens the store in o.Dir, which must not be open elsewhere, and returns its last applied entry. It changes
// nothing. A store that passes can be opened by Open and can replace another store by Swap. Check does not read the
// content of the tables: see CheckBlocks and Verify.
func Check(o Options) (applied uint64, err error) {
	db, err := openReadOnly(&o, nil)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return readApplied(db)
}

// CheckBlocks is like Check, and also checks the checksum of every block. It reads the whole store.
func CheckBlocks(o Options) (applied uint64, err error) {
	db, err := openReadOnly(&o, nil)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := checkTables(db, &o); err != nil {
		return 0, err
	}
	return readApplied(db)
}

const tableSuffix = ".sst"

// checkTables checks the tables that the store uses. The directory may also have unfinished ones, after a crash.
func checkTables(db *pebble.DB, o *Options) error {
	levels, err := db.SSTables()
	errs := []error{err}
	for _, table := range slices.Concat(levels...) {
		name := o.FS.PathJoin(o.Dir, table.BackingSSTNum.String()+tableSuffix)
		if err := checkTable(o.FS, name); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

// checkTable checks the checksums of a table. A scan of the keys would skip filters, and blocks with only deleted keys.
func checkTable(fs vfs.FS, name string) error {
	f, err := fs.Open(name, vfs.SequentialReadsOption)
	if err != nil {
		return unreadable(err)
	}
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	po := new(pebble.Options)
	po.EnsureDefaults()
	table, err := sstable.NewReader(context.Background(), readable, po.MakeReaderOptions())
	if err != nil {
		return errors.Join(unreadable(err), readable.Close())
	}
	if err = table.ValidateBlockChecksums(); err != nil {
		err = unreadable(err)
	}
	return errors.Join(err, table.Close())
}

// readApplied returns the last applied entry, and checks that no batch before it is missing.
func readApplied(db *pebble.DB) (uint64, error) {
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
	setTables(po)
	db, err := pebble.Open(o.Dir, po)
	if err != nil {
		return nil, fmt.Errorf("open the store in %s: %w", o.Dir, unreadable(err))
	}
	return db, nil
}
