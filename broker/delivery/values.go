package delivery

import (
	"encoding/json"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Every node makes the values meta and head of a room from the replicated state, for its own clients. meta is sent with
// each change, head at most once a second. A new subscription gets both as retained messages. For a client with a full
// socket only a flag is kept: it gets the newest value when there is room.

// values is a set of kinds of values.
type values uint8

const (
	valueMeta values = 1 << iota
	valueHead
	valueReceipts // only for members; sent as they come, never pending
	valueState    // each key is pending by itself (states.go)
	valueTally    // counts, sent as they come (tally.go)
	valuePresence // users in the room (roompresence.go)
	valueOccupancy
	valueLive // sent as they come (live.go), like pieces (pieces.go)

	valuesPending = valueMeta | valueHead | valuePresence | valueOccupancy // may wait until the socket has room
)

// valuesTurn is how many values one client gets before the next client gets its turn.
const valuesTurn = 64

// roomValues is a worker's state of the values of a room, except head. A subscriber takes a value while one of its filters
// covers it.
type roomValues struct {
	meta []byte // nil: not made yet

	stateReaders int // cursors that take state
	states       pace[storage.StateWriter]
	lives        pace[heldLive]
	paced        bool // the room is in worker.paced

	tallies int                          // cursors that take tally
	reacted map[storage.Reacted]struct{} // messages with new reactions or annotations to send
	cheer   map[string]uint64            // cheers that are still to be sent
	tallied bool                         // the room is in worker.tallies

	receipts     small.Set[*cursor]     // cursors that take receipts
	lastReceipts map[string]lastReceipt // by member

	watchers int            // cursors that take presence or occupancy
	online   *presence.Room // as the readers know it; nil = no watchers
	roster   []byte         // payload of online; nil: not made yet
}

// valuesOf returns the values of a room that a filter covers.
func valuesOf(s *Subscription, k storage.RoomKey) (v values) {
	if !k.IsRoom() || s.Filter.ReadsOnlyMessages() {
		return 0
	}
	if s.Filter.MatchRoom(k.NS, k.Room, topic.Meta) {
		v |= valueMeta
	}
	if s.Filter.MatchRoom(k.NS, k.Room, topic.Head) {
		v |= valueHead
	}
	if s.Filter.MatchRoom(k.NS, k.Room, topic.Receipts) {
		v |= valueReceipts
	}
	if s.Filter.ReadsLive() || s.Filter.MatchRoom(k.NS, k.Room, topic.Stream) {
		v |= valueLive
	}
	if s.Filter.ReadsState() {
		v |= valueState
	}
	if s.Filter.MatchRoom(k.NS, k.Room, topic.Tally) {
		v |= valueTally
	}
	if s.Filter.MatchRoom(k.NS, k.Room, topic.Presence) {
		v |= valuePresence
	}
	if s.Filter.MatchRoom(k.NS, k.Room, topic.Occupancy) {
		v |= valueOccupancy
	}
	return v
}

// setValues sets which values the cursor takes.
func (w *worker) setValues(cur *cursor, v values) {
	r := cur.room
	if cur.values&valueHead != 0 {
		r.headReaders--
	}
	if v&valueHead != 0 {
		r.headReaders++
	}
	cur.pending, cur.retained = cur.pending&v, cur.retained&v
	if v == cur.values || (v|cur.values)&^valueHead == 0 {
		cur.values = v
		return
	}
	r.wake()
	r.maySleep()
	if r.values == nil {
		r.values = new(roomValues)
	}
	for _, c := range [...]struct {
		of values
		n  *int
	}{
		{valueState, &r.values.stateReaders},
		{valueTally, &r.values.tallies},
	} {
		if cur.values&c.of != 0 {
			*c.n--
		}
		if v&c.of != 0 {
			*c.n++
		}
	}
	if v&valueReceipts != 0 {
		r.values.receipts.Add(cur)
	} else if cur.values&valueReceipts != 0 {
		r.values.receipts.Delete(cur)
	}
	w.watchRoom(r, cur.values, v)
	cur.values = v
	if v&valueMeta != 0 && r.values.meta == nil {
		r.values.meta = w.metaOf(r)
	}
}

func (w *worker) metaOf(r *room) []byte {
	st := r.state()
	if st == nil {
		return nil
	}
	return w.p.cfg.Calls.Meta(st)
}

// markPending marks values as pending for the client. With retained they are for a new subscription and go out as
// retained.
func (w *worker) markPending(cur *cursor, v values, retained bool) {
	v &= cur.values & valuesPending
	if v == 0 || cur.noAccess {
		return
	}
	cur.pending |= v
	if retained {
		cur.retained |= v
	}
	w.queuePending(cur)
}

// queuePending puts the cursor on its client's list of cursors with pending values.
func (w *worker) queuePending(cur *cursor) {
	if !cur.listed {
		cur.listed = true
		cur.client.withPending = append(cur.client.withPending, cur)
		cur.client.Wake()
	}
}

// sendPending sends a client its pending values, until its socket is full or the next client must get its turn.
func (w *worker) sendPending(c *Subscriber) {
	for n := 0; len(c.withPending) > 0 && w.hasRoom(c); n++ {
		if n == valuesTurn {
			c.Wake()
			return
		}
		cur := c.withPending[0]
		if c.withPending = c.withPending[1:]; len(c.withPending) == 0 {
			c.withPending = nil
		}
		cur.listed = false
		if !cur.dropped && !cur.noAccess {
			w.sendPendingValues(cur)
			if !w.sendPendingStates(cur) {
				w.queuePending(cur)
				return
			}
		}
	}
}

func (w *worker) sendPendingValues(cur *cursor) {
	r := cur.room
	if cur.pending&valueMeta != 0 {
		if st := r.state(); st != nil {
			w.sendValue(cur, topic.Meta, valueMeta, w.p.cfg.Calls.Meta(st.From(cur.visibleFrom)))
		}
		cur.pending &^= valueMeta
	}
	if cur.pending&(valuePresence|valueOccupancy) != 0 {
		w.sendRoomPresence(cur)
	}
	switch {
	case cur.pending&valueHead == 0:
	case r.head() == 0: // a room without entries has no head
		cur.pending, cur.retained = 0, 0
	case w.makeHead(r):
		w.sendHead(cur, r.lastHead.payload, r.lastHead.shows)
	default:
		w.awaitHead(cur)
	}
}

// sendValue sends one of the room's own values, as retained if it is pending as such. It returns false if the value is
// above the client's Maximum Packet Size.
func (w *worker) sendValue(cur *cursor, name string, v values, payload []byte) (fits bool) {
	retained := cur.retained&v != 0
	cur.pending &^= v
	cur.retained &^= v
	k := cur.room.key
	return w.sendTo(cur, topic.RoomTopic(k.NS, k.Room, name), payload, retained, func(s *Subscription) bool {
		return s.Filter.MatchRoom(k.NS, k.Room, name)
	})
}

// sendTo sends a payload that is not an entry to the client of a cursor, with the ids of the matching subscriptions. It
// returns false if the packet is above the client's Maximum Packet Size.
func (w *worker) sendTo(cur *cursor, name string, payload []byte, retain bool, match func(*Subscription) bool) (fits bool) {
	c := cur.client
	p := frame.Publish{Topic: name, Payload: payload, Retain: retain, Text: true}
	for _, s := range cur.filters {
		if s.ID != 0 && c.Version == frame.V5 && match(s) {
			p.IDs = append(p.IDs, s.ID)
		}
	}
	f := w.encodeOnce(&p, c)
	w.send(c, &f, nil, 0)
	return c.fits(&f)
}

// settingsChanged sends meta to the cursors that take it, if it has changed.
func (w *worker) settingsChanged(k storage.RoomKey) {
	r := w.withValues(k)
	if r == nil {
		return
	}
	meta := w.metaOf(r)
	if string(meta) == string(r.values.meta) {
		return
	}
	if r.values.meta = meta; meta == nil { // the room was deleted
		return
	}
	for _, cur := range r.cursors {
		w.markPending(cur, valueMeta, false)
	}
}

// toJSON encodes a value whose encoding cannot fail.
func toJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		return nil
	}
	return b
}
