package storage

import (
	"encoding/binary"
	"sync"
	"unique"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/command"
)

// Most rooms of a messenger are quiet. The cache packs the settings, head and members of such a room into one string,
// which is much smaller and has no pointers for the collector to follow. The next use unpacks it in a few microseconds.
// An eviction would cause several reads from Pebble instead.

const (
	quietTime     = 5000 // ms of log time between two looks at a room
	quietLooks    = 64   // rooms that a small batch looks at; they take about a quarter of a millisecond
	packedMembers = 32   // a room with more cached members stays as it is, so that no use of a room is slow
)

// unpackedRooms has the rooms that were used since they were packed, except pinned ones.
type unpackedRooms struct {
	mu    sync.Mutex
	later []*cachedRoom // for the next round of looks

	// Only Apply uses these.
	due     []*cachedRoom
	roundAt int64 // log time at which the round began
}

func (u *unpackedRooms) add(c *cachedRoom) {
	if c.isListed.Load() || c.isListed.Swap(true) {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.later = append(u.later, c)
}

// take removes at most n rooms whose look is due.
func (u *unpackedRooms) take(n int, now int64) (some []*cachedRoom) {
	if len(u.due) == 0 && (now-u.roundAt >= quietTime || now < u.roundAt) {
		u.mu.Lock()
		u.due, u.later, u.roundAt = u.later, nil, now
		u.mu.Unlock()
	}
	if len(u.due) <= n {
		some, u.due = u.due, nil
		return some
	}
	some, u.due = u.due[:n], u.due[n:]
	return some
}

// packQuiet packs rooms that nobody has used since its last look at them. It evicts those without entries: a backend
// makes a room for each order, and nobody ever writes in most of them. Only Apply calls it.
func (r *roomCache) packQuiet(touched int, now int64) {
	for _, c := range r.unpacked.take(quietLooks+2*touched, now) {
		c.isListed.Store(false)
		switch {
		case c.pins.Load() > 0: // Unpin lists it again
		case c.used.Swap(false):
			r.unpacked.add(c)
		case !c.pack():
			r.evictUnpinned(c)
		}
	}
}

func (r *roomCache) evictUnpinned(c *cachedRoom) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.pins.Load() == 0 && r.rooms[c.key] == c {
		r.removeLocked(c)
	}
}

// pack packs the room if it is small, and reports whether it has entries.
func (c *cachedRoom) pack() (hasEntries bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.packed != "":
		return true
	case !c.stored.exists() || c.stored.Head.Kept() == 0:
		return false
	case len(c.members) > packedMembers:
		return true
	}
	var buf [1024]byte
	var part [128]byte
	b := wire.AppendSized(buf[:0], encodeRecord(&c.stored.settings))
	b = wire.AppendSized(b, c.stored.Head.appendTo(part[:0]))
	b = binary.AppendUvarint(b, uint64(len(c.members)))
	for i := range c.members {
		b = c.members[i].appendTo(b)
	}
	c.packed, c.members = string(b), nil
	c.setLocked(nil)
	return true
}

// unpackLocked undoes pack.
func (c *cachedRoom) unpackLocked() {
	if c.packed == "" {
		return
	}
	r := wire.Reader{Rest: []byte(c.packed)}
	room, err := unpackRoom(&r, c.key)
	c.members = make([]cachedMember, r.Uvarint())
	for i := 0; i < len(c.members) && err == nil; i++ {
		err = c.members[i].read(&r, c)
	}
	c.packed = ""
	if err != nil { // Pebble has the same records, so the next read reports the error
		c.loaded, c.members, room = false, nil, nil
	}
	c.setLocked(room)
}

func unpackRoom(r *wire.Reader, k RoomKey) (*Room, error) {
	room := &Room{Key: k}
	err := decodeRecord(r.Sized(), &room.settings)
	if err == nil {
		room.Head, err = decodeHead(r.Sized())
	}
	return room, err
}

// peek returns the room if it exists and the cache has it. A packed room stays packed.
func (c *cachedRoom) peek() *Room {
	if room := c.room.Load(); room != nil {
		return room
	}
	c.mu.Lock()
	room, packed := c.room.Load(), c.packed
	c.mu.Unlock()
	if packed == "" {
		return room
	}
	room, err := unpackRoom(&wire.Reader{Rest: []byte(packed)}, c.key)
	if err != nil { // Pebble has the same records, so a read of them reports the error
		return nil
	}
	return room
}

// flags returns the fields of a member that are packed as bits.
func (m *cachedMember) flags() [6]*bool {
	x := &m.member
	return [...]*bool{&m.knowsMember, &m.knowsMark, &m.hasMark, &x.IsManaged, &x.IsQuiet, &x.IsHidden}
}

func (m *cachedMember) appendTo(b []byte) []byte {
	var bits uint64
	for i, flag := range m.flags() {
		if *flag {
			bits |= 1 << i
		}
	}
	var mark [64]byte
	x := &m.member
	b = wire.AppendSized(wire.AppendSized(b, m.user), x.Role)
	for _, v := range [...]uint64{bits, x.Since, uint64(x.At), uint64(x.Muted), uint64(x.Banned), x.Cleared, x.MuteSeq} {
		b = binary.AppendUvarint(b, v)
	}
	b = binary.AppendUvarint(b, uint64(x.Consent))
	return wire.AppendSized(b, m.mark.appendTo(mark[:0]))
}

// read reads what appendTo has written for a member of c.
func (m *cachedMember) read(r *wire.Reader, c *cachedRoom) (err error) {
	m.user = c.ownName(string(r.Sized()))
	role, bits := unique.Make(command.Role(r.Sized())).Value(), r.Uvarint()
	m.member = command.Member{
		Role: role, Since: r.Uvarint(), At: int64(r.Uvarint()), Muted: int64(r.Uvarint()), Banned: int64(r.Uvarint()),
		Cleared: r.Uvarint(), MuteSeq: r.Uvarint(), Consent: command.Consent(r.Uvarint()), //nolint:gosec // appendTo wrote it
	}
	for i, flag := range m.flags() {
		*flag = bits&(1<<i) != 0
	}
	m.mark, err = decodeMark(r.Sized())
	return err
}
