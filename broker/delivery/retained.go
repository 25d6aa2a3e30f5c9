package delivery

import (
	"slices"

	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/storage"
)

// retainedReaders has the new subscriptions that cover a room, by the values that they take.
type retainedReaders struct {
	values      values
	live, state []*Subscription
}

func (r *retainedReaders) add(s *Subscription) {
	if r.values |= s.values; s.values&valueLive != 0 {
		r.live = append(r.live, s)
	}
	if s.values&valueState != 0 && len(r.state) < 2 { // the second scan of a room serves all filters
		r.state = append(r.state, s)
	}
}

// sendRetained sends new or resumed subscriptions the current values of their rooms. If one has a wildcard, it visits each room
// once for all of them.
func (w *worker) sendRetained(c *Subscriber, subs ...*Subscription) {
	if slices.ContainsFunc(subs, func(s *Subscription) bool { _, named := s.Filter.Room(); return !named && s.values != 0 }) {
		w.sendRetainedOfAllRooms(c, subs)
		return
	}
	for _, s := range subs {
		if s.values == 0 {
			continue
		}
		room, _ := s.Filter.Room()
		if cur := c.cursor(storage.RoomKey{NS: c.Session.NS, Room: room}); cur != nil && slices.Contains(cur.filters, s) {
			var readers retainedReaders
			readers.add(s)
			w.sendRetainedOf(cur, &readers)
		}
	}
}

func (w *worker) sendRetainedOfAllRooms(c *Subscriber, subs []*Subscription) {
	var wanted small.Set[*Subscription]
	for _, s := range subs {
		wanted.Add(s)
	}
	var byList small.Map[**Subscription, retainedReaders] // most cursors share one list of filters
	for r, cur := range c.cursors.All() {
		if !r.key.IsRoom() || len(cur.filters) == 0 {
			continue
		}
		readers, isKnown := byList.Lookup(&cur.filters[0])
		if !isKnown {
			for _, s := range cur.filters {
				if wanted.Has(s) {
					readers.add(s)
				}
			}
			byList.Put(&cur.filters[0], readers)
		}
		w.sendRetainedOf(cur, &readers)
	}
}

// sendRetainedOf sends the values of one room. Each subscription gets its own copy of a live value.
func (w *worker) sendRetainedOf(cur *cursor, readers *retainedReaders) {
	if len(readers.live) > 0 && !cur.noAccess {
		for _, l := range w.liveValuesOf(cur) {
			for i, s := range readers.live {
				if s.Filter.MatchLive(l.Room.NS, l.Room.Room, l.Name, l.User) {
					w.sendLive(cur.client, readers.live[i:i+1], &l, nil, true)
				}
			}
		}
	}
	w.sendOpenStreams(cur, readers.values)
	w.markPending(cur, readers.values, true)
	for _, s := range readers.state {
		w.sendStates(cur, s)
	}
}
