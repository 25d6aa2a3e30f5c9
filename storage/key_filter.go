package storage

import (
	"bytes"
	"hash/maphash"
	"sync/atomic"

	"github.com/madang-chat/madang/storage/kv"
)

// keyFilter says which keys of one kind cannot have a record. It is a Bloom filter with one hash, safe for concurrent use.
// With 100,000 records, one question in 40 still reads the store.
type keyFilter struct {
	seed maphash.Seed
	bits [1 << 16]atomic.Uint64
}

func newKeyFilter() *keyFilter { return &keyFilter{seed: maphash.MakeSeed()} }

func (f *keyFilter) place(key []byte) (word *atomic.Uint64, bit uint64) {
	h := maphash.Bytes(f.seed, key)
	return &f.bits[h/64%uint64(len(f.bits))], 1 << (h % 64)
}

// add adds the key of a record, before that is written.
func (f *keyFilter) add(key []byte) {
	word, bit := f.place(key)
	word.Or(bit)
}

func (f *keyFilter) mayHave(key []byte) bool {
	word, bit := f.place(key)
	return word.Load()&bit != 0
}

// loadBlocks fills a new filter from the store. Each message, typing and receipt of a direct room asks for the record of
// blocks, and nearly no pair of users has one.
func (s *Store) loadBlocks() error {
	s.blocked = newKeyFilter()
	return kv.Scan(s.db, []byte{prefixBlockPair}, nil, func(k, _ []byte) (bool, error) {
		s.blocked.add(k)
		return true, nil
	})
}

// storedBlocks returns the record of the blocks between two users, or nil.
func (s *Store) storedBlocks(key []byte) ([]byte, error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db != nil && !s.blocked.mayHave(key) {
		return nil, nil
	}
	return s.get(bytes.Clone(key)) // with the copy, the key of the caller stays on the stack
}
