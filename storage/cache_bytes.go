package storage

import (
	"sync/atomic"
	"unsafe"
)

const (
	// roomBytesEach is the average that the cache allows a room for its members and settings. A direct room needs a third.
	roomBytesEach = 1 << 10
	minRoomBytes  = 1 << 20
	memberBytes   = int(unsafe.Sizeof(cachedMember{})) + 32 // with a typical name
	notCounted    = -1                                      // cachedRoom.size of a room outside the cache
)

// roomBytes counts the parts of cached rooms whose size varies. Recent entries have their own budget.
type roomBytes struct{ used, limit atomic.Int64 }

// exceeds reports whether the rooms use more than this percentage of the limit.
func (b *roomBytes) exceeds(percent int64) bool {
	return b != nil && 100*b.used.Load() > percent*b.limit.Load()
}

// countLocked updates the room's share of roomBytes. Callers hold c.mu.
func (c *cachedRoom) countLocked() {
	size := len(c.packed) + cap(c.members)*memberBytes
	if r := c.stored; r != nil {
		size += len(r.Name) + 8*len(r.Pinned) + 16*len(r.Head.Holes)
		for _, a := range r.Attributes {
			size += int(unsafe.Sizeof(a)) + len(a.Name) + len(a.Value)
		}
	}
	old := c.size.Load()
	if c.total != nil && old != notCounted && old != int32(size) && c.size.CompareAndSwap(old, int32(size)) {
		c.total.used.Add(int64(size) - int64(old))
	}
}

// stopCounting takes an evicted room out of roomBytes. Readers may still use the room.
func (c *cachedRoom) stopCounting() {
	if old := c.size.Swap(notCounted); old > 0 {
		c.total.used.Add(-int64(old))
	}
}

// addLocked puts a new room into the cache. Callers hold r.mu.
func (r *roomCache) addLocked(c *cachedRoom) { r.rooms[c.key], c.total = c, &r.bytes }

// removeLocked evicts a room. Callers hold r.mu.
func (r *roomCache) removeLocked(c *cachedRoom) {
	delete(r.rooms, c.key)
	c.stopCounting()
}

// isFullLocked reports whether the cache has reached this percentage of one of its limits. Callers hold r.mu.
func (r *roomCache) isFullLocked(percent int) bool {
	return len(r.rooms) >= r.limit*percent/100 || r.bytes.exceeds(int64(percent))
}
