package search

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
)

// maxChanges limits the change records that one step deletes.
const maxChanges = 256

// Step updates the index of a room by a limited amount of work: it adds, rebuilds or deletes one block. r is the
// snapshot of the room, and b gets the changes. size is the number of entries per new block, BlockEntries except in
// tests.
//
// more reports that the index needs more steps. Otherwise nothing is to do until the room has the entry next, or
// another ChangeKey.
func Step(r pebble.Reader, b *pebble.Batch, room Room, size uint64) (more bool, next uint64, err error) {
	u := &update{r: r, b: b, room: room, info: room.Info(), size: size}
	record, err := kv.Get(r, keyPrefix(kindProgress, u.info.Key))
	if err != nil {
		return false, 0, err
	}
	var current bool
	if u.progress, current, err = decodeProgress(record); err != nil {
		return false, 0, err
	}
	if record == nil {
		u.progress = progress{MadePos: u.info.MadePos, Next: u.info.First, First: u.info.First}
	} else if !current || u.progress.MadePos != u.info.MadePos {
		return true, 0, Delete(r, b, u.info.Key) // of other terms, or of an older room with this name
	}
	for _, do := range []func() (bool, error){u.removeTrimmed, u.updateChanged, u.addBlock} {
		if did, err := do(); did || err != nil {
			return did, 0, err
		}
	}
	return false, u.next, nil
}

// update is one step on the index of a room.
type update struct {
	r        pebble.Reader
	b        *pebble.Batch
	room     Room
	info     Info
	size     uint64
	progress progress
	next     uint64 // lowest seq at which the room can have another block
}

func (u *update) setProgress() error {
	u.progress.Next = max(u.progress.Next, u.progress.First)
	return u.b.Set(keyPrefix(kindProgress, u.info.Key), u.progress.encode(), nil)
}

// removeTrimmed removes trimmed entries from the index, one block per call.
func (u *update) removeTrimmed() (did bool, err error) {
	if u.progress.First >= u.info.First {
		return false, nil
	}
	first, record, err := u.oldest()
	switch {
	case err != nil:
		return true, err
	case record == nil || first >= u.info.First:
		u.progress.First = u.info.First
		return true, u.setProgress()
	}
	old, err := decodeBlock(record)
	if err != nil {
		return true, err
	}
	if err = u.rebuild(first, old); err != nil {
		return true, err
	}
	if first+old.entries > u.info.First { // the rest of the block is still stored
		u.progress.First = u.info.First
		return true, u.setProgress()
	}
	return true, nil
}

// oldest returns the oldest block, or nil for an empty index.
func (u *update) oldest() (first uint64, record []byte, err error) {
	prefix := keyPrefix(kindBlock, u.info.Key)
	it, err := u.r.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: kv.End(prefix)})
	if err != nil {
		return 0, nil, err
	}
	if it.Last() {
		first, record = ^kv.LastNumber(it.Key()), append([]byte{}, it.Value()...)
	}
	return first, record, errors.Join(it.Error(), it.Close())
}

// blockFor returns the newest block that begins at or before an entry, or nil if all begin later.
func (u *update) blockFor(seq uint64) (first uint64, record []byte, err error) {
	err = kv.Scan(u.r, keyPrefix(kindBlock, u.info.Key), blockKey(u.info.Key, seq), func(key, v []byte) (bool, error) {
		first, record = ^kv.LastNumber(key), append([]byte{}, v...)
		return false, nil
	})
	return first, record, err
}

// updateChanged rebuilds one block whose messages have changed.
func (u *update) updateChanged() (did bool, err error) {
	var done [][]byte // change records of the block
	var first uint64
	var old *block
	prefix := keyPrefix(kindChange, u.info.Key)
	err = kv.Scan(u.r, prefix, nil, func(key, _ []byte) (bool, error) {
		if len(key) != len(prefix)+2*kv.NumberBytes {
			return false, fmt.Errorf("%w: change of a search index", kv.ErrDamaged)
		}
		seq := kv.LastNumber(key[:len(key)-kv.NumberBytes])
		if len(done) == 0 && seq < u.progress.Next {
			at, record, err := u.blockFor(seq)
			if err != nil {
				return false, err
			}
			if record != nil {
				if old, err = decodeBlock(record); err != nil {
					return false, err
				}
				first = at
			}
		}
		if len(done) > 0 && (old == nil || seq >= first+old.entries) || len(done) == maxChanges {
			return false, nil
		}
		done = append(done, bytes.Clone(key))
		return true, nil
	})
	if err != nil || len(done) == 0 {
		return false, err
	}
	if old != nil {
		if err := u.rebuild(first, old); err != nil {
			return true, err
		}
	}
	for _, key := range done {
		if err := u.b.Delete(key, nil); err != nil {
			return true, err
		}
	}
	return true, nil
}

// rebuild creates the record of a block again and updates the keys of its terms.
func (u *update) rebuild(first uint64, old *block) error {
	fresh := newBlock(old.entries)
	stored := false
	if err := u.room.Entries(first, first+old.entries-1, func(e Entry) bool {
		stored = true
		fresh.add(e.Seq-first, &e)
		return true
	}); err != nil {
		return err
	}
	var err error
	for term := range old.terms {
		if fresh.terms[term] == nil {
			err = errors.Join(err, u.b.Delete(termKey(u.info.Key, term, first), nil))
		}
	}
	for term := range fresh.terms {
		if old.terms[term] == nil {
			err = errors.Join(err, u.b.Set(termKey(u.info.Key, term, first), nil, nil))
		}
	}
	// The deletion also makes the store's next purge remove the old terms.
	if err = errors.Join(err, u.b.Delete(blockKey(u.info.Key, first), nil)); !stored {
		return err
	}
	return errors.Join(err, u.b.Set(blockKey(u.info.Key, first), fresh.encode(), nil))
}

// addBlock adds the next block if there are enough entries for one.
func (u *update) addBlock() (did bool, err error) {
	first, n := u.room.From(max(u.progress.Next, u.info.First))
	if n < u.size {
		u.next = u.info.Last + u.size - n
		return false, nil
	}
	fresh := newBlock(0)
	if err := u.room.Entries(first, first+u.size-1, func(e Entry) bool {
		if e.Seq != first+fresh.entries { // the room has no entries between them
			return false
		}
		fresh.entries++
		fresh.add(e.Seq-first, &e)
		return len(fresh.terms) < blockTerms
	}); err != nil {
		return true, err
	}
	if fresh.entries == 0 {
		return true, fmt.Errorf("%w: entry %d is missing", kv.ErrDamaged, first)
	}
	for term := range fresh.terms {
		err = errors.Join(err, u.b.Set(termKey(u.info.Key, term, first), nil, nil))
	}
	u.progress.Next = first + fresh.entries
	return true, errors.Join(err, u.b.Set(blockKey(u.info.Key, first), fresh.encode(), nil), u.setProgress())
}
