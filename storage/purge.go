package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Pebble keeps a deleted or overwritten value until a compaction meets it together with the newer record. Only new
// writes cause compactions, so on a quiet node the value would stay for ever.

// keyPurged is present if the tables have no value that was deleted or overwritten before level 4. The tables' property
// does not reveal all of those older writes.
const keyPurged = string(prefixPurged)

// Purge removes from the files the personal data that was deleted or overwritten before the call. It compacts the tables that
// supersede others into the last level, one at a time, so it needs little extra space. It pauses for half of the time. A
// value that a running read still sees stays until the next Purge.
//
// Up to the first Purge at level 4, all tables count. Those purges may rewrite the whole store.
func (s *Store) Purge(ctx context.Context) error {
	s.removed.reset()
	var began *pebble.DB // Swap replaces it
	var purged []byte
	level := 0
	if err := s.withDB(func(db *pebble.DB) (err error) {
		began, level = db, s.Level()
		purged, err = kv.Get(db, []byte(keyPurged))
		return errors.Join(err, db.Flush())
	}); err != nil {
		return err
	}
	if err := s.purgeUpperLevels(ctx, purged == nil); err != nil {
		return err
	}
	if err := s.purgeLastLevel(ctx); err != nil || purged != nil || level < since.Migration {
		return err
	}
	return s.updateIndex(func(_ pebble.Reader, b *pebble.Batch) error {
		if s.db != began {
			return nil
		}
		return b.Set([]byte(keyPurged), []byte{recordVersion}, nil)
	})
}

// PurgeAll removes all deleted and overwritten values from the files, personal or not. It compacts at full speed, so no
// cluster may use the store.
func (s *Store) PurgeAll(ctx context.Context) error {
	if err := s.withDB(func(db *pebble.DB) error {
		return errors.Join(db.Flush(), s.compact(ctx, db, []byte{0}, []byte{0xff}, true))
	}); err != nil {
		return fmt.Errorf("compact the store: %w", err)
	}
	if err := s.purgeUpperLevels(ctx, true); err != nil {
		return err
	}
	return s.purgeLastLevel(ctx)
}

// purgeUpperLevels moves the current tables into the last level: all, or those that supersede others.
func (s *Store) purgeUpperLevels(ctx context.Context, all bool) error {
	levels, err := s.tables()
	newest := pebble.SeqNum(0)
	for _, table := range slices.Concat(levels...) {
		newest = max(newest, table.LargestSeqNum)
	}
	stays := map[pebble.TableNum]bool{}
	for ; err == nil; levels, err = s.tables() {
		upper := slices.Concat(levels[:len(levels)-1]...)
		i := slices.IndexFunc(upper, func(t pebble.SSTableInfo) bool {
			isDue := t.SmallestSeqNum <= newest && !stays[t.FileNum]
			if isDue && !all {
				isDue, err = s.supersedes(&t)
				stays[t.FileNum] = !isDue
			}
			return isDue
		})
		if i < 0 || err != nil {
			break
		}
		if err := s.compactAt(ctx, upper[i].Smallest.UserKey); err != nil {
			return err
		}
	}
	return err
}

// purgeLastLevel rewrites the tables of the last level that have tombstones or old values. A table has them if Pebble
// moved it there unchanged, or if a read was running during its compaction.
func (s *Store) purgeLastLevel(ctx context.Context) error {
	levels, err := s.tables(pebble.WithProperties())
	if err != nil {
		return err
	}
	for _, table := range levels[len(levels)-1] {
		if table.Properties.NumDeletions == 0 && table.Properties.SnapshotPinnedKeys == 0 {
			continue
		}
		if err := s.rewriteKey(table.Smallest.UserKey); err != nil {
			return err
		}
		if err := s.compactAt(ctx, table.Smallest.UserKey); err != nil {
			return err
		}
	}
	return nil
}

// rewriteKey writes the current state of a key again. Pebble compacts a table of the last level only with a newer record.
func (s *Store) rewriteKey(k []byte) error {
	return s.withDB(func(db *pebble.DB) error {
		s.wal.Writers.Lock() // no batch may change the key in between
		defer s.wal.Writers.Unlock()
		switch v, err := kv.Get(db, k); {
		case err != nil:
			return err
		case v == nil:
			return db.Delete(k, pebble.NoSync)
		default:
			return db.Set(k, v, pebble.NoSync)
		}
	})
}

// compactAt compacts the table of each level that covers a key. It then pauses for as long as that took.
func (s *Store) compactAt(ctx context.Context, k []byte) error {
	began := clock.Now()
	if err := s.withDB(func(db *pebble.DB) error {
		return s.compact(ctx, db, k, append(slices.Clip(k), 0), false)
	}); err != nil {
		return fmt.Errorf("compact the store: %w", err)
	}
	clock.Sleep(ctx, clock.Since(began))
	return ctx.Err()
}

// tables returns the tables of each level.
func (s *Store) tables(o ...pebble.SSTablesOption) (levels [][]pebble.SSTableInfo, err error) {
	err = s.withDB(func(db *pebble.DB) error {
		levels, err = db.SSTables(o...)
		return err
	})
	return levels, err
}

// withDB calls f while Pebble is open.
func (s *Store) withDB(f func(db *pebble.DB) error) error {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return ErrClosed
	}
	return f(s.db)
}

// deleteAtOnce makes Pebble delete its old write-ahead logs. By default it keeps them for reuse, with all their content.
// Pebble reuses none if its cleaner is an ArchiveCleaner, so this type embeds one.
type deleteAtOnce struct {
	archiving
	pebble.DeleteCleaner
}

// archiving puts the methods of ArchiveCleaner one level deeper, so those of DeleteCleaner take precedence.
type archiving struct{ pebble.ArchiveCleaner }
