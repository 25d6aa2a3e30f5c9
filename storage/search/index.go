// Package search finds messages by their text. Package storage gives it the messages and keeps its index.
//
//	Text         the searchable text of a message, normalized     content.go
//	Parse        a query, which says whether a text matches       query.go
//	Step         adds messages to the index of their room         update.go
//	Candidates   the indexed messages that may match a query      candidates.go
//	Verifier     compares the index with the messages             verify.go
//
// Each node builds its own index in the background, after Apply. The index has no data of its own and Apply never
// depends on it, so it can be deleted at any time.
//
// The entries of a room are indexed in blocks of up to 256 consecutive entries. A block is one record with all its
// terms, and for each term the messages that have it. There is also one key per term and block. So the blocks of a term
// are a range of keys, newest first. The newest entries of a room are not in a block yet.
//
//	gP ns 00 room 00                 progress of the index of the room
//	gB ns 00 room 00 ^first          block: version, number of entries, terms (block.go)
//	gT ns 00 room 00 term 00 ^first  empty
//	gX ns 00 room 00 seq pos         empty: Apply changed the content of that message at position pos
//
// ^first is the complement of the block's first seq.
package search

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Prefix is the first byte of the keys of the index.
const Prefix = 'g'

// The second byte of a key says what the record is.
const (
	kindProgress = 'P'
	kindBlock    = 'B'
	kindTerm     = 'T'
	kindChange   = 'X'

	separator = 0x00 // ends a name in a key
)

var kinds = [...]byte{kindProgress, kindBlock, kindTerm, kindChange}

// Room is a room in a snapshot of the store. Package storage implements it.
type Room interface {
	// Info returns the identity of the room and the range of its stored entries.
	Info() Info
	// From returns the first stored entry from seq on, and the number of stored entries from there on.
	From(seq uint64) (first, n uint64)
	// Entries calls f for the stored entries from..to in order, until f returns false.
	Entries(from, to uint64, f func(Entry) (more bool)) error
}

// Info describes a room.
type Info struct {
	Key     command.RoomKey
	MadePos uint64 // position at which the room was created; a room that is created again has the same Key
	First   uint64 // oldest stored entry
	Last    uint64 // newest entry
}

// Entry is an entry of a room, as the index needs it.
type Entry struct {
	Seq     uint64
	Message bool // false: a search never finds it, because it is deleted or not a message
	Sender  string
	Text    string // see Text
	IsLarge bool   // the message exceeds MaxIndexed, and Text is not set
}

func keyPrefix(kind byte, k command.RoomKey) []byte {
	b := make([]byte, 0, 96)
	b = append(b, Prefix, kind)
	b = append(append(b, k.NS...), separator)
	return append(append(b, k.Room...), separator)
}

func blockKey(k command.RoomKey, first uint64) []byte {
	return kv.AppendNumber(keyPrefix(kindBlock, k), ^first)
}

// termPrefix returns the prefix of the keys for the blocks that have a term.
func termPrefix(k command.RoomKey, term string) []byte {
	return append(append(keyPrefix(kindTerm, k), term...), separator)
}

func termKey(k command.RoomKey, term string, first uint64) []byte {
	return kv.AppendNumber(termPrefix(k, term), ^first)
}

// ChangeKey returns the key that Apply writes, without a value, when it changes the content of a message at position
// pos. Step then updates the index. Apply writes it for messages that are not in a block yet too, because it must not
// depend on the index of this node.
func ChangeKey(k command.RoomKey, seq, pos uint64) []byte {
	return kv.AppendNumber(kv.AppendNumber(keyPrefix(kindChange, k), seq), pos)
}

// Delete deletes the index of a room, as r has it.
func Delete(r pebble.Reader, b *pebble.Batch, k command.RoomKey) (err error) {
	for _, kind := range kinds {
		err = errors.Join(err, deletePrefix(r, b, keyPrefix(kind, k)))
	}
	return err
}

// DeleteAll deletes the indexes of all rooms, as r has them.
func DeleteAll(r pebble.Reader, b *pebble.Batch) (err error) {
	for _, prefix := range Prefixes() {
		err = errors.Join(err, deletePrefix(r, b, prefix))
	}
	return err
}

// Prefixes returns the beginnings of all keys of the index. The namespace follows each.
func Prefixes() (all [][]byte) {
	for _, kind := range kinds {
		all = append(all, []byte{Prefix, kind})
	}
	return all
}

func deletePrefix(r pebble.Reader, b *pebble.Batch, prefix []byte) error {
	keys, areFew, err := kv.FewKeys(r, prefix, kv.End(prefix))
	if !areFew {
		return errors.Join(err, b.DeleteRange(prefix, kv.End(prefix), nil))
	}
	for _, k := range keys {
		err = errors.Join(err, b.Delete(k, nil))
	}
	return err
}

// progress says how far the index of a room has come.
type progress struct {
	MadePos uint64 // see Info
	Next    uint64 // first entry that is not in a block
	First   uint64 // oldest stored entry when trimmed entries were last removed from the index
}

const progressVersion = 1

// encode returns the record: its version, the version of the terms, and the fields as uvarints.
func (p progress) encode() []byte {
	b := []byte{progressVersion, termsVersion}
	for _, v := range [...]uint64{p.MadePos, p.Next, p.First} {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

// decodeProgress decodes a progress record. current is false without a record. It is also false if the index has terms
// of another version and must be rebuilt.
func decodeProgress(b []byte) (p progress, current bool, err error) {
	if b == nil {
		return p, false, nil
	}
	r := wire.Record(b, progressVersion)
	version := r.Fixed(1)
	p = progress{MadePos: r.Uvarint(), Next: r.Uvarint(), First: r.Uvarint()}
	if !r.End() {
		return progress{}, false, fmt.Errorf("%w: progress of a search index", r.Fault(kv.ErrDamaged))
	}
	return p, version[0] == termsVersion, nil
}

// splitKey splits a key of the index.
func splitKey(k []byte) (kind byte, room command.RoomKey, rest []byte, ok bool) {
	if len(k) < 2 {
		return 0, room, nil, false
	}
	ns, rest, ok := bytes.Cut(k[2:], []byte{separator})
	if !ok {
		return 0, room, nil, false
	}
	name, rest, ok := bytes.Cut(rest, []byte{separator})
	return k[1], command.RoomKey{NS: string(ns), Room: string(name)}, rest, ok
}
