package storage

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
)

// AuditRecord is one moderation action in a room. Records are kept when entries of the room, or the room itself, are
// deleted.
type AuditRecord struct {
	At      int64  `cbor:"1,keyasint"` // log time, ms
	Seq     uint64 `cbor:"2,keyasint"` // of the entry of the action; for AuditResolve the head, or 0 if the room was deleted
	By      string `cbor:"3,keyasint"`
	Act     string `cbor:"4,keyasint"` // an Act, "delete", "import" or AuditResolve
	User    string `cbor:"5,keyasint,omitempty"`
	Reason  string `cbor:"6,keyasint,omitempty"`
	Until   int64  `cbor:"7,keyasint,omitempty"` // log time (ms); Forever = no end
	Seconds int64  `cbor:"8,keyasint,omitempty"`
	Role    Role   `cbor:"9,keyasint,omitempty"`
	Target  uint64 `cbor:"10,keyasint,omitempty"` // seq of the message affected
	Action  string `cbor:"11,keyasint,omitempty"` // of AuditResolve

	DeleteSeconds int64 `cbor:"12,keyasint,omitempty"` // The action has deleted the messages of this many seconds.
	Level         int64 `cbor:"13,keyasint,omitempty"` // user level of ActMinLevel

	Pos uint64 `cbor:"-"` // position over all rooms; identifies the record for the next page
}

func (t *tx) audit(d *draft, e *Entry, r AuditRecord) {
	r.At, r.Seq = e.TS, e.Seq
	t.setUncached(auditKey(d.key, e.Pos), encodeRecord(r))
}

// Audit returns at most limit audit records of the room, newest first. It starts before the record with the given Pos,
// or at the newest if before is 0.
func (s *Store) Audit(k RoomKey, before uint64, limit int) (out []AuditRecord, err error) {
	prefix := key(prefixAudit, k.NS, k.Room)
	upper := kv.End(prefix)
	if before != 0 {
		upper = auditKey(k, before)
	}
	err = s.snapshot(func(r pebble.Reader) (err error) {
		it, err := r.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: upper})
		if err != nil {
			return fmt.Errorf("read the store: %w", err)
		}
		defer func() {
			if closing := it.Close(); err == nil && closing != nil {
				err = fmt.Errorf("read the store: %w", closing)
			}
		}()
		for ok := it.Last(); ok && len(out) < limit; ok = it.Prev() {
			v, err := it.ValueAndErr()
			if err != nil {
				return fmt.Errorf("read the store: %w", err)
			}
			a := AuditRecord{Pos: kv.LastNumber(it.Key())}
			if err := decodeRecord(v, &a); err != nil {
				return fmt.Errorf("audit log of room %q: %w", k.Room, err)
			}
			out = append(out, a)
		}
		return nil
	})
	return out, err
}
