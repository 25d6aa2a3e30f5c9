package storage

import (
	"math"
	"slices"
	"sync"
)

// deliveryTime is how long new entries and plain messages survive EmptyCaches, in ms of log time. Subscribers are still
// reading them, and a plain message at QoS 0 has no other copy.
const deliveryTime = 2000

// EmptyCaches frees the memory of all caches but Pebble's. Pinned rooms and the messages of the last deliveryTime stay.
// It does not wait for Apply: if a batch is in progress, Apply empties its own caches after that batch.
func (s *Store) EmptyCaches() {
	s.resetUserCaches()
	s.names.empty()
	s.blocks.empty()
	s.emptyAt.Store(max(s.Now(), 1))
	if s.applyMu.TryLock() {
		defer s.applyMu.Unlock()
		s.emptyIfDue()
	}
}

// emptyIfDue empties the caches that only Apply changes, if EmptyCaches has asked for that. Callers hold applyMu.
func (s *Store) emptyIfDue() {
	now := s.emptyAt.Swap(0)
	if now == 0 {
		return
	}
	s.epochs, s.accounts = map[SessionID]cachedEpoch{}, map[UserKey]*account{}
	s.indexedNames, s.txMemory = nil, txMemory{}
	s.tail.trim(now, deliveryTime, math.MaxInt)
	s.plain.removeOld(now)
	s.rooms.empty()
}

// SetBlockCacheShare limits Pebble's block cache to a share of its size, from 0 to 1. Calls must not overlap.
func (s *Store) SetBlockCacheShare(share float64) {
	reserved := int(float64(s.opts.CacheSize) * (1 - share))
	if reserved == s.reservedBlocks {
		return
	}
	if s.releaseBlocks != nil {
		s.releaseBlocks()
	}
	s.reservedBlocks, s.releaseBlocks = reserved, s.cache.Reserve(reserved)
}

// CacheSizes returns the size of each cache that EmptyCaches empties: in bytes where the cache counts them, and
// otherwise in items. It waits for Apply.
func (s *Store) CacheSizes() map[string]int64 {
	locks := []sync.Locker{&s.applyMu, &s.users.mu, &s.pushes.mu, &s.names.mu, &s.blocks.mu}
	for _, l := range locks {
		l.Lock()
		defer l.Unlock()
	}
	return map[string]int64{
		"rooms": s.rooms.bytes.used.Load(), "recent entries": s.tail.size(), "plain messages": int64(s.plain.bytes),
		"users": int64(len(s.users.records)), "push targets": int64(len(s.pushes.records)),
		"accounts": int64(len(s.accounts)), "session epochs": int64(len(s.epochs)),
		"user names": int64(len(s.names.texts)), "topic blocks": int64(len(s.blocks.topics)),
	}
}

// empty evicts all rooms but those that are pinned or have recent entries, which lose their members.
func (r *roomCache) empty() {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.rooms
	r.rooms = map[RoomKey]*cachedRoom{} // a map never shrinks
	for k, c := range old {
		if hasEntries := c.forgetMembers(); hasEntries || c.pins.Load() > 0 {
			r.rooms[k] = c
		} else {
			c.stopCounting()
		}
	}
	u := &r.unpacked
	u.mu.Lock()
	defer u.mu.Unlock()
	u.later = slices.DeleteFunc(slices.Concat(u.due, u.later), func(c *cachedRoom) bool { return r.rooms[c.key] != c })
	u.due = nil
}

// forgetMembers drops the cached members, and reports whether the room has recent entries. It skips a room that a
// reader has locked, since that reader may wait for the disk.
func (c *cachedRoom) forgetMembers() (hasEntries bool) {
	if !c.mu.TryLock() {
		return true
	}
	defer c.mu.Unlock()
	c.members = nil
	c.countLocked()
	return c.entries.len() > 0
}

// removeOld removes the messages that are older than deliveryTime.
func (p *plainTail) removeOld(now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.messages.len() > 0 && isOlder(p.messages.at(0).TS, now, deliveryTime) {
		p.bytes -= p.messages.at(0).Size()
		p.messages.pop()
	}
}

func (p *plainBlocks) empty() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.topics = nil
}

// empty drops all texts, unless a search is making one.
func (n *userNames) empty() {
	if n.mu.TryLock() {
		defer n.mu.Unlock()
		n.texts = nil
	}
}
