package storage

import (
	"sort"
	"sync"
)

// tailBudget limits the memory and the age of the recent entries of all rooms. The oldest entry of all rooms is removed
// first. Only Apply adds and removes entries, and readers never wait for the budget.
type tailBudget struct {
	mu     sync.Mutex
	limit  int64
	read   tailQueue // entries of rooms whose tail was read on this node within tailAge
	unread tailQueue // entries of other rooms
}

type tailQueue struct {
	deque[tailItem]

	bytes int64
}

type tailItem struct {
	c        *cachedRoom
	seq, pos uint64
	size     int64
	at       int64 // log time at which the entry was added
}

const (
	tailAge      = 60_000  // ms of log time that an entry stays; enough for slow clients and quick reconnects
	agedPerBatch = 1024    // entries that one batch removes for their age, so that the first one after a pause is not slow
	unreadBytes  = 4 << 20 // for rooms that nobody reads on this node; the first message after a pause is delivered from them
)

// entryOverhead is the memory in bytes that an Entry needs besides its JSON: the struct, its names, and its item in the
// queue.
const entryOverhead = 288

func (b *tailBudget) reset(limit int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.limit, b.read, b.unread = limit, tailQueue{}, tailQueue{}
}

func (b *tailBudget) setLimit(limit int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.limit = limit
}

// size returns the memory used by recent entries.
func (b *tailBudget) size() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.read.bytes + b.unread.bytes
}

// addToTail adds entries to the room's tail and removes entries below first. Callers hold c.mu, and have not yet set the
// new head.
func (c *cachedRoom) addToTail(entries []*Entry, first uint64, b *tailBudget, now int64) {
	for len(entries) > 0 && entries[0].Seq < first {
		entries = entries[1:]
	}
	if n := c.entries.len(); len(entries) > 0 && (n == 0 || c.entries.at(n-1).Seq+1 != entries[0].Seq) {
		c.entries, c.posBefore = deque[*Entry]{}, entries[0].Pos-1 // the tail has no gaps, so it begins again
		if r := c.stored; r != nil && r.Head.Seq+1 == entries[0].Seq {
			c.posBefore = r.Head.Pos
		}
	}
	c.removeBelow(first)
	if len(entries) == 0 {
		return
	}
	if c.wasRead {
		c.wasRead, c.readUntil = false, now+tailAge
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	q := &b.unread
	if now < c.readUntil {
		q = &b.read
	}
	for _, e := range entries {
		c.entries.push(e)
		size := int64(len(e.JSON)) + entryOverhead
		q.push(tailItem{c, e.Seq, e.Pos, size, now})
		q.bytes += size
	}
}

// replace replaces an entry in the tail, for example by its stub. Callers hold c.mu. The budget still counts the old
// size.
func (c *cachedRoom) replace(e *Entry) {
	if n := c.entries.len(); n > 0 && e.Seq >= c.entries.at(0).Seq && e.Seq <= c.entries.at(n-1).Seq {
		c.entries.set(int(e.Seq-c.entries.at(0).Seq), e)
	}
}

// removeBelow removes the entries below seq from the tail. Callers hold c.mu.
func (c *cachedRoom) removeBelow(seq uint64) {
	for c.entries.len() > 0 && c.entries.at(0).Seq < seq {
		c.posBefore = c.entries.at(0).Pos
		c.entries.pop()
	}
}

// trim removes the oldest entries while the budget is exceeded, and up to mostAged entries of maxAge or older.
// Callers hold applyMu, but not the lock of a room.
func (b *tailBudget) trim(now, maxAge int64, mostAged int) {
	for n := 0; ; n++ {
		it, ok := b.takeSurplus(now, maxAge, n < mostAged)
		if !ok {
			return
		}
		it.c.mu.Lock()
		it.c.removeBelow(it.seq + 1)
		it.c.mu.Unlock()
	}
}

// takeSurplus removes the next entry that exceeds a limit from the budget.
func (b *tailBudget) takeSurplus(now, maxAge int64, checksAge bool) (it tailItem, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	q, isUnreadFull := &b.unread, b.unread.bytes > unreadBytes
	if !isUnreadFull && b.read.len() > 0 && (q.len() == 0 || b.read.at(0).pos < q.at(0).pos) {
		q = &b.read
	}
	if q.len() == 0 {
		return it, false
	}
	it = q.at(0)
	ok = isUnreadFull || b.read.bytes+b.unread.bytes > b.limit || (checksAge && isOlder(it.at, now, maxAge))
	if ok {
		q.pop()
		q.bytes -= it.size
	}
	return it, ok
}

// isOlder reports whether a log time is at least age before now. A time well after now counts too, because a
// correction takes log time back.
func isOlder(at, now, age int64) bool { return now-at >= age || at-now >= deliveryTime }

// recent appends the entries from..to in the tail to dst, and reports whether the tail has from. limit and maxBytes
// apply to the appended entries, but the first one is always appended.
func (c *cachedRoom) recent(dst []*Entry, from, to uint64, limit, maxBytes int) ([]*Entry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wasRead = true
	n := c.entries.len()
	if n == 0 || from < c.entries.at(0).Seq {
		return dst, false
	}
	size := 0
	had := len(dst)
	for i := from - c.entries.at(0).Seq; i < uint64(n); i++ {
		e := c.entries.at(int(i))
		if e.Seq > to || len(dst)-had >= limit || len(dst) > had && size+len(e.JSON) > maxBytes {
			break
		}
		size += len(e.JSON)
		dst = append(dst, e)
	}
	return dst, true
}

// appendBackward appends the entries from..to to dst, newest first, up to maxBytes. It reports whether the tail has all of
// from..to.
func (c *cachedRoom) appendBackward(dst []*Entry, from, to uint64, maxBytes int) ([]*Entry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.entries.len()
	if n == 0 || from < c.entries.at(0).Seq || to > c.entries.at(n-1).Seq {
		return dst, false
	}
	size := 0
	first := c.entries.at(0).Seq
	for seq := to; seq >= from; seq-- {
		e := c.entries.at(int(seq - first))
		if len(dst) > 0 && size+len(e.JSON) > maxBytes {
			break
		}
		size += len(e.JSON)
		dst = append(dst, e)
	}
	return dst, true
}

// seqAfter returns the first seq whose entry came after pos; ok is false if the tail does not go back to pos.
func (c *cachedRoom) seqAfter(pos uint64) (seq uint64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.entries.len()
	if n == 0 || c.posBefore > pos {
		return 0, false
	}
	i := sort.Search(n, func(i int) bool { return c.entries.at(i).Pos > pos })
	return c.entries.at(0).Seq + uint64(i), true
}
