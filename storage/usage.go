package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Each namespace has one record of counters, which a batch writes once. Records from before cluster level 8 are counted
// in pages, in the order of their keys. Meanwhile a change counts only if the pages have passed its record.

const (
	keyUncounted = keyMetaApplied + "n" // key at which CountUsage continues; no record = all are counted
	usageVersion = 1
)

// Usage has the counters of a namespace. Like retention, it counts the stub of a deleted message as that message.
type Usage struct {
	Users        int64 // who have a profile or have logged in, without deleted and disabled ones
	Rooms        int64 // direct rooms included
	Messages     int64 // in rooms
	MessageBytes int64 // of all entries in rooms
	FileBytes    int64 // with thumbnails
}

func (u *Usage) fields() [5]*int64 {
	return [...]*int64{&u.Users, &u.Rooms, &u.Messages, &u.MessageBytes, &u.FileBytes}
}

// plus returns u with other added n times.
func (u Usage) plus(other Usage, n int64) Usage {
	added := other.fields()
	for i, field := range u.fields() {
		*field += n * *added[i]
	}
	return u
}

func (u Usage) appendTo(b []byte) []byte {
	b = append(b, usageVersion)
	for _, field := range u.fields() {
		b = binary.AppendVarint(b, *field)
	}
	return b
}

func decodeUsage(b []byte) (u Usage, err error) {
	r := readRecord(b, usageVersion)
	for _, field := range u.fields() {
		*field = r.Varint()
	}
	if !r.End() {
		return u, fmt.Errorf("%w: usage", r.Fault(ErrEntry))
	}
	return u, nil
}

// usages has the counters of all namespaces in memory. Only Apply writes them, so it reads them without the lock.
type usages struct {
	mu        sync.RWMutex
	byName    map[string]Usage
	uncounted []byte // see keyUncounted
}

// Usage returns the counters of a namespace from memory. They are incomplete while IsCountingUsage.
func (s *Store) Usage(ns string) Usage {
	s.usages.mu.RLock()
	defer s.usages.mu.RUnlock()
	return s.usages.byName[ns]
}

// IsCountingUsage reports whether the counters still miss records from before cluster level 8.
func (s *Store) IsCountingUsage() bool {
	s.usages.mu.RLock()
	defer s.usages.mu.RUnlock()
	return s.usages.uncounted != nil
}

func (s *Store) loadUsages() error {
	all := map[string]Usage{}
	stored, err := s.get([]byte(keyUncounted))
	if err != nil {
		return err
	}
	err = kv.Scan(s.db, []byte{prefixUsage}, nil, func(k, v []byte) (_ bool, err error) {
		all[string(bytes.TrimSuffix(k[1:], []byte{separator}))], err = decodeUsage(v)
		return true, err
	})
	s.usages.mu.Lock()
	defer s.usages.mu.Unlock()
	s.usages.byName, s.usages.uncounted = all, nil
	if len(stored) > 0 {
		s.usages.uncounted = stored[1:]
	}
	return err
}

// usage returns the counters of a namespace. Those of rooms omit the changes of this batch until it commits.
func (t *tx) usage(ns string) Usage {
	if u, isChanged := t.usages[ns]; isChanged {
		return u
	}
	return t.s.usages.byName[ns]
}

// isCounted reports whether the counters cover a record.
func (t *tx) isCounted(k []byte) bool {
	return t.has(since.Usage) && (t.uncounted == nil || bytes.Compare(k, t.uncounted) < 0)
}

// changeUsage replaces what one record adds to the counters.
func (t *tx) changeUsage(ns string, was, is Usage) {
	if was != is {
		t.usages[ns] = t.usage(ns).plus(is, 1).plus(was, -1)
	}
}

// usage returns what a user adds to the counters. rec may be nil.
func (rec *userRecord) usage() Usage {
	return Usage{Users: int64(countIf(rec.exists() && !rec.HasNoPlace))}
}

// exists reports whether a user has a profile or has logged in, and is not deleted. rec may be nil.
func (rec *userRecord) exists() bool { return rec != nil && rec.Deleted == "" && rec.isIndexed() }

// usage returns what a file adds to the counters. f may be nil.
func (f *fileRecord) usage() Usage {
	if f == nil || f.Due == dueAtOnce {
		return Usage{}
	}
	return Usage{FileBytes: storedBytes(&f.Info)}
}

// usageOfRoom returns what a room adds to the counters. first is its oldest entry, or nil if it has none.
func usageOfRoom(exists bool, h *Head, first *Entry) Usage {
	u := Usage{Rooms: int64(countIf(exists)), MessageBytes: int64(h.Total - h.Gone)}
	if first != nil {
		u.Messages = int64(h.N - first.N + countIf(first.Message()))
	}
	return u
}

// usageOfStored is usageOfRoom for a room as it was before this batch. r may be nil.
func (t *tx) usageOfStored(r *Room) Usage {
	if r == nil {
		return Usage{}
	}
	var first *Entry
	if r.Head.Kept() > 0 {
		var err error
		first, err = t.s.entry(r.Key, r.Head.First)
		t.fail(err)
	}
	return usageOfRoom(r.exists(), &r.Head, first)
}

// countDraft adds the changes of a room to the counters. If the room has only grown, it reads no entry.
func (t *tx) countDraft(d *draft) {
	if !d.headChanged || !t.has(since.Usage) || !d.key.IsRoom() {
		return
	}
	if t.uncounted != nil && !t.isCounted(key(prefixRoom, d.key.NS, d.key.Room)) {
		return
	}
	if was := d.stored; was != nil && was.Head.First == d.head.First && was.Head.Kept() > 0 {
		grown := Usage{Messages: int64(d.head.N - was.Head.N), MessageBytes: int64(d.head.Total - was.Head.Total)}
		t.changeUsage(d.key.NS, Usage{}, grown)
		return
	}
	t.changeUsage(d.key.NS, t.usageOfStored(d.stored), usageOfRoom(d.exists(), &d.head, t.existingEntry(d, d.head.First)))
}

// writeUsages stores the changed counters. Counters of zero have no record, however the log was split into batches.
func (t *tx) writeUsages() {
	for ns, u := range t.usages {
		if u == (Usage{}) {
			t.delUncached(key(prefixUsage, ns))
			continue
		}
		t.buf = u.appendTo(t.buf[:0])
		t.setUncached(key(prefixUsage, ns), t.buf)
	}
}

func (t *tx) publishUsages() {
	all := &t.s.usages
	all.mu.Lock()
	defer all.mu.Unlock()
	maps.Copy(all.byName, t.usages)
	delete(all.byName, t.dropped)
	all.uncounted = t.uncounted
}

func (t *tx) countUsage() command.Result {
	if t.uncounted != nil {
		t.countUsageFrom(t.uncounted)
		return command.Result{}
	}
	stored := t.get([]byte(keyUnfreed))
	if len(stored) > 0 {
		t.freePlacesFrom(stored[1:])
	}
	return command.Result{Present: stored == nil}
}

// countUsageFrom counts the page that begins at a key. Its command has a batch of its own, so Pebble has all earlier
// changes.
func (t *tx) countUsageFrom(from []byte) {
	left := migrationPage
	t.uncounted = nil
	for _, prefix := range []byte{prefixUser, prefixRoom, prefixActive, prefixFile} { // ascending
		if t.uncounted != nil || (len(from) > 0 && from[0] > prefix) {
			continue
		}
		start := []byte{prefix}
		if bytes.HasPrefix(from, start) {
			start = from
		}
		t.fail(kv.Scan(t.s.db, []byte{prefix}, start, func(k, v []byte) (bool, error) {
			if left == 0 {
				t.uncounted = bytes.Clone(k)
				return false, nil
			}
			left--
			return true, t.countRecord(k, v)
		}))
	}
	if t.uncounted == nil {
		t.del([]byte(keyUncounted))
		return
	}
	t.set([]byte(keyUncounted), append([]byte{recordVersion}, t.uncounted...))
	t.changed.Migration = true
}

func (t *tx) countRecord(k, v []byte) error {
	names, err := splitNames(k, 1)
	if err != nil {
		return err
	}
	var u Usage
	switch k[0] {
	case prefixUser:
		var rec userRecord
		err = decodeRecord(v, &rec)
		u = rec.usage()
	case prefixFile:
		var f fileRecord
		err = decodeRecord(v, &f)
		u = f.usage()
	case prefixRoom:
		var room RoomKey
		if room, err = roomOfKey(k); err == nil && room.IsRoom() {
			u = t.usageOfStored(t.room(room).stored)
		}
	case prefixActive:
		var at int64 // only the last activity, so earlier months are unknown
		if at, err = decodeActive(v); err == nil && MonthOf(at) == MonthOf(t.now) {
			t.countActive(names[0], names[1], at)
		}
	}
	t.changeUsage(names[0], Usage{}, u)
	return err
}

// Month is a month in UTC, as the number of months since the year 0.
type Month uint64

// MonthOf returns the month of a time in ms since the epoch.
func MonthOf(at int64) Month {
	year, month, _ := time.UnixMilli(at).UTC().Date()
	return Month(year*12 + int(month) - 1)
}

// String returns the month in the form 2027-01.
func (m Month) String() string { return fmt.Sprintf("%04d-%02d", m/12, m%12+1) }

func activeUsersKey(ns string, m Month) []byte {
	return kv.AppendNumber(key(prefixActiveUsers, ns), uint64(m))
}

// countActive counts a user's first activity in a month. It leaves out API keys.
func (t *tx) countActive(ns, user string, at int64) {
	if strings.HasPrefix(user, command.ServicePrefix) {
		return
	}
	k, n := activeUsersKey(ns, MonthOf(at)), int64(0)
	t.getRecord(k, &n)
	t.set(k, encodeRecord(n+1))
}

// ActiveUsers calls f for each month from the given one on in which users of a namespace were active.
func (s *Store) ActiveUsers(ns string, from Month, f func(m Month, users int64)) error {
	return s.scan(key(prefixActiveUsers, ns), activeUsersKey(ns, from), decodeEach(func(k []byte, users *int64) bool {
		f(Month(kv.LastNumber(k)), *users)
		return true
	}))
}
