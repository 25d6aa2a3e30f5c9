package storage

import (
	"bytes"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Level 4 has indexes and forms that older records lack. Apply writes them for new records at once. Each Migrate passes
// the next page of all records to the function migrate of their row. Until the last page, readers rely on none of it.

const (
	keyMigration  = keyMetaApplied + "4" // key at which the migration continues; no record = it is complete
	migrationPage = 512                  // records
)

// IsMigrating reports whether the store needs another Migrate.
func (s *Store) IsMigrating() bool {
	s.metaMu.RLock()
	defer s.metaMu.RUnlock()
	return s.level >= since.Migration && !s.isMigrated
}

func (s *Store) hasMigrated() bool {
	s.metaMu.RLock()
	defer s.metaMu.RUnlock()
	return s.isMigrated
}

func (t *tx) migrate() command.Result {
	stored := t.get([]byte(keyMigration))
	if len(stored) > 0 {
		t.migrateFrom(stored[1:])
	}
	return command.Result{Present: stored == nil}
}

// migrateFrom migrates the page that begins at a key. Its command has a batch of its own, so Pebble has all earlier changes.
func (t *tx) migrateFrom(from []byte) {
	left := migrationPage
	var next []byte
	for prefix := 0; prefix < 0xff && next == nil; prefix++ {
		first, end := []byte{byte(prefix)}, []byte{byte(prefix + 1)}
		r := kindOf(first)
		if r == nil || r.migrate == nil || bytes.Compare(from, end) >= 0 {
			continue
		}
		if err := kv.ScanRange(t.s.db, slices.MaxFunc([][]byte{first, from}, bytes.Compare), end, func(k, v []byte) (bool, error) {
			if left <= 0 {
				next = bytes.Clone(k)
				return false, nil
			}
			left -= 1 + len(v)>>12 // large records count more
			room, err := roomOfKey(k)
			if err != nil {
				return false, err
			}
			return true, r.migrate(t, room, k[len(room.NS)+len(room.Room)+3:], v)
		}); err != nil {
			t.fail(err)
		}
	}
	if t.isMigrated = next == nil; t.isMigrated {
		t.del([]byte(keyMigration))
		return
	}
	t.set([]byte(keyMigration), append([]byte{recordVersion}, next...))
	t.changed.Migration = true
}
