package storage

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// SeqRange is a range of a room's log. Both ends are included.
type SeqRange struct{ From, To uint64 }

func (s *Store) hasIndexOf(user string) bool { return isIndexedUser(user) && s.hasMigrated() }

// RoomsNaming calls f for each room that may name a user, in byte order, until f fails. That includes inboxes, broadcasts
// and deleted rooms. f may use the store.
func (s *Store) RoomsNaming(ctx context.Context, u UserKey, f func(RoomKey) error) (failed error) {
	prefix := key(prefixRoom, u.NS)
	if s.hasIndexOf(u.User) {
		prefix = key(prefixNamingRoom, u.NS, u.User)
	}
	err := s.pages(prefix, func(_ pebble.Reader, k, _ []byte) (func() bool, error) {
		room := RoomKey{NS: u.NS, Room: string(bytes.TrimSuffix(k[len(prefix):], []byte{separator}))}
		return func() bool {
			if failed = ctx.Err(); failed == nil {
				failed = f(room)
			}
			return failed == nil
		}, nil
	})
	if err != nil {
		return err
	}
	return failed
}

// SectionsNaming returns the ranges of a room's log whose entries or reactions may name a user, in ascending order.
func (s *Store) SectionsNaming(k RoomKey, user string) ([]SeqRange, error) {
	if !s.hasIndexOf(user) {
		return []SeqRange{{1, math.MaxInt64}}, nil
	}
	found, prefix := []SeqRange{{1, sectionSeqs - 1}}, key(prefixNamingSection, k.NS, k.Room)
	err := s.withDB(func(db *pebble.DB) error {
		it, err := db.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: kv.End(prefix)})
		if err != nil {
			return err
		}
		for section := uint64(1); it.SeekGE(namingSectionKey(k, section, user)); {
			if bytes.Equal(it.Key(), namingSectionKey(k, section, user)) {
				found = append(found, SeqRange{section * sectionSeqs, (section+1)*sectionSeqs - 1})
			}
			section = max(section+1, binary.BigEndian.Uint64(it.Key()[len(prefix):]))
		}
		return errors.Join(it.Error(), it.Close())
	})
	return found, err
}

// keysInRoom returns the keys of one row and room that can name a user. prefix ends with the room.
type keysInRoom func(prefix []byte, user string, sections []SeqRange) []keyRange

func allKeys(prefix []byte, _ string, _ []SeqRange) []keyRange {
	return []keyRange{{prefix, kv.End(prefix)}}
}

func userKeys(prefix []byte, user string, _ []SeqRange) []keyRange {
	from := append(slices.Clip(prefix), user...)
	return []keyRange{{from, append(slices.Clip(from), separator+1)}}
}

func seqKeys(prefix []byte, _ string, sections []SeqRange) (all []keyRange) {
	for _, s := range sections {
		all = append(all, keyRange{kv.AppendNumber(slices.Clip(prefix), s.From), kv.AppendNumber(slices.Clip(prefix), s.To+1)})
	}
	return all
}

func sectionKeys(prefix []byte, user string, sections []SeqRange) (all []keyRange) {
	if room, _ := roomOfKey(prefix); room == command.InboxLog(room.NS, user) {
		return allKeys(prefix, user, nil)
	}
	for _, s := range sections {
		all = append(all, userKeys(kv.AppendNumber(slices.Clip(prefix), s.From/sectionSeqs), user, nil)...)
	}
	return all
}

// rangesNaming calls f for the keys of a row that can name a user, until f fails. f may use the store.
func (s *Store) rangesNaming(ctx context.Context, r *recordKind, u UserKey, f func(keyRange) error) error {
	prefix := r.prefix
	switch r.owner {
	case ofRoom:
		prefix += u.NS + "\x00"
	case ofUser:
		prefix += u.NS + "\x00" + u.User + "\x00"
	default:
	}
	if r.deleteUser.within == nil || !s.hasIndexOf(u.User) {
		return f(keyRange{[]byte(prefix), kv.End([]byte(prefix))})
	}
	return s.RoomsNaming(ctx, u, func(k RoomKey) error {
		sections, err := s.SectionsNaming(k, u.User)
		for _, keys := range r.deleteUser.within([]byte(prefix+k.Room+"\x00"), u.User, sections) {
			if err == nil {
				err = f(keys)
			}
		}
		return err
	})
}
