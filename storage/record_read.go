package storage

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
)

// getRecord decodes the record under k, with the changes of this batch, into v. For an unknown key it returns false,
// and v stays unchanged. A record that cannot be decoded fails the batch.
func (t *tx) getRecord(k []byte, v any) bool {
	b := t.get(k)
	return b != nil && t.decode(k, b, v)
}

// findRecord is getRecord for a record that may be absent. It then returns nil, and allocates nothing.
func findRecord[T any](t *tx, k []byte) *T {
	b := t.get(k)
	if b == nil {
		return nil
	}
	v := new(T)
	if !t.decode(k, b, v) {
		return nil
	}
	return v
}

func (t *tx) decode(k, b []byte, v any) bool {
	err := decodeRecordAt(k, b, v)
	if err != nil {
		t.fail(err)
	}
	return err == nil
}

// viewRecord is tx.getRecord for readers.
func viewRecord(r pebble.Reader, k []byte, v any) error {
	return kv.View(r, k, func(b []byte) error { return decodeRecord(b, v) })
}

// readRecordAt is viewRecord for a caller that must know whether the record exists.
func readRecordAt(r pebble.Reader, k []byte, v any) (isFound bool, err error) {
	b, err := kv.Get(r, k)
	if b == nil || err != nil {
		return false, err
	}
	err = decodeRecordAt(k, b, v)
	return err == nil, err
}

// getRecord is readRecordAt for the newest state of the store.
func (s *Store) getRecord(k []byte, v any) (isFound bool, err error) {
	b, err := s.read(k)
	if b == nil || err != nil {
		return false, err
	}
	err = decodeRecordAt(k, b, v)
	return err == nil, err
}

// decodeEach returns a callback for a scan. It decodes each record, and calls f with it until f returns false.
func decodeEach[T any](f func(k []byte, rec *T) (more bool)) func(k, v []byte) (bool, error) {
	return func(k, v []byte) (bool, error) {
		rec := new(T)
		err := decodeRecordAt(k, v, rec)
		return err == nil && f(k, rec), err
	}
}

func decodeRecordAt(k, b []byte, v any) error {
	if err := decodeRecord(b, v); err != nil {
		return fmt.Errorf("record %q: %w", k, err)
	}
	return nil
}

// scanEachNamespace calls f with the first limit keys of each namespace. In these keys the namespace follows prefix.
func scanEachNamespace(r pebble.Reader, prefix []byte, limit int, f func(k []byte) error) error {
	counts := map[string]int{}
	for next := prefix; next != nil; {
		start := next
		next = nil
		err := kv.Scan(r, prefix, start, func(k, _ []byte) (bool, error) {
			ns, _, _ := bytes.Cut(k[len(prefix):], []byte{separator})
			counts[string(ns)]++
			if counts[string(ns)] >= limit {
				next = kv.End(slices.Concat(prefix, ns, []byte{separator}))
			}
			return next == nil, f(k)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// getIfIntact is getRecord for a record that is about to be deleted. A damaged record counts as absent.
func (t *tx) getIfIntact(k []byte, record any) bool { return decodeRecord(t.get(k), record) == nil }
