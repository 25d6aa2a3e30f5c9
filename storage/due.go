package storage

import (
	"bytes"
	"context"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// The leader keeps a schedule of its work. This file has the scans that fill it, and the changes that keep it current.

// Never is the log time of something that is not due.
const Never = math.MaxInt64

// Disconnect reports a stored session without a connection, with the log times of its will and its expiry, or Never.
type Disconnect struct {
	Session         SessionID
	WillDue, Expiry int64
}

// Expiring reports a new message with a ttl.
type Expiring struct {
	Room RoomKey
	At   int64
}

// noteDisconnect reports a session to the watchers, unless it is connected.
func (t *tx) noteDisconnect(id SessionID, rec *sessionRecord) {
	if n := t.node(rec.Node); rec.EndedAt == 0 && n.Boot == rec.Boot && n.Lost == 0 {
		return
	}
	_, ended := t.sessionPosition(rec)
	x := Disconnect{Session: id, WillDue: Never, Expiry: Never}
	if at, expires := rec.expiresAt(ended); expires {
		x.Expiry = at
	}
	if rec.hasWill() {
		x.WillDue, t.changed.Wills = rec.willDue(ended), true
	}
	t.changed.Disconnects = append(t.changed.Disconnects, x)
}

// noteOldest stores the time of a room's oldest entry in its head.
func (t *tx) noteOldest(d *draft) {
	if !t.has(since.DueIndex) || d.head.Kept() == 0 {
		return
	}
	if e := t.entry(d, d.head.First); e != nil {
		d.head.OldestTS, d.headChanged = e.TS, true
	}
}

func (t *tx) migrateHead(k RoomKey, _, _ []byte) error {
	t.noteOldest(t.room(k))
	return nil
}

// RoomsDue calls f for each log whose head is due before a time, until f returns false. It reads only the heads, those of
// deleted rooms included, and leaves the cache of rooms alone. f may use the store.
func (s *Store) RoomsDue(
	ctx context.Context, timeOf func(ns []byte, h *Head) int64, before int64, f func(k RoomKey, at int64) (more bool),
) error {
	var h Head // one for all records, since it is on the heap
	return s.scanDue(ctx, prefixHead, before, f, func(k, v []byte) (_ int64, err error) {
		ns, _, _ := bytes.Cut(k[1:], []byte{separator})
		h, err = decodeHead(v)
		return timeOf(ns, &h), err
	})
}

// RoomsExpiring calls f for each log in which a message may expire before a time, until f returns false. f may use the store.
func (s *Store) RoomsExpiring(ctx context.Context, before int64, f func(k RoomKey, at int64) (more bool)) error {
	var last RoomKey
	return s.scanDue(ctx, prefixRemoved, before, func(k RoomKey, _ int64) bool {
		isRepeat := k == last
		last = k
		return isRepeat || f(k, 0) // a later block can expire first
	}, func(k, v []byte) (int64, error) { return firstExpiry(k, v, 0) })
}

func (s *Store) scanDue(
	ctx context.Context, prefix byte, before int64, f func(RoomKey, int64) bool, timeOf func(k, v []byte) (int64, error),
) error {
	return s.pagesWithRests(prefix, func(_ pebble.Reader, k, v []byte) (func() bool, error) {
		at, err := timeOf(k, v)
		if err != nil {
			return nil, fmt.Errorf("record %q: %w", k, err)
		}
		if at >= before {
			return nil, ctx.Err()
		}
		room, err := roomOfKey(k)
		return func() bool { return f(room, at) }, err
	})
}

// NextExpiry returns the earliest expiry of a message that still has its content, or Never.
func (s *Store) NextExpiry(r *Room) (int64, error) {
	next := int64(Never)
	err := s.scan(key(prefixRemoved, r.Key.NS, r.Key.Room), nil, func(k, v []byte) (bool, error) {
		at, err := firstExpiry(k, v, r.Head.GoneN)
		next = min(next, at)
		return true, err
	})
	return next, err
}

// firstExpiry returns the earliest expiry in a block of removed messages, without the first trimmed messages of the room.
func firstExpiry(k, v []byte, trimmed uint64) (int64, error) {
	block, err := decodeRemoved(v)
	first := int64(Never)
	for _, x := range block.expiring {
		if kv.LastNumber(k)*removedBlock+uint64(x.at) > trimmed {
			first = min(first, x.expiry)
		}
	}
	return first, err
}
