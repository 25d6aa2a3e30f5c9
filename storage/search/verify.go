package search

import (
	"bytes"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Verifier checks the records of all indexes against the messages and against each other. Records that Step has not
// updated yet are not faults: those of rooms created again, trimmed entries and changed messages.
type Verifier struct {
	Reader pebble.Reader
	Room   func(command.RoomKey) (Room, error) // nil if the room does not exist

	terms int // terms in the blocks, minus the keys of terms
}

// Check checks a record of the index. Each record must be checked once.
func (v *Verifier) Check(k, b []byte) error {
	kind, room, rest, ok := splitKey(k)
	if !ok {
		return fmt.Errorf("%w: key", kv.ErrDamaged)
	}
	switch kind {
	case kindProgress:
		p, _, err := decodeProgress(b)
		if err == nil && (len(rest) > 0 || p.First > p.Next) {
			err = fmt.Errorf("%w: progress of a search index", kv.ErrDamaged)
		}
		return err
	case kindChange:
		if len(rest) != 2*kv.NumberBytes || len(b) > 0 {
			return fmt.Errorf("%w: change of a search index", kv.ErrDamaged)
		}
		return nil
	case kindBlock:
		if len(rest) != kv.NumberBytes {
			return fmt.Errorf("%w: block of a search index", kv.ErrDamaged)
		}
		return v.block(room, ^kv.LastNumber(rest), b)
	case kindTerm:
		v.terms--
		if len(rest) < kv.NumberBytes+2 || rest[len(rest)-kv.NumberBytes-1] != separator || len(b) > 0 {
			return fmt.Errorf("%w: term of a search index", kv.ErrDamaged)
		}
		return nil
	}
	return fmt.Errorf("%w: unknown kind %q of search index", kv.ErrDamaged, kind)
}

// End checks that there are as many keys of terms as terms in the blocks.
func (v *Verifier) End() error {
	if v.terms != 0 {
		return fmt.Errorf("%w: the blocks of the search index have %d terms more than there are keys of terms", kv.ErrDamaged, v.terms)
	}
	return nil
}

// block checks the terms of a block against its entries, and against the keys of the terms.
func (v *Verifier) block(key command.RoomKey, first uint64, b []byte) error {
	old, err := decodeBlock(b)
	if err != nil {
		return err
	}
	if err := v.termKeys(key, first, old); err != nil {
		return err
	}
	record, err := kv.Get(v.Reader, keyPrefix(kindProgress, key))
	if err != nil {
		return err
	}
	p, current, err := decodeProgress(record)
	if err == nil && (record == nil || first+old.entries > p.Next) {
		err = fmt.Errorf("%w: block of a search index beyond its progress", kv.ErrDamaged)
	}
	if !current || err != nil {
		return err
	}
	room, err := v.Room(key)
	if err != nil || room == nil || room.Info().MadePos != p.MadePos || first < room.Info().First {
		return err
	}
	changed := false
	prefix := keyPrefix(kindChange, key)
	from := kv.AppendNumber(bytes.Clone(prefix), first)
	if err := kv.ScanRange(v.Reader, from, kv.AppendNumber(prefix, first+old.entries), func(_, _ []byte) (bool, error) {
		changed = true
		return false, nil
	}); err != nil || changed {
		return err
	}
	fresh := newBlock(old.entries)
	if err := room.Entries(first, first+old.entries-1, func(e Entry) bool {
		fresh.add(e.Seq-first, &e)
		return true
	}); err != nil {
		return err
	}
	if !bytes.Equal(fresh.encode(), b) {
		return fmt.Errorf("%w: the search index of entries %d to %d has other terms than the entries", kv.ErrDamaged, first, first+old.entries-1)
	}
	return nil
}

// termsLookedUp is the number of terms per block whose keys are looked up. For all other terms, End only compares the
// numbers of terms and keys.
const termsLookedUp = 16

// termKeys checks that some terms of a block have their keys.
func (v *Verifier) termKeys(room command.RoomKey, first uint64, b *block) error {
	v.terms += len(b.terms)
	read := 0
	for term := range b.terms {
		if read++; read > termsLookedUp {
			break
		}
		k := termKey(room, term, first)
		if value, err := kv.Get(v.Reader, k); err != nil {
			return err
		} else if value == nil {
			return fmt.Errorf("%w: %q is missing", kv.ErrDamaged, k)
		}
	}
	return nil
}
