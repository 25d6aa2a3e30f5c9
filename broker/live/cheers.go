package live

import (
	"maps"
	"math/rand/v2"
	"sync"

	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/storage"
)

// Bounds of the counts.
const (
	maxNames    = 32   // per room and node; a new name replaces the one used longest ago
	maxRooms    = 4096 // of one namespace on a node
	quietTicks  = 60   // seconds without a cheer after which the count of a room is deleted
	recentTicks = 3    // the first count from another node is all new if it is at most so old (s)
)

// Cheers counts the cheers of all rooms in memory. They are never stored. Once a second the readers of a room get the
// number of new cheers. It is safe for concurrent use.
//
// Each node sends the others, for a room, the totals of its own clients since it began to count. The receiver adds the
// difference to the last total it got. A newer message may therefore replace an older one on a slow link, and no cheer
// is lost.
type Cheers struct {
	mu     sync.Mutex
	rooms  map[storage.RoomKey]*roomCheers
	shares turns.Shares // of rooms, by namespace
}

// Count has the cheers that the clients of one node have sent in a room.
type Count struct {
	id      uint64 // random; another id means that counting began at zero
	age     uint64 // seconds since the count began
	initial bool   // only a starting value, for a node that has its first reader of the room
	names   map[string]uint64
}

// roomCheers has the cheers of a room that a node knows.
type roomCheers struct {
	own    Count
	others map[string]Count  // by node
	news   map[string]uint64 // cheers since the last tally
	last   map[string]uint64 // age of own at the last cheer of each name
	quiet  int               // seconds without a cheer
	sent   bool              // the other nodes have the current totals of own
}

// Tally has the cheers of a room since the last tally.
type Tally struct {
	Room   storage.RoomKey
	Cheers map[string]uint64 // by name, nil = none
	Own    *Count            // totals for other nodes, nil = nothing new
}

// roomLocked returns the counts of a room. It returns nil when there are too many rooms.
func (c *Cheers) roomLocked(k storage.RoomKey) *roomCheers {
	r := c.rooms[k]
	if r == nil && c.shares.Fits(k.NS, 1, maxRooms) {
		if c.rooms == nil {
			c.rooms = map[storage.RoomKey]*roomCheers{}
		}
		r = &roomCheers{news: map[string]uint64{}, others: map[string]Count{}, last: map[string]uint64{}}
		c.rooms[k] = r
		c.shares.Add(k.NS, 1)
	}
	return r
}

// Add counts cheers of clients of this node. It returns false when too many rooms are counted.
func (c *Cheers) Add(k storage.RoomKey, name string, count uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.roomLocked(k)
	if r == nil {
		return false
	}
	if r.own.names == nil {
		r.own = Count{id: rand.Uint64(), names: map[string]uint64{}} //nolint:gosec // not a secret
	}
	if _, known := r.own.names[name]; !known && len(r.own.names) >= maxNames {
		r.deleteOldest()
	}
	r.own.names[name] += count
	r.last[name] = r.own.age
	r.news[name] += count
	r.quiet, r.sent = 0, false
	return true
}

// deleteOldest removes the name used longest ago, to make room for a new one. Cheers that were not sent to other nodes
// yet are lost: delivery is at most once.
func (r *roomCheers) deleteOldest() {
	oldest, at := "", ^uint64(0)
	for name := range r.own.names {
		if last := r.last[name]; last < at || last == at && name < oldest {
			oldest, at = name, last
		}
	}
	delete(r.own.names, oldest)
	delete(r.last, oldest)
}

// Merge adds the new cheers of another node.
func (c *Cheers) Merge(k storage.RoomKey, node string, n Count) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.roomLocked(k)
	if r == nil {
		return
	}
	before := r.others[node]
	r.others[node] = n
	if n.initial || before.id != n.id && n.age > recentTicks { // they came before this node had readers of the room
		return
	}
	for name, count := range n.names {
		if before.id == n.id {
			count -= min(before.names[name], count)
		}
		if count > 0 {
			r.news[name] += count
		}
	}
}

// ForgetNamespace removes the counts of a deleted namespace.
func (c *Cheers) ForgetNamespace(ns string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.rooms, func(k storage.RoomKey, _ *roomCheers) bool { return k.NS == ns })
	c.shares.Add(ns, -c.shares.Of(ns))
}

// Initial returns the starting value for a node that has its first reader of the room, nil = none.
func (c *Cheers) Initial(k storage.RoomKey) *Count {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.rooms[k]
	if r == nil || r.own.names == nil {
		return nil
	}
	own := r.own.clone()
	own.initial = true
	return &own
}

func (n *Count) clone() Count { return Count{id: n.id, age: n.age, names: maps.Clone(n.names)} }

// Tick returns the news of all rooms. Call it once a second.
func (c *Cheers) Tick() (out []Tally) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for k, r := range c.rooms {
		t := Tally{Room: k}
		r.own.age++
		if len(r.news) > 0 {
			t.Cheers, r.news = r.news, map[string]uint64{}
		}
		if !r.sent && r.own.names != nil {
			own := r.own.clone()
			t.Own, r.sent = &own, true
		}
		if t.Cheers != nil || t.Own != nil {
			out = append(out, t)
			if t.Own == nil {
				r.quiet = 0 // clients of other nodes cheer
			}
			continue
		}
		if r.quiet++; r.quiet > quietTicks {
			delete(c.rooms, k)
			c.shares.Add(k.NS, -1)
		}
	}
	return out
}
