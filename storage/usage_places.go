package storage

import (
	"bytes"

	"github.com/madang-chat/madang/storage/kv"
)

// Before cluster level 9 a disabled user took a place of max_users. Each record says whether it is counted, so the
// counters agree with the records while CountUsage frees those places in pages.

const keyUnfreed = keyMetaApplied + "p" // key of the user at which the pages continue; no record = all are done

// NeedsCountUsage reports whether the store needs another CountUsage.
func (s *Store) NeedsCountUsage() (bool, error) {
	next, err := s.read([]byte(keyUnfreed))
	return next != nil || s.IsCountingUsage(), err
}

// freePlacesFrom visits the page of users that begins at a key. Its command has a batch of its own, so Pebble has all
// earlier changes.
func (t *tx) freePlacesFrom(from []byte) {
	var next []byte
	left := migrationPage
	t.fail(kv.Scan(t.s.db, []byte{prefixUser}, from, func(k, v []byte) (bool, error) {
		if left == 0 {
			next = bytes.Clone(k)
			return false, nil
		}
		left--
		var rec userRecord
		if err := decodeRecord(v, &rec); err != nil || !rec.Disabled || rec.HasNoPlace {
			return true, err
		}
		names, err := splitNames(k, 1)
		if err == nil {
			t.setUser(UserKey{NS: names[0], User: names[1]}, &rec, UserChange{})
		}
		return true, err
	}))
	if next == nil {
		t.del([]byte(keyUnfreed))
		return
	}
	t.set([]byte(keyUnfreed), append([]byte{recordVersion}, next...))
	t.changed.Migration = true
}
