package storage

import (
	"context"

	"github.com/cockroachdb/pebble/v2"
)

// Counts has the sizes of the store over all namespaces.
type Counts struct {
	Users    int // who have a profile or have logged in, without deleted ones
	Rooms    int // direct rooms included
	Sessions int
	Scanned  int // records that were read for these counts
}

// Count scans users, rooms and sessions. Its time grows with Counts.Scanned, so callers keep the result.
func (s *Store) Count(ctx context.Context) (c Counts, err error) {
	count := func(prefix byte, n *int, counts func(k, v []byte) (bool, error)) {
		if err != nil {
			return
		}
		err = s.pagesWithRests(prefix, func(_ pebble.Reader, k, v []byte) (func() bool, error) {
			c.Scanned++
			is, err := counts(k, v)
			if err != nil {
				return nil, err
			}
			if is {
				*n++
			}
			return nil, ctx.Err()
		})
	}
	count(prefixUser, &c.Users, isExistingUser)
	count(prefixRoom, &c.Rooms, isExistingRoom)
	count(prefixSession, &c.Sessions, func(_, _ []byte) (bool, error) { return true, nil })
	return c, err
}

func isExistingUser(_, v []byte) (bool, error) {
	var rec userRecord
	err := decodeRecord(v, &rec)
	return rec.exists(), err
}

func isExistingRoom(k, v []byte) (bool, error) {
	if n := splitKey(k, 2); n == nil || !(RoomKey{NS: n[0], Room: n[1]}).IsRoom() {
		return false, nil
	}
	var st settings
	err := decodeRecord(v, &st)
	return !st.Deleted, err
}

// DiskBytes returns the size of the store's files. It asks the file system, since Pebble's own figure waits for a disk
// that hangs. Files that vanish meanwhile are left out.
func (s *Store) DiskBytes() (total uint64) {
	fs := s.opts.FS
	names, _ := fs.List(s.opts.Dir) // the directory is missing during Swap
	for _, name := range names {
		if info, err := fs.Stat(fs.PathJoin(s.opts.Dir, name)); err == nil && !info.IsDir() {
			total += uint64(info.Size())
		}
	}
	return total
}
