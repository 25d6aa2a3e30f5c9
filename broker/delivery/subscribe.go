package delivery

import (
	"slices"

	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// A subscription covers every entry that is committed after the broker has read its SUBSCRIBE. The SUBACK may come much
// later: a stored session waits for a commit, and answers leave in order. So a SUBSCRIBE has two steps on the worker.
// startSubscriptions runs while the reader waits, and fixes where delivery begins. finishSubscribe runs when the SUBACK
// is queued, and begins it.

// Retain Handling (MQTT 5, 3.8.3.1): retained messages are sent always (0), only to new subscriptions (1), or never
// (2).
const (
	retainNew   = 1
	retainNever = 2
)

// Request is a SUBSCRIBE. Subscriber.Grant fills it.
type Request struct {
	Granted []*Subscription
	Plain   []plain.Grant   // the reader passes them to plain.Session.Subscribe
	Refused []problem.Event // sent on me/error after the SUBACK
	Silent  []problem.Event // the same for granted filters that match nothing now

	missed map[string]uint64 // by room: the first entry that the device missed before its replay

	retain []byte            // Retain Handling, by subscription
	starts map[string]uint64 // where replays begin, by room
	joined *Subscription     // the filter with the largest replay of the joined rooms

	settings *storage.UserSettings // nil = no filter covers them

	// Owned by the worker.
	pos     uint64    // log position at which the subscriptions began on this node
	held    []*cursor // cursors that wait for the SUBACK
	joining int       // filters that cover the joined rooms

	allRoomsDone func() // must be called when all rooms have their cursors; nil = no filter covers all rooms
}

// Grant adds a subscription to a SUBSCRIBE. retain is its Retain Handling. start is the seq at which a replay of its
// room begins, 0 for no replay.
func (c *Subscriber) Grant(r *Request, s *Subscription, retain byte, start uint64) {
	r.Granted, r.retain = append(r.Granted, s), append(r.retain, retain)
	for _, k := range c.ownLogs() {
		if s.coversLog(k) {
			if start, bad := c.w.p.ReplayStart(k, s.Filter.Replay, s); bad == nil {
				r.replay(k.Room, start)
				r.noteMissed(c, k, s, start)
			}
		}
	}
	last := &s.Filter.Replay
	if room, named := s.Filter.Room(); named {
		r.replay(room, start)
		r.noteMissed(c, storage.RoomKey{NS: c.Session.NS, Room: room}, s, start)
	} else if last.Mode == topic.ReplayLast && s.Filter.JoinedRooms() && (r.joined == nil || r.joined.Filter.Replay.Last < last.Last) {
		r.joined = s
	}
}

// withRetained returns the granted subscriptions of a kind that get retained values.
func (r *Request) withRetained(isOfKind func(topic.Filter) bool) (subs []*Subscription) {
	for i, s := range r.Granted {
		if isOfKind(s.Filter) && r.retain[i] != retainNever {
			subs = append(subs, s)
		}
	}
	return subs
}

// replay records where the replay of a room begins. Of several the earliest counts.
func (r *Request) replay(room string, start uint64) {
	if start == 0 {
		return
	}
	if old, again := r.starts[room]; again && old <= start {
		return
	}
	if r.starts == nil {
		r.starts = map[string]uint64{}
	}
	r.starts[room] = start
}

// Subscribe puts the granted subscriptions in force. It returns the position that a stored session has to keep for each
// room. Delivery begins once the SUBACK is queued, see Answer.Request. Subscribe waits for the worker.
func (c *Subscriber) Subscribe(r *Request) (positions map[string]uint64) {
	post := c.w.postChore
	if c.Answers.count() > 1 { // it may follow a SUBSCRIBE that has had its turn; they then share a commit and a send
		post = c.w.post
	}
	var rooms held
	for _, s := range r.Granted {
		for _, k := range c.logsOf(s) {
			rooms.hold(c, k)
		}
	}
	await(post, func() { positions = c.w.startSubscriptions(c, r) })
	rooms.release()
	r.settings = c.settingsFor(r.Granted) // the worker now knows that it must send their changes
	return positions
}

// Unsubscribe ends subscriptions by their filters: no entry committed later is delivered for them. It returns the
// reason codes of the UNSUBACK, the rooms whose stored positions must be deleted, and the filters that covered plain
// topics. It waits for the worker.
func (c *Subscriber) Unsubscribe(filters []string) (codes []byte, forget []command.RoomSeq, plainFilters []string) {
	c.w.call(func() {
		codes, forget = c.w.unsubscribe(c, filters)
		for i, f := range filters {
			if c.plain != nil && !c.detached && c.plain.Unsubscribe(f) {
				codes[i], plainFilters = 0, append(plainFilters, f)
			}
		}
	})
	return codes, forget, plainFilters
}

// startSubscriptions does the work of Subscribe. It returns positions because the store would begin the subscription at
// its commit, and miss the entries committed since the SUBSCRIBE was read.
func (w *worker) startSubscriptions(c *Subscriber, r *Request) map[string]uint64 {
	if c.detached {
		return nil
	}
	for room := range r.missed {
		if c.cursor(storage.RoomKey{NS: c.Session.NS, Room: room}) != nil { // this connection has received them
			delete(r.missed, room)
		}
	}
	positions := w.replayPositions(c, r.starts)
	r.pos = w.p.cfg.Store.Pos()
	c.subscribing = r
	// attach reads all filters of a room, so it runs once after all of them are added.
	var hasMore small.Map[storage.RoomKey, bool] // the rooms so far; true = a later filter names it too
	hasWildcard := false
	// With an older filter, rooms that have changed since it began may have no cursor yet.
	if !includesAllRooms(c.subs) {
		c.allRoomsFrom = r.pos
	}
	for i, s := range r.Granted {
		rooms := slices.DeleteFunc(c.logsOf(s), func(k storage.RoomKey) bool {
			isRepeat := hasMore.Has(k)
			hasMore.Put(k, isRepeat)
			return isRepeat
		})
		covered := make([]bool, len(rooms))
		for n, k := range rooms {
			covered[n] = len(w.subscriptionsFor(c, k)) > 0
		}
		s.pos = r.pos
		if existed := w.addSub(c, s); existed && r.retain[i] == retainNew {
			r.retain[i] = retainNever
		}
		for n, k := range rooms {
			cur := w.startCursor(c, k, covered[n])
			if cur == nil {
				continue
			}
			if cur.filters == nil { // finishSubscribe sets the filters and their QoS
				cur.qos = max(cur.qos, s.QoS)
			}
			if r.retain[i] == retainNever { // no retained value replaces the changes that come before the SUBACK
				w.attach(c, k, 0)
			}
			if c.KeepsPosition() && !covered[n] && cur.qos > 0 {
				if _, replayed := positions[k.Room]; !replayed {
					positions[k.Room] = cur.next
				}
				w.noteStoredLag(cur, positions[k.Room])
			}
		}
		if s.Filter.JoinedRooms() {
			if c.joining++; c.joining == 1 {
				c.joinPos = r.pos
			}
			r.joining++
			w.lacksCursors(c)
		}
		if s.Filter.AllRooms() && r.allRoomsDone == nil {
			r.allRoomsDone = w.awaitAllRooms(c, r.pos)
		}
		hasWildcard = hasWildcard || s.Filter.JoinedRooms() || s.Filter.AllRooms()
	}
	for k, isStale := range hasMore.All() {
		if isStale && c.cursor(k) != nil {
			w.attach(c, k, 0)
		}
	}
	if hasWildcard {
		for room := range c.cursors.All() {
			w.attach(c, room.key, 0)
		}
	}
	return positions
}

// startCursor makes the room's entries count for c from now on. covered says that an older subscription covers the
// room. If it has no cursor yet, the new one begins at the position that the older subscription has reached. While the
// session is being resumed that position is not known, and startCursor returns nil.
func (w *worker) startCursor(c *Subscriber, k storage.RoomKey, covered bool) *cursor {
	next := uint64(0)
	switch {
	case c.cursor(k) != nil:
		return w.attach(c, k, 0)
	case covered && c.resuming != nil:
		return nil
	case covered:
		pos := w.p.dispatchedPos.Load()
		if c.joining > 0 {
			pos = min(pos, c.joinPos)
		}
		var err error
		if next, err = w.p.cfg.Store.SeqAfter(k, pos); err != nil {
			w.p.log.Error("find the position of a subscription", "room", k.Room, "err", err)
		}
	}
	return w.newCursor(c, k, next, includesAll(w.subscriptionsFor(c, k)))
}

// finishSubscribe begins delivery for a SUBSCRIBE whose SUBACK has just been queued. pos is the log position of its
// commit.
func (w *worker) finishSubscribe(c *Subscriber, r *Request, pos uint64) {
	if c.detached {
		return
	}
	if c.subscribing == r {
		c.subscribing = nil
	}
	if len(r.Plain) > 0 {
		c.plain.Subscribed()
	}
	for _, cur := range r.held {
		cur.beforeSuback, cur.startPos = false, pos
	}
	for _, e := range slices.Concat(r.Refused, r.Silent) {
		w.sendError(c, e)
	}
	var begun small.Map[storage.RoomKey, struct{}]
	for i, s := range r.Granted {
		if !slices.Contains(c.subs, s) {
			continue // an UNSUBSCRIBE or a newer SUBSCRIBE came meanwhile
		}
		for _, k := range c.logsOf(s) {
			if begun.Has(k) {
				continue
			}
			begun.Add(k)
			start := r.starts[k.Room]
			if start == 0 && c.resuming != nil && c.cursor(k) == nil {
				continue // resume creates the cursor and sends the values
			}
			cur := w.attach(c, k, start)
			if cur == nil {
				continue
			}
			if cur.room.wake(); start > 0 { // awake, its position counts the entries before the commit of the filter
				w.replay(cur)
				w.declareMissed(cur, r.missed[k.Room])
				delete(r.missed, k.Room)
			}
		}
		switch {
		case s.Filter.JoinedRooms(), s.Filter.AllRooms(): // values follow when the rooms are known
		case r.retain[i] != retainNever:
			w.sendRetained(c, s)
		}
		if r.retain[i] != retainNever {
			w.sendUsers(c, s)
			w.settingsDue(c, s, r.settings)
		}
		if s.Filter.MatchMe(topic.MeChanges) {
			w.startListSync(c)
		}
		if c.notice != nil && s.Filter.MatchMe(topic.MeError) {
			w.sendError(c, *c.notice)
			c.notice = nil
		}
	}
	if r.joining > 0 {
		w.joinRooms(c, r, pos)
	}
	if r.allRoomsDone != nil {
		c.resumedPos = max(c.resumedPos, pos)
		w.beginAllRooms(c, func() {
			r.allRoomsDone()
			w.sendRetained(c, r.withRetained(topic.Filter.AllRooms)...)
		})
	}
	w.serve(c)
	w.holdTurn(c)
}

// unsubscribe does the work of Unsubscribe. Stored positions are deleted, so that a later subscription does not
// continue there.
func (w *worker) unsubscribe(c *Subscriber, names []string) (codes []byte, forget []command.RoomSeq) {
	codes = make([]byte, len(names))
	if c.detached {
		return codes, nil
	}
	var named small.Map[storage.RoomKey, struct{}] // only these change, unless a filter has a wildcard for the room
	hasWildcard := false
	for i, name := range names {
		at := slices.IndexFunc(c.subs, func(s *Subscription) bool { return s.Filter.Raw == name })
		if at < 0 {
			codes[i] = 0x11 // no subscription existed (MQTT 5, 3.11.3)
			continue
		}
		s := c.subs[at]
		for _, k := range c.logsOf(s) {
			named.Add(k)
		}
		hasWildcard = hasWildcard || s.Filter.JoinedRooms() || s.Filter.AllRooms()
		c.setSubs(slices.Delete(slices.Clone(c.subs), at, at+1))
	}
	w.leaveUnusedIndexes(c)
	c.joinRead = nil // without a filter on joined rooms, the client misses joins that the read lacks too
	for r, cur := range c.cursors.All() {
		if (hasWildcard || named.Has(r.key)) && w.attach(c, r.key, 0) == nil && cur.lagStored {
			forget = append(forget, command.RoomSeq{Room: r.key.Room})
		}
	}
	return codes, forget
}
