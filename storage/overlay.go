package storage

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"

	"github.com/madang-chat/madang/storage/kv"
)

// keyRange is [from, to).
type keyRange struct{ from, to []byte }

func (r keyRange) holds(k []byte) bool {
	return bytes.Compare(k, r.from) >= 0 && bytes.Compare(k, r.to) < 0
}

// get returns the value of k with the changes of this batch, or nil for a missing key.
func (t *tx) get(k []byte) []byte {
	if v, ok := t.written[string(k)]; ok {
		return v
	}
	if t.removed(k) {
		return nil
	}
	v, err := t.s.get(k)
	if err != nil {
		t.fail(err)
	}
	return v
}

// eachKey calls f for each key in [from, to) with the changes of this batch, in no particular order. It finds only keys
// that get can read. f must not keep k or v. It may delete k, and set or delete keys outside the range.
func (t *tx) eachKey(from, to []byte, f func(k, v []byte)) {
	r := keyRange{from, to}
	var changed []string
	for k, v := range t.written {
		if v != nil && r.holds([]byte(k)) {
			changed = append(changed, k)
		}
	}
	if !t.removed(from) {
		if err := kv.ScanRange(t.s.db, from, to, func(k, v []byte) (bool, error) {
			if _, over := t.written[string(k)]; !over {
				f(k, v)
			}
			return true, nil
		}); err != nil {
			t.fail(err)
		}
	}
	for _, k := range changed {
		f([]byte(k), t.written[k])
	}
}

// firstNames returns the first n keys with a prefix in byte order, without the prefix. It sees the same keys as eachKey.
func (t *tx) firstNames(prefix []byte, n int) []string { return t.namesFrom(prefix, "", n) }

// namesFrom is firstNames for the names that are not below from.
func (t *tx) namesFrom(prefix []byte, from string, n int) (names []string) {
	if !t.removed(prefix) {
		if err := kv.ScanRange(t.s.db, append(slices.Clip(prefix), from...), kv.End(prefix), func(k, _ []byte) (bool, error) {
			if _, over := t.written[string(k)]; !over {
				names = append(names, string(k[len(prefix):]))
			}
			return len(names) < n, nil
		}); err != nil {
			t.fail(err)
		}
	}
	for k, v := range t.written {
		if name, ok := strings.CutPrefix(k, string(prefix)); ok && v != nil && name >= from {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names[:min(len(names), n)]
}

// removed reports whether k is in a range that this batch removed.
func (t *tx) removed(k []byte) bool {
	for _, r := range t.removedRanges {
		if r.holds(k) {
			return true
		}
	}
	return false
}

// set writes k. It keeps v, which must not be changed.
func (t *tx) set(k, v []byte) {
	t.written[string(k)] = v
	t.setUncached(k, v)
}

// setUncached is like set, for keys that no command of the same batch reads with get. It copies k and v.
func (t *tx) setUncached(k, v []byte) {
	if err := t.batch.Set(k, v, nil); err != nil {
		t.fail(err)
	}
}

// supersede is like setUncached, and makes the next purge remove the old value from a row with onlyGrows.
func (t *tx) supersede(k, v []byte) {
	if err := t.batch.Delete(k, nil); err != nil {
		t.fail(err)
	}
	t.setUncached(k, v)
}

func (t *tx) del(k []byte) {
	t.written[string(k)] = nil
	t.delUncached(k)
}

// delUncached is like del, for keys that no command of the same batch reads with get. It copies k.
func (t *tx) delUncached(k []byte) {
	t.noteRemoval(k, nil)
	if err := t.batch.Delete(k, nil); err != nil {
		t.fail(err)
	}
}

// delRange deletes the keys in [from, to), including those written by this batch.
func (t *tx) delRange(from, to []byte) {
	r := keyRange{from, to}
	stored, areFew, err := kv.FewKeys(t.s.db, from, to)
	if err == nil && !areFew {
		stored = nil // the range deletion covers them
		t.noteRemoval(from, to)
		t.removedRanges = append(t.removedRanges, r)
		err = t.batch.DeleteRange(from, to, nil)
	}
	if err != nil {
		t.fail(err)
	}
	for _, k := range append(stored, t.takeSetKeys(r)...) {
		t.del(k)
	}
}

// setKeys has the keys that a batch has set. Only delRange needs them, so it reads them from the batch.
type setKeys struct {
	byPrefix map[byte][][]byte
	offset   int // in the batch, up to which they were read
}

// takeSetKeys returns the keys in a range of one prefix that this batch has set, and forgets them.
func (t *tx) takeSetKeys(r keyRange) (keys [][]byte) {
	if t.sets.byPrefix == nil {
		t.sets = setKeys{byPrefix: map[byte][][]byte{}, offset: batchrepr.HeaderLen}
	}
	all, batch := t.sets.byPrefix, t.batch.Repr()
	for records := batchrepr.Reader(batch[t.sets.offset:]); len(records) > 0; {
		kind, k, _, _, err := records.Next()
		if err != nil {
			t.fail(err)
			break
		}
		if kind == pebble.InternalKeyKindSet {
			all[k[0]] = append(all[k[0]], k)
		}
	}
	t.sets.offset = len(batch)
	all[r.from[0]] = slices.DeleteFunc(all[r.from[0]], func(k []byte) bool {
		if !r.holds(k) {
			return false
		}
		keys = append(keys, k)
		return true
	})
	return keys
}
