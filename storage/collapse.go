package storage

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/kv"
)

// Messages of one sender with the same collapse_key replace each other for offline clients: only the newest is
// delivered when they return. Connected clients get all of them. The room stores the newest seq for each key, and the
// key for each seq, to delete it with the entry.
//
// Each sender has their own keys, so that no user can replace the message of another user. If the newest message is
// deleted, its stub keeps the key, and the older messages stay replaced.

const collapseVersion = 1

func collapseKey(r RoomKey, user, name string) []byte {
	return appendName(key(prefixCollapse, r.NS, r.Room, user), escapeName(name))
}

func collapseBySeqKey(r RoomKey, seq uint64) []byte {
	return kv.AppendNumber(key(prefixCollapseBySeq, r.NS, r.Room), seq)
}

func (t *tx) storeCollapseKey(d *draft, e *Entry) {
	t.set(collapseKey(d.key, e.User, e.Collapse), kv.AppendNumber([]byte{collapseVersion}, e.Seq))
	t.set(collapseBySeqKey(d.key, e.Seq), append(wire.AppendSized([]byte{collapseVersion}, e.User), e.Collapse...))
}

// replaceCollapseKey gives an entry of a deleted user a new collapse_key that does not identify the user. The new key
// is the seq of the newest entry with the old key, so all entries with the old key get the same one. Entries must be
// processed in order, with the newest last. The result is "" if the old key is no longer stored.
func (t *tx) replaceCollapseKey(k RoomKey, seq uint64, user, name string) string {
	newest, err := decodeCollapse(t.get(collapseKey(k, user, name)))
	if err != nil {
		t.fail(fmt.Errorf("%w: entry %d of room %q", err, seq, k.Room))
	}
	if newest < seq {
		t.deleteCollapseKey(k, seq, user, name)
		return ""
	}
	next := strconv.FormatUint(newest, 10)
	t.set(collapseKey(k, DeletedUser, next), kv.AppendNumber([]byte{collapseVersion}, newest))
	t.set(collapseBySeqKey(k, seq), append(wire.AppendSized([]byte{collapseVersion}, DeletedUser), next...))
	if newest == seq {
		t.del(collapseKey(k, user, name))
	}
	return next
}

// deleteCollapseKey deletes the collapse_key stored for one entry. The record of the newest message stays if that is a
// newer entry.
func (t *tx) deleteCollapseKey(k RoomKey, seq uint64, user, name string) {
	newest, err := decodeCollapse(t.get(collapseKey(k, user, name)))
	if err != nil {
		t.fail(fmt.Errorf("%w: entry %d of room %q", err, seq, k.Room))
	}
	if newest == seq {
		t.del(collapseKey(k, user, name))
	}
	t.del(collapseBySeqKey(k, seq))
}

func decodeCollapse(b []byte) (seq uint64, err error) {
	if b == nil {
		return 0, nil
	}
	r := readRecord(b, collapseVersion)
	v := r.Fixed(kv.NumberBytes)
	if !r.End() {
		return 0, fmt.Errorf("%w: collapse key", r.Fault(ErrEntry))
	}
	return binary.BigEndian.Uint64(v), nil
}

// deleteCollapseKeys calls deleteCollapseKey for the entries from..to. Their order does not matter.
func (t *tx) deleteCollapseKeys(k RoomKey, from, to uint64) {
	t.eachKey(collapseBySeqKey(k, from), collapseBySeqKey(k, to+1), func(key, b []byte) {
		seq := kv.LastNumber(key)
		r := readRecord(b, collapseVersion)
		user := string(r.Sized())
		if r.Bad {
			t.fail(fmt.Errorf("%w: collapse key of entry %d of room %q", r.Fault(ErrEntry), seq, k.Room))
			return
		}
		t.deleteCollapseKey(k, seq, user, string(r.Rest))
	})
}

// Newest returns the seq of the user's newest message with that collapse_key in the room, 0 for an unused key.
func (s *Store) Newest(k RoomKey, user, name string) (uint64, error) {
	b, err := s.read(collapseKey(k, user, name))
	if err != nil {
		return 0, err
	}
	return decodeCollapse(b)
}

// isReplaced reports whether a newer message with the same collapse_key replaces the entry for offline clients.
func (s *Store) isReplaced(k RoomKey, e *Entry) (bool, error) {
	if e.Collapse == "" {
		return false, nil
	}
	newest, err := s.Newest(k, e.User, e.Collapse)
	return newest > e.Seq, err
}
