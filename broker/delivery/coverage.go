package delivery

import (
	"slices"

	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/storage"
)

// coverage has the filters of a client that cover a room, and what they say together. See the same fields of cursor.
type coverage struct {
	filters                                  []*Subscription
	values                                   values
	qos                                      byte
	matchesAll, identified, joined, readsAll bool
}

// wildcardCoverage caches the coverage of the rooms that no filter of a client names. Their cursors share its list of
// filters, and a SUBSCRIBE costs filters plus rooms, not their product.
type wildcardCoverage struct {
	joined, others *coverage // nil = not known yet

	named        small.Set[string] // rooms for which the cache does not hold
	coversJoined bool              // the client has a filter on its joined rooms
	mayReadAll   bool              // of the identity for which the cache holds
}

// coverageOf returns the coverage of a room by the filters of c.
func (w *worker) coverageOf(c *Subscriber, k storage.RoomKey) coverage {
	if !k.IsRoom() || c.namesRoom(k.Room) {
		return newCoverage(k, w.subscriptionsFor(c, k))
	}
	if mayRead := mayReadAll(c.Identity()); c.wildcards == nil || c.wildcards.mayReadAll != mayRead {
		c.wildcards = newWildcardCoverage(c.subs, mayRead)
	}
	cached, isJoined := &c.wildcards.others, c.wildcards.coversJoined && w.hasJoined(c, k)
	if isJoined {
		cached = &c.wildcards.joined
	}
	if *cached == nil {
		*cached = new(newCoverage(k, c.filtersOf(k, func() bool { return isJoined })))
	}
	return **cached
}

func newWildcardCoverage(subs []*Subscription, mayRead bool) *wildcardCoverage {
	cache := &wildcardCoverage{mayReadAll: mayRead}
	for _, s := range subs {
		if room, named := s.Filter.Room(); named {
			cache.named.Add(room)
		}
		cache.coversJoined = cache.coversJoined || s.Filter.JoinedRooms()
	}
	return cache
}

func (c *Subscriber) namesRoom(room string) bool {
	if c.wildcards != nil {
		return c.wildcards.named.Has(room)
	}
	return slices.ContainsFunc(c.subs, func(s *Subscription) bool {
		name, _ := s.Filter.Room()
		return name == room
	})
}

func newCoverage(k storage.RoomKey, filters []*Subscription) coverage {
	all := coverage{filters: filters, readsAll: includesAll(filters)}
	for _, s := range filters {
		all.qos = max(all.qos, s.QoS)
		all.values |= s.values
		all.identified = all.identified || s.ID != 0
		all.joined = all.joined || s.Filter.JoinedRooms()
	}
	all.matchesAll = !all.identified && slices.ContainsFunc(filters, func(s *Subscription) bool {
		return s.QoS == all.qos && !s.NoLocal && s.acceptsType(k, anyType)
	})
	if !k.IsRoom() {
		all.values = 0
	}
	return all
}

// hasJoined reports whether the user of c is a member of the room. It is false if the store cannot be read.
func (w *worker) hasJoined(c *Subscriber, k storage.RoomKey) bool {
	if cur := c.cursor(k); cur != nil && cur.joined { // so a change of filters reads nothing about the client's quiet rooms
		return true
	}
	joined, _ := w.p.cfg.Access.Joined(c.Identity(), k)
	return joined
}

// subscriptionsFor returns the subscriptions of c that cover the room.
func (w *worker) subscriptionsFor(c *Subscriber, k storage.RoomKey) []*Subscription {
	return c.filtersOf(k, func() bool { return w.hasJoined(c, k) })
}

// filtersOf returns the subscriptions that cover a log. It calls hasJoined at most once, since that can read the store.
func (c *Subscriber) filtersOf(k storage.RoomKey, hasJoined func() bool) []*Subscription {
	var out []*Subscription
	var joined, known bool
	all := includesAll(c.subs) && mayReadAll(c.Identity())
	for _, s := range c.subs {
		if !k.IsRoom() {
			if s.coversLog(k) {
				out = append(out, s)
			}
			continue
		}
		if s.Filter.All && !all {
			continue
		}
		if name, named := s.Filter.Room(); named {
			if name == k.Room {
				out = append(out, s)
			}
			continue
		}
		if s.Filter.AllRooms() {
			out = append(out, s)
		}
		if !s.Filter.JoinedRooms() {
			continue
		}
		if !known {
			joined, known = hasJoined(), true
		}
		if joined {
			out = append(out, s)
		}
	}
	return out
}
