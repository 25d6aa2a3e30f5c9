package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/pebblefs"
	"github.com/madang-chat/madang/storage/search"
)

// Verified has the numbers of records in a store.
type Verified struct {
	Applied  uint64
	LogTime  int64
	Pos      uint64
	Rooms    int // without deleted ones
	Entries  uint64
	Bytes    uint64 // of their JSON
	Members  int
	CIDs     int
	Sessions int
	Keys     int
	Users    int // with a profile

	Usage map[string]Usage // by namespace, as counted from the records
}

// Verify reads and checks every record of the store in o.Dir, which must not be open. It checks that numbers have no
// gaps except for holes, that positions ascend and that counters are correct. It also checks that every cid, member and
// lag has its counterpart. Pebble checks the checksum of every block.
//
// Verify changes nothing. It passes each fault to fault. An error means that the store could not be read to its end.
func Verify(o Options, fault func(what error)) (v Verified, err error) {
	db, err := openReadOnly(&o, fault)
	if err != nil {
		return v, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := checkTables(db, &o); err != nil {
		fault(err)
	}
	if err := db.CheckLevels(nil); err != nil {
		fault(fmt.Errorf("%w: order of the keys: %w", ErrEntry, err))
	}
	c := &verifier{db: db, v: &v, fault: fault}
	c.index = search.Verifier{Reader: db, Room: func(k RoomKey) (search.Room, error) { return openSearched(db, k) }}
	if err := c.meta(); err != nil {
		return v, err
	}
	err = kv.Scan(db, nil, nil, func(k, b []byte) (bool, error) {
		v.Keys++
		if err := c.record(k, b); err != nil {
			fault(fmt.Errorf("record %q: %w", k, err))
		}
		return true, nil
	})
	c.endRoom()
	if err == nil {
		err = c.endUsage()
	}
	if err := c.index.End(); err != nil {
		fault(err)
	}
	return v, err
}

// VerifyAfter is like Verify, after replay has applied entries to the store, as at the start of a node. The files in
// o.Dir do not change; all writes stay in memory.
func VerifyAfter(o Options, replay func(*Store) error, fault func(what error)) (v Verified, err error) {
	after, err := inMemory(o)
	if err != nil {
		return v, err
	}
	if err := replayOn(after, replay); err != nil {
		fault(err)
		return Verify(o, fault)
	}
	return Verify(after, fault)
}

// Rehearse returns the error of replay, which applies entries to the store in o.Dir. All writes stay in memory.
func Rehearse(o Options, replay func(*Store) error) error {
	o, err := inMemory(o)
	if err != nil {
		return err
	}
	return replayOn(o, replay)
}

// inMemory returns options that read the files of a store, and write only to memory.
func inMemory(o Options) (Options, error) {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	scratch, err := pebblefs.Scratch(o.FS, o.Dir)
	o.FS = scratch
	return o, err
}

// replayOn opens a store and applies entries to it. If Pebble calls Fatal, only the calling goroutine ends, and the
// error is returned.
func replayOn(o Options, replay func(*Store) error) error {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	result := make(chan error, 1)
	o.Fatal = func(err error) {
		select {
		case result <- err:
		default:
		}
		runtime.Goexit()
	}
	go func() {
		s, err := Open(o)
		if err == nil {
			err = errors.Join(replay(s), s.Close())
		}
		select {
		case result <- err:
		default:
		}
	}()
	return <-result
}

// verifier checks the records in the order of their keys.
type verifier struct {
	db    *pebble.DB
	v     *Verified
	fault func(error)
	m     meta
	feed  feed

	room RoomKey // room whose entries are being read
	head Head
	last *Entry // last entry of this room; nil before the first
	n    uint64 // number of its entries so far

	index search.Verifier

	charges map[string]int64 // bytes of the files so far, by the key of their uploader's quota
}

func (c *verifier) meta() error {
	b, err := kv.Get(c.db, []byte(keyMetaApplied))
	if err != nil {
		return err
	}
	if b == nil {
		c.fault(fmt.Errorf("%w: no meta record", ErrEntry))
		return nil
	}
	if c.m, err = decodeMeta(b); err != nil {
		c.fault(err)
	}
	c.v.Applied, c.v.LogTime, c.v.Pos = c.m.Applied, c.m.Time, c.m.Pos
	if _, _, err := readChain(c.db, c.m.Applied); err != nil {
		c.fault(err)
	}
	return nil
}

// record checks one record.
func (c *verifier) record(k, b []byte) error {
	r := kindOf(k)
	switch {
	case r == nil:
		return fmt.Errorf("%w: unknown kind of record", ErrEntry)
	case r.isNumbered && len(k) < 1+kv.NumberBytes:
		return fmt.Errorf("%w: key", ErrEntry)
	}
	return r.check(c, k, b)
}

func checkedElsewhere(*verifier, []byte, []byte) error { return nil }

// isRecord checks that a value can be decoded as a T.
func isRecord[T any](_ *verifier, _, b []byte) error { return decodeRecord(b, new(T)) }

// decodesWith returns a check that decode accepts a value.
func decodesWith[T any](decode func([]byte) (T, error)) func(*verifier, []byte, []byte) error {
	return func(_ *verifier, _, b []byte) error {
		_, err := decode(b)
		return err
	}
}

// hasVersion returns a check of the version only.
func hasVersion(version byte) func(*verifier, []byte, []byte) error {
	return func(_ *verifier, _, b []byte) error {
		if r := readRecord(b, version); r.Bad {
			return r.Fault(ErrEntry)
		}
		return nil
	}
}

func (c *verifier) outbox(k, b []byte) error {
	id := kv.LastNumber(k)
	if id > c.m.Outbox || id <= c.m.FollowedUp {
		return fmt.Errorf("%w: item %d of an outbox from %d to %d", ErrEntry, id, c.m.FollowedUp+1, c.m.Outbox)
	}
	return decodeRecord(b, new(outboxItem))
}

// splitNames returns the first n names of a key, and the rest.
func splitNames(k []byte, n int) ([]string, error) {
	if out := splitKey(k, n); out != nil {
		return out, nil
	}
	return nil, fmt.Errorf("%w: key", ErrEntry)
}

func (c *verifier) mustExist(k []byte) error {
	b, err := kv.Get(c.db, k)
	if err == nil && b == nil {
		err = fmt.Errorf("%w: %q is missing", ErrEntry, k)
	}
	return err
}

func countIf(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}
