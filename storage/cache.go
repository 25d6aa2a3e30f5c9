package storage

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"unique"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
)

// roomCache caches recently used rooms, including rooms that do not exist. Only Apply evicts rooms, so that
// Apply and the readers share the same room. If the cache is full, a reader gets a temporary entry. Requests for many
// names, existing or not, therefore use no memory beyond the limit.
type roomCache struct {
	mu    sync.RWMutex
	rooms map[RoomKey]*cachedRoom
	limit int
	bytes roomBytes

	unpacked unpackedRooms
}

// cachedRoom is the state of one room in memory: an immutable Room, recently used members with their marks, and
// the newest entries.
type cachedRoom struct {
	key  RoomKey
	room atomic.Pointer[Room] // nil when the room does not exist
	pins atomic.Int32         // see Store.Pin
	used atomic.Bool          // since the last look of evict or packQuiet

	isListed atomic.Bool  // in roomCache.unpacked
	size     atomic.Int32 // its share of total in bytes, or notCounted
	total    *roomBytes   // nil for a temporary room

	lastEdited atomic.Uint64 // no message after this seq in entries has an edit; only Apply writes it

	mu        sync.Mutex
	loaded    bool
	wasRead   bool           // the tail, since its last new entry
	access    atomic.Uint32  // see Pinned.AccessMark
	stored    *Room          // like room, but also for a deleted room; nil = the room never existed
	members   []cachedMember // by name
	packed    string         // replaces room, stored and members while the room is quiet; see pack
	changes   uint64         // incremented when Apply changes members or marks, so that readers cache no old ones
	entries   deque[*Entry]  // newest entries of the room: ascending, without gaps
	posBefore uint64         // no entry of the room before those has a higher position
	readUntil int64          // log time until which the room counts as read on this node
}

// newCachedRoom copies the names, because all strings of a command share memory. Rooms share the copy of their namespace.
func newCachedRoom(k RoomKey) *cachedRoom {
	return &cachedRoom{key: RoomKey{NS: unique.Make(k.NS).Value(), Room: strings.Clone(k.Room)}}
}

// reset clears the cache, but keeps the pinned rooms. Callers hold dbMu, so nobody reads.
func (r *roomCache) reset(limit int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.rooms
	r.rooms, r.limit = map[RoomKey]*cachedRoom{}, limit
	r.bytes.limit.Store(max(int64(limit)*roomBytesEach, minRoomBytes))
	for k, c := range old {
		c.clear()
		if c.pins.Load() > 0 {
			r.rooms[k] = c
		} else {
			c.stopCounting()
		}
	}
}

// clear clears the room; the next use loads it again.
func (c *cachedRoom) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.loaded, c.members, c.packed, c.entries = false, nil, "", deque[*Entry]{}
	c.changes++
	c.setLocked(nil)
}

// setLocked sets the settings and the head.
func (c *cachedRoom) setLocked(r *Room) {
	if c.stored = r; !r.exists() {
		r = nil
	}
	c.room.Store(r)
	c.countLocked()
}

// cached returns the room of k, or nil if it is not cached.
func (r *roomCache) cached(k RoomKey) *cachedRoom {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.rooms[k]
}

// forReader returns a room for a reader. It may be a temporary one.
func (r *roomCache) forReader(k RoomKey) *cachedRoom { return r.find(k, false) }

// forApply returns the room that Apply shares with readers.
func (r *roomCache) forApply(k RoomKey) *cachedRoom { return r.find(k, true) }

func (r *roomCache) find(k RoomKey, keep bool) *cachedRoom {
	c := r.cached(k)
	if c == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		if c = r.rooms[k]; c == nil {
			c = newCachedRoom(k)
			c.used.Store(keep)
			if keep || !r.isFullLocked(100) { // its new entries must stay until they are delivered
				r.addLocked(c)
				r.unpacked.add(c)
			}
			return c
		}
	}
	if !c.used.Load() {
		c.used.Store(true)
		r.unpacked.add(c)
	}
	return c
}

// evictLook limits the rooms that one call of evict checks, so that its cost does not grow with the number of rooms.
const evictLook = 256

// evict removes rooms when the cache is full. Rooms of the current batch and pinned rooms stay. Rooms used since the
// last pass also stay, unless the cache is far above its limit.
func (r *roomCache) evict(inHand map[RoomKey]*draft) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isFullLocked(100) {
		return
	}
	pressed := len(r.rooms) > r.limit+r.limit/4 || r.bytes.exceeds(125)
	looks := evictLook + 2*len(inHand)
	for k, c := range r.rooms {
		looks--
		if looks < 0 || !r.isFullLocked(90) {
			return
		}
		if c.pins.Load() > 0 && r.bytes.exceeds(100) {
			c.forgetMembers()
		}
		if _, busy := inHand[k]; busy || c.pins.Load() > 0 || c.used.Swap(false) && !pressed {
			continue
		}
		r.removeLocked(c)
	}
}

func (r *roomCache) count() int {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.rooms)
}

// load returns c.stored, which it first reads from the store if necessary. Callers hold dbMu or applyMu.
func (c *cachedRoom) load(s *Store) (*Room, error) {
	if r := c.room.Load(); r != nil {
		return r, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unpackLocked()
	if !c.loaded {
		r, err := readStoredRoom(s.db, c.key)
		if err != nil {
			return nil, err
		}
		c.setLocked(r)
		c.loaded = true
	}
	return c.stored, nil
}

// readStoredRoom reads a room, also a deleted one. It returns nil if the room never existed.
func readStoredRoom(r pebble.Reader, k RoomKey) (*Room, error) {
	b, err := kv.Get(r, key(prefixRoom, k.NS, k.Room))
	if b == nil || err != nil {
		return nil, err
	}
	room := &Room{Key: k}
	if err := decodeRecord(b, &room.settings); err != nil {
		return nil, fmt.Errorf("settings of room %q: %w", k.Room, err)
	}
	if b, err = kv.Get(r, key(prefixHead, k.NS, k.Room)); err != nil {
		return nil, err
	}
	if room.Head, err = decodeHead(b); err != nil {
		return nil, fmt.Errorf("room %q: %w", k.Room, err)
	}
	return room, nil
}

// readRoom reads a room. It returns nil if the room does not exist.
func readRoom(r pebble.Reader, k RoomKey) (*Room, error) {
	room, err := readStoredRoom(r, k)
	if !room.exists() {
		return nil, err
	}
	return room, nil
}

// Room returns the current state of the room, or nil if it does not exist. The result is shared and must not be
// changed.
func (s *Store) Room(k RoomKey) (*Room, error) {
	r, err := s.storedRoom(k)
	if !r.exists() {
		return nil, err
	}
	return r, nil
}

// CachedRoom returns a room if memory has it, or else nil. A packed room stays packed.
func (s *Store) CachedRoom(k RoomKey) *Room {
	if c := s.rooms.cached(k); c != nil {
		return c.peek()
	}
	return nil
}

// PeekRoom is Room for housekeeping. It neither adds the room to the cache nor keeps it there.
func (s *Store) PeekRoom(k RoomKey) (room *Room, err error) {
	if cached := s.CachedRoom(k); cached != nil {
		return cached, nil
	}
	err = s.snapshot(func(r pebble.Reader) error {
		room, err = readRoom(r, k)
		return err
	})
	return room, err
}

// HeadOf returns the head of the room, also of a deleted one; the zero Head if the room never existed.
func (s *Store) HeadOf(k RoomKey) (Head, error) {
	r, err := s.storedRoom(k)
	if r == nil {
		return Head{}, err
	}
	return r.Head, nil
}

// storedRoom is readStoredRoom through the cache.
func (s *Store) storedRoom(k RoomKey) (*Room, error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	return s.rooms.forReader(k).load(s)
}

// Pinned is a room whose head and settings stay in memory. It reads them without a search.
type Pinned struct {
	s *Store
	c *cachedRoom
}

// Pin keeps a room in memory until Unpin is called, once.
func (s *Store) Pin(k RoomKey) Pinned {
	s.rooms.mu.RLock()
	c := s.rooms.rooms[k]
	if c != nil {
		c.pins.Add(1)
	}
	if s.rooms.mu.RUnlock(); c != nil {
		return Pinned{s, c}
	}
	s.rooms.mu.Lock()
	defer s.rooms.mu.Unlock()
	if c = s.rooms.rooms[k]; c == nil {
		c = newCachedRoom(k)
		s.rooms.addLocked(c)
	}
	c.pins.Add(1)
	return Pinned{s, c}
}

// Unpin ends Pin.
func (p Pinned) Unpin() {
	if p.c.pins.Add(-1) == 0 {
		p.s.rooms.unpacked.add(p.c)
	}
}

// Key returns the key of the room. It shares its memory with the store.
func (p Pinned) Key() RoomKey { return p.c.key }

// Room is Store.Room for the pinned room.
func (p Pinned) Room() (*Room, error) {
	if r := p.c.room.Load(); r != nil {
		return r, nil
	}
	return p.s.Room(p.c.key)
}

// AccessMark returns a number that changes with the settings and members that decide who may read, 0 if it is not known.
// It changes before the head shows later entries.
func (p Pinned) AccessMark() uint32 { return p.c.access.Load() }

// Recent is Store.Recent for the pinned room.
func (p Pinned) Recent(dst []*Entry, from, to uint64, limit, maxBytes int) (out []*Entry, ok bool) {
	return p.c.recent(dst, from, to, limit, maxBytes)
}

// ErrNoRoom is returned if a room does not exist but is required.
var ErrNoRoom = errors.New("no such room")
