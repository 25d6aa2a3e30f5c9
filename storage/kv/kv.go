// Package kv reads keys and ranges of keys from Pebble, for the store and its search index.
package kv

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// ErrDamaged is returned for a stored record that cannot be decoded.
var ErrDamaged = errors.New("stored entry is damaged")

// NumberBytes is the length of a number in a key. Numbers are big endian, so keys sort by them.
const NumberBytes = 8

// AppendNumber appends a number to a key.
func AppendNumber(k []byte, v uint64) []byte { return binary.BigEndian.AppendUint64(k, v) }

// LastNumber decodes the number at the end of a key.
func LastNumber(k []byte) uint64 { return binary.BigEndian.Uint64(k[len(k)-NumberBytes:]) }

// End returns the first key after all keys that start with prefix.
func End(prefix []byte) []byte {
	e := append([]byte(nil), prefix...)
	for i := len(e) - 1; i >= 0; i-- {
		if e[i] != 0xff {
			e[i]++
			return e[:i+1]
		}
	}
	return nil
}

// Get returns a copy of the value of k, or nil if k is not stored.
func Get(r pebble.Reader, k []byte) (out []byte, err error) {
	err = View(r, k, func(v []byte) error {
		out = append(make([]byte, 0, len(v)+1), v...)
		return nil
	})
	return out, err
}

// View calls f with the value of k, which is valid only during the call. It does not call f if there is no value.
func View(r pebble.Reader, k []byte, f func(v []byte) error) error {
	v, closer, err := r.Get(k)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the store: %w", err)
	}
	return errors.Join(f(v), closer.Close())
}

// Scan calls f for the keys that begin with prefix, in order, until f returns false. It starts at the key start, or at
// the first key if start is nil. k and v are valid only during the call.
func Scan(r pebble.Reader, prefix, start []byte, f func(k, v []byte) (more bool, err error)) error {
	if start == nil {
		start = prefix
	}
	return ScanRange(r, start, End(prefix), f)
}

// ScanRange calls f for each key in [from, to), in order, until f returns false. k and v are valid only during the
// call.
func ScanRange(r pebble.Reader, from, to []byte, f func(k, v []byte) (more bool, err error)) (err error) {
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return fmt.Errorf("read the store: %w", err)
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	for ok := it.First(); ok; ok = it.Next() {
		v, err := it.ValueAndErr()
		if err != nil {
			return fmt.Errorf("read the store: %w", err)
		}
		more, err := f(it.Key(), v)
		if err != nil || !more {
			return err
		}
	}
	if err := it.Error(); err != nil {
		return fmt.Errorf("read the store: %w", err)
	}
	return nil
}

// fewKeys is the size up to which a range is deleted key by key. After each range deletion Pebble rebuilds its list of
// all those in the memtable, so their cost is quadratic until the next flush.
const fewKeys = 64

// FewKeys returns the keys in [from, to). areFew is false if there are enough for a range deletion.
func FewKeys(r pebble.Reader, from, to []byte) (keys [][]byte, areFew bool, err error) {
	if bytes.Compare(from, to) >= 0 {
		return nil, true, nil
	}
	err = ScanRange(r, from, to, func(k, _ []byte) (bool, error) {
		keys = append(keys, bytes.Clone(k))
		return len(keys) <= fewKeys, nil
	})
	return keys, len(keys) <= fewKeys, err
}
