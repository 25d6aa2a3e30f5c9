package search

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"math/bits"
	"slices"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/kv"
)

// BlockEntries is the maximum number of entries per block.
const BlockEntries = 256

const (
	blockTerms   = 20_000  // number of different terms at which a block ends early
	blockVersion = 1       // of the record
	maxTermBytes = 1 << 10 // limit of a term in a record; real terms are much shorter
)

// entrySet is a set of entries of a block, as offsets from its first entry.
type entrySet [BlockEntries / 64]uint64

func (s *entrySet) add(i uint64)      { s[i/64] |= 1 << (i % 64) }
func (s *entrySet) has(i uint64) bool { return i < BlockEntries && s[i/64]>>(i%64)&1 == 1 }

func (s *entrySet) and(o *entrySet) {
	for i := range s {
		s[i] &= o[i]
	}
}

func (s *entrySet) or(o *entrySet) {
	for i := range s {
		s[i] |= o[i]
	}
}

func (s *entrySet) empty() bool { return *s == entrySet{} }

func (s *entrySet) count() (n int) {
	for _, w := range s {
		n += bits.OnesCount64(w)
	}
	return n
}

// block is the index of consecutive entries.
type block struct {
	entries uint64
	terms   map[string]*entrySet
}

func newBlock(entries uint64) *block { return &block{entries: entries, terms: map[string]*entrySet{}} }

// add adds the terms of an entry to the block. i is the offset of the entry from the first one.
func (b *block) add(i uint64, e *Entry) {
	if !e.Message {
		return
	}
	put := func(term string) {
		set := b.terms[term]
		if set == nil {
			set = new(entrySet)
			b.terms[term] = set
		}
		set.add(i)
	}
	put(senderTerm + e.Sender)
	if e.IsLarge || hasManyTerms(e.Text) {
		put(anyTerm)
	} else {
		eachTerm(e.Text, put)
	}
}

// encode returns the record: version, number of entries (uvarint), then each term in byte order. A term has the number
// of bytes shared with the previous term (uvarint), the rest of its bytes with their length, and its messages. These
// are their number (uvarint), then the distance of each from the previous one.
func (b *block) encode() []byte {
	out := binary.AppendUvarint([]byte{blockVersion}, b.entries)
	before := ""
	for _, term := range slices.Sorted(maps.Keys(b.terms)) {
		shared := 0
		for shared < min(len(before), len(term)) && before[shared] == term[shared] {
			shared++
		}
		out = wire.AppendSized(binary.AppendUvarint(out, uint64(shared)), term[shared:])
		set := b.terms[term]
		out = binary.AppendUvarint(out, uint64(set.count()))
		last := uint64(0)
		for i := range uint64(BlockEntries) {
			if set.has(i) {
				out = binary.AppendUvarint(out, i-last)
				last = i
			}
		}
		before = term
	}
	return out
}

// readTerms calls f for the terms of a record in byte order, until f returns false. f must not keep term or set.
func readTerms(record []byte, f func(term []byte, set *entrySet) (more bool)) (entries uint64, err error) {
	r := wire.Record(record, blockVersion)
	entries = r.Uvarint()
	bad := fmt.Errorf("%w: block of a search index", r.Fault(kv.ErrDamaged))
	if r.Bad || entries == 0 || entries > BlockEntries {
		return 0, bad
	}
	var term, before []byte
	for len(r.Rest) > 0 {
		shared, rest, n := r.Uvarint(), r.Sized(), r.Uvarint()
		if r.Bad || shared > uint64(len(term)) || len(rest) > maxTermBytes || n == 0 || n > entries {
			return 0, bad
		}
		before = append(before[:0], term...)
		term = append(term[:shared], rest...)
		if bytes.Compare(before, term) >= 0 {
			return 0, bad
		}
		var set entrySet
		last := uint64(0)
		for i := range n {
			d := r.Uvarint()
			if r.Bad || d >= entries-last || i > 0 && d == 0 {
				return 0, bad
			}
			last += d
			set.add(last)
		}
		if !f(term, &set) {
			return entries, nil
		}
	}
	if r.Bad {
		return 0, bad
	}
	return entries, nil
}

// decodeBlock decodes the record of a block.
func decodeBlock(record []byte) (*block, error) {
	b := newBlock(0)
	var err error
	b.entries, err = readTerms(record, func(term []byte, set *entrySet) bool {
		copied := *set
		b.terms[string(term)] = &copied
		return true
	})
	return b, err
}
