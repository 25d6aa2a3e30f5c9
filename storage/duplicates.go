package storage

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// OldestCID returns the oldest entry of the room whose cid is still stored, and its log time in ms. ok is false if
// the room has no cids. It ignores the entries before from.
func (s *Store) OldestCID(k RoomKey, from uint64) (seq uint64, ts int64, ok bool, err error) {
	prefix := key(prefixCIDBySeq, k.NS, k.Room)
	err = s.scan(prefix, cidBySeqKey(k, from), func(key, v []byte) (bool, error) {
		if len(key) != len(prefix)+kv.NumberBytes {
			return false, fmt.Errorf("%w: cid index of room %q", ErrEntry, k.Room)
		}
		x, err := decodeCIDBySeq(binary.BigEndian.Uint64(key[len(prefix):]), v)
		if err != nil {
			return false, fmt.Errorf("room %q: %w", k.Room, err)
		}
		seq, ts, ok = x.seq, x.ts, true
		return false, nil
	})
	return seq, ts, ok, err
}

// forgetCIDs deletes cids that are older than the deduplication window. It checks the limits for each entry.
func (t *tx) forgetCIDs(c *command.ForgetCIDs) command.Result {
	d := t.room(c.Room)
	if d.settings == nil || c.Upto >= d.head.StartOfNewest(c.Keep) {
		return command.Result{Outcome: command.Conflict, Detail: "these cids are among the newest, which are always kept"}
	}
	var upto uint64
	due := func(x *cidBySeq) bool {
		if x.seq > c.Upto || x.ts >= t.now-c.Window {
			return false
		}
		t.del(cidKey(c.Room, x.user, x.cid))
		t.del(cidBySeqKey(c.Room, x.seq))
		upto = x.seq
		return true
	}
	prefix := key(prefixCIDBySeq, c.Room.NS, c.Room.Room)
	all := true // all cids in the store were deleted
	if !t.removed(prefix) {
		err := kv.Scan(t.s.db, prefix, cidBySeqKey(c.Room, c.From), func(k, v []byte) (bool, error) {
			if _, gone := t.written[string(k)]; gone {
				return true, nil // deleted by this batch; the cid may be in use again
			}
			x, err := decodeCIDBySeq(kv.LastNumber(k), v)
			if err != nil {
				return false, fmt.Errorf("room %q: %w", c.Room.Room, err)
			}
			all = due(&x)
			return all, nil
		})
		if err != nil {
			t.fail(err)
		}
	}
	d.cids = slices.DeleteFunc(d.cids, func(x cidBySeq) bool {
		if x.seq < c.From {
			return false
		}
		all = all && due(&x)
		return all
	})
	return command.Result{Seq: upto}
}

// HasCID reports whether the room has a message of that user with that cid. Another message with the same cid is a
// repeat.
func (s *Store) HasCID(k RoomKey, user, cid string) (bool, error) {
	b, err := s.read(cidKey(k, user, cid)) // first, since a migration may replace it meanwhile
	if b == nil && err == nil {
		b, err = s.read(cidKey(k, user, shortCID(cid)))
	}
	return b != nil, err
}

// findDuplicate finds a message that was appended before and returns its first result. It compares the cid, or uses DUP
// if that is certain.
func (t *tx) findDuplicate(c *command.Append) (command.Result, bool) {
	if c.CID != "" {
		if b, want := t.cidRecord(c); b != nil {
			seq, ts, hash, err := decodeCID(b)
			if err != nil {
				t.fail(fmt.Errorf("room %q: %w", c.Room.Room, err))
				return command.Result{}, true
			}
			if hash != want {
				return command.Result{Outcome: command.CIDConflict, Detail: fmt.Sprintf("cid %q was used for another message (seq %d)", c.CID, seq), Seq: seq}, true
			}
			return command.Result{Seq: seq, TS: ts, Duplicate: true}, true
		}
		return command.Result{}, false
	}
	if !c.Dup || c.Epoch == 0 {
		return command.Result{}, false
	}
	rec := t.session(sessionOf(c))
	if rec == nil {
		return command.Result{}, false
	}
	for _, u := range rec.Previous {
		if u.PacketID == c.PacketID && u.Hash == c.Hash && u.Room == c.Room.Room {
			if !slices.Contains(rec.Repeated, u.PacketID) {
				rec.Repeated = append(rec.Repeated, u.PacketID)
				t.setSession(sessionOf(c), rec)
			}
			return command.Result{Seq: u.Seq, TS: u.TS, Duplicate: true}, true
		}
	}
	return command.Result{}, false
}

// From level 4 on, a cid is stored as 64 bits of its hash, with 48 bits of a hash of cid and content. Equal hashes of two
// cids of one user in one room only refuse the second message; it counts as a repeat only if all 112 bits are equal. The
// entry cannot confirm a match, since it may be trimmed or a stub.
const (
	cidVersion      = 1
	cidVersionShort = 2
	cidBySeqVersion = 1

	shortHashBytes = 6
)

// shortCID returns the stored form of a cid. No UTF-8 begins with its first byte.
func shortCID(cid string) string {
	short := [1 + kv.NumberBytes]byte{0xff}
	binary.BigEndian.PutUint64(short[1:], xxhash.Sum64String(cid))
	return string(short[:])
}

func shortHash(cid string, content [16]byte) (short [16]byte) {
	binary.LittleEndian.PutUint64(short[:], xxhash.Sum64(append(append(make([]byte, 0, keyCapacity), content[:]...), cid...)))
	clear(short[shortHashBytes:])
	return short
}

// cidRecord returns the record of a message's cid or nil, and the hash that the record has for a repeat.
func (t *tx) cidRecord(c *command.Append) (stored []byte, hash [16]byte) {
	if !t.isMigrated {
		if b := t.get(cidKey(c.Room, c.From.User, c.CID)); b != nil || !t.has(since.ShortCIDs) {
			return b, c.Hash
		}
	}
	return t.get(cidKey(c.Room, c.From.User, shortCID(c.CID))), shortHash(c.CID, c.Hash)
}

func (t *tx) storeCID(d *draft, c *command.Append, e *Entry) {
	d.cids = append(d.cids, t.writeCID(d.key, cidBySeq{seq: e.Seq, ts: e.TS, user: c.From.User, cid: c.CID}, c.Hash))
}

// writeCID stores a cid: version, hash, uvarint seq, uvarint ts. It also stores the sender and the cid by seq, and returns
// that record.
func (t *tx) writeCID(k RoomKey, x cidBySeq, hash [16]byte) cidBySeq {
	b := append(append(make([]byte, 0, 32), cidVersion), hash[:]...)
	if t.has(since.ShortCIDs) {
		hash = shortHash(x.cid, hash)
		b, x.cid = append(append(b[:0], cidVersionShort), hash[:shortHashBytes]...), shortCID(x.cid)
	}
	t.set(cidKey(k, x.user, x.cid), binary.AppendUvarint(binary.AppendUvarint(b, x.seq), uint64(x.ts)))
	t.buf = x.appendTo(t.buf[:0])
	t.setUncached(cidBySeqKey(k, x.seq), t.buf)
	return x
}

// migrateCID shortens a cid of an earlier level.
func (t *tx) migrateCID(k RoomKey, rest, v []byte) error {
	seq, ts, hash, err := decodeCID(v)
	if err == nil && v[0] == cidVersion {
		user, cid, _ := strings.Cut(string(rest), "\x00")
		t.indexName(k, user, 0)
		t.del(cidKey(k, user, cid))
		t.writeCID(k, cidBySeq{seq: seq, ts: ts, user: user, cid: cid}, hash)
	}
	return err
}

func decodeCID(b []byte) (seq uint64, ts int64, hash [16]byte, err error) {
	version, size := byte(cidVersion), uint64(len(hash))
	if len(b) > 0 && b[0] == cidVersionShort {
		version, size = cidVersionShort, shortHashBytes
	}
	r := readRecord(b, version)
	copy(hash[:], r.Fixed(size))
	seq, ts = r.Uvarint(), int64(r.Uvarint())
	if !r.End() {
		return 0, 0, hash, fmt.Errorf("%w: cid", r.Fault(ErrEntry))
	}
	return seq, ts, hash, nil
}

// cidBySeq is the record of an entry's cid by seq, which finds old cids to delete: version, uvarint ts, user with
// length, cid.
type cidBySeq struct {
	seq  uint64
	ts   int64
	user string
	cid  string
}

func cidBySeqKey(k RoomKey, seq uint64) []byte {
	return kv.AppendNumber(key(prefixCIDBySeq, k.NS, k.Room), seq)
}

func (x *cidBySeq) appendTo(b []byte) []byte {
	b = binary.AppendUvarint(append(b, cidBySeqVersion), uint64(x.ts))
	return append(wire.AppendSized(b, x.user), x.cid...)
}

func decodeCIDBySeq(seq uint64, b []byte) (cidBySeq, error) {
	r := readRecord(b, cidBySeqVersion)
	x := cidBySeq{seq: seq, ts: int64(r.Uvarint()), user: string(r.Sized()), cid: string(r.Rest)}
	if r.Bad {
		return cidBySeq{}, fmt.Errorf("%w: cid of seq %d", r.Fault(ErrEntry), seq)
	}
	return x, nil
}

func cidKey(r RoomKey, user, cid string) []byte {
	return appendName(key(prefixCID, r.NS, r.Room, user), cid)
}
