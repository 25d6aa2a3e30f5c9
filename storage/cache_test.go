package storage

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

// cachedReads is what the caches of a store answer about the users and rooms of drawLog.
type cachedReads struct {
	Rooms   []string // as text, since an empty list is read back as nil
	Users   []*User
	Pushes  [][]PushOf
	Members []command.Member
	Marks   []Mark
	Marked  []bool
	Blocked []bool
}

func readThroughCaches(t *rapid.T, s *Store) (r cachedReads) {
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range testRooms {
		state, err := s.storedRoom(room(name))
		check(err)
		r.Rooms = append(r.Rooms, fmt.Sprintf("%+v", state))
	}
	for _, user := range testUsers {
		u, err := s.User("chat", user)
		check(err)
		pushes, err := s.PushDevices("chat", user)
		check(err)
		r.Users, r.Pushes = append(r.Users, u), append(r.Pushes, pushes)
		for _, name := range testRooms {
			m, err := s.Member(room(name), user)
			check(err)
			mark, marked, err := s.storedMark(room(name), user)
			check(err)
			r.Members, r.Marks, r.Marked = append(r.Members, m), append(r.Marks, mark), append(r.Marked, marked)
		}
		for _, other := range testUsers {
			blocked, err := s.Blocked("chat", user, other)
			check(err)
			r.Blocked = append(r.Blocked, blocked)
		}
	}
	return r
}

// TestCachesFollowApply applies a random log to two stores, and reads both after each entry. One keeps what it has read,
// and packs some rooms. The other forgets it before each read. Both must give the same rooms, users, push tokens,
// members, marks and blocks.
func TestCachesFollowApply(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		entries := drawLog(t)
		warm, cold := openOn(t, vfs.NewMem()), openOn(t, vfs.NewMem())
		defer func() { _, _ = warm.Close(), cold.Close() }()
		for i := range entries {
			for _, s := range []*Store{warm, cold} {
				if _, err := s.Apply(entries[i : i+1]); err != nil {
					t.Fatal(err)
				}
			}
			if c := warm.rooms.cached(room(rapid.SampledFrom(testRooms).Draw(t, "packed"))); c != nil {
				c.pack()
			}
			cold.rooms.reset(defaultRooms)
			clear(cold.users.records)
			clear(cold.pushes.records)
			if err := cold.loadBlocks(); err != nil {
				t.Fatal(err)
			}
			if got, want := readThroughCaches(t, warm), readThroughCaches(t, cold); !reflect.DeepEqual(got, want) {
				t.Fatalf("after entry %d the caches have\n%+v\nand the disk has\n%+v", entries[i].Index, got, want)
			}
		}
	})
}
