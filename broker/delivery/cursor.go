package delivery

import (
	"math"

	"github.com/madang-chat/madang/storage"
)

// cursor has the next entry for one client in one room. All filters of the client that cover the room share it.
//
// A live cursor has next = head+1. A cursor falls behind after a resume or replay, or when the socket or window is
// full. It is then on its client's list and reads pages as the socket drains, until it is live again. Every entry
// reaches a client through a cursor.
//
// A messenger has a cursor for each joined room of each device, and nearly all are live. So a cursor has only what a
// live one needs, in 96 bytes.
type cursor struct {
	client      *Subscriber
	room        *room
	next        uint64
	startPos    uint64 // position at which the store begins its subscription; math.MaxUint64 before the SUBACK
	visibleFrom uint64 // the client may read no earlier entry; 0 = no limit
	filters     []*Subscription
	details     *cursorDetail // nil = all are zero
	index       int32         // in room.cursors

	qos        byte // highest of the filters
	matchesAll bool // One filter takes every entry at qos, and none has an id, so entries need no matching.
	identified bool // a filter has a subscription id
	joined     bool // a filter on the joined rooms covers the room
	readsAll   bool // a filter on $all/ gives access in any case

	dropped       bool // it has ended; a read that was started for it has no effect
	noAccess      bool // the client may not read the room now
	accessUnknown bool // the store could not say whether the client may read: the cursor continues at accessLostAt
	beforeSuback  bool // deliver nothing yet: the SUBACK of its subscription is not queued
	behind        bool // on the client's list
	fetching      bool // a page is being read
	announce      bool // send me/sync when the head is reached
	lagging       bool // in worker.lagging
	lagStored     bool // the store has a lag for it

	values, pending, retained values // room values: taken by the filters, to be sent, and to be sent as retained
	listed                    bool   // on its client's list for these values
	present                   bool   // the client counts as present in the room
	rosterTooLarge            bool   // the list of users online was above the client's Maximum Packet Size
}

// cursorDetail is the part of a cursor that is zero while it is live.
type cursorDetail struct {
	page         []*storage.Entry
	ends         map[uint64]storage.End // by seq, for a page from the disk; nil = the page is from memory
	from         uint64                 // first seq that the next me/sync reports
	replayTo     uint64                 // a replay asked for entries up to here: they do not count as lag
	since        int64                  // coarse ms when it fell behind
	expired      uint64                 // expired entries that were skipped
	collapsed    uint64                 // entries skipped because a newer one has their collapse_key
	leftOut      uint64                 // first entry that was too large for the client and is not reported as a gap yet, 0 = none
	repeats      uint64                 // number of next deliveries that an earlier connection may have been sent
	accessLostAt uint64                 // next when access ended; later entries are skipped and reported as a gap
	lagSeq       uint64                 // the lag that the store has, 0 = not known

	gaps   []sentGap           // oldest first
	states map[string]struct{} // state keys to be sent
	scan   *stateScan          // set while all state keys are being sent
}

// detail returns a copy of the cursor's details.
func (cur *cursor) detail() (d cursorDetail) {
	if cur.details != nil {
		d = *cur.details
	}
	return d
}

// change returns the cursor's details, to change them.
func (cur *cursor) change() *cursorDetail {
	if cur.details == nil {
		cur.details = new(cursorDetail)
	}
	return cur.details
}

// shrink frees the details if a live cursor has nothing in them.
func (cur *cursor) shrink() {
	d := cur.details
	if d != nil && !cur.behind && !cur.noAccess && d.from|d.replayTo|d.leftOut|d.repeats|d.lagSeq == 0 &&
		d.states == nil && d.scan == nil && len(d.gaps) == 0 {
		cur.details = nil
	}
}

// hasLeftOut reports whether entries that were too large for the client are still to be reported as a gap.
func (cur *cursor) hasLeftOut() bool { return cur.details != nil && cur.details.leftOut > 0 }

// mayRepeat reports whether an earlier connection may have been sent the next entry.
func (cur *cursor) mayRepeat() bool { return cur.details != nil && cur.details.repeats > 0 }

// firstUnsent returns the first entry that this connection has neither been sent nor been told of as a gap.
func (cur *cursor) firstUnsent() uint64 {
	first := cur.next
	if cur.noAccess {
		first = cur.detail().accessLostAt
	}
	if cur.hasLeftOut() {
		return min(first, cur.details.leftOut)
	}
	return first
}

// cursor returns the client's cursor on a room, nil if it has none.
func (c *Subscriber) cursor(k storage.RoomKey) *cursor { return c.cursors.Get(c.w.rooms[k]) }

// attach gives c a cursor on the room that starts at next, or moves its existing cursor back to next. With next = 0 a
// new cursor starts at the head and an existing one stays. attach returns nil when no filter of c covers the room.
func (w *worker) attach(c *Subscriber, k storage.RoomKey, next uint64) *cursor {
	cur := c.cursor(k)
	by := w.coverageOf(c, k)
	if len(by.filters) == 0 {
		if cur != nil {
			w.drop(cur)
		}
		return nil
	}
	if cur == nil {
		cur = w.newCursor(c, k, next, by.readsAll)
	} else {
		w.recheckAccess(cur)
		if next > 0 && next < cur.next {
			cur.next, cur.change().page = next, nil
		}
	}
	w.setFilters(cur, by)
	w.mayLag(cur)
	return cur
}

// reattach is attach for a room of which the user may have become a member, or have ceased to be one.
func (w *worker) reattach(c *Subscriber, k storage.RoomKey) *cursor {
	if cur := c.cursor(k); cur != nil {
		cur.joined = false
	}
	return w.attach(c, k, 0)
}

// newCursor gives c a cursor without filters on a room. It starts at next (0 = after the newest entry). The cursor
// delivers nothing until the SUBACK is queued. It also waits while the session is being resumed, since its stored
// position may be earlier.
func (w *worker) newCursor(c *Subscriber, k storage.RoomKey, next uint64, readsAll bool) *cursor {
	r := w.roomOf(k)
	cur := &cursor{client: c, room: r, index: int32(len(r.cursors)), readsAll: readsAll}
	cur.next = w.nextSeq(cur)
	r.cursors = append(r.cursors, cur)
	c.cursors.Put(r, cur)
	if c.subscribing != nil {
		cur.beforeSuback, cur.startPos = true, math.MaxUint64
		c.subscribing.held = append(c.subscribing.held, cur)
	}
	w.setAccess(cur, cur.next)
	if next > 0 {
		cur.next = next
		if cur.accessUnknown {
			cur.change().accessLostAt = next
		}
	}
	w.wait(cur)
	return cur
}

// wait puts a cursor that may not deliver yet on its client's list.
func (w *worker) wait(cur *cursor) {
	if cur.beforeSuback || cur.client.resuming != nil {
		w.fallBehind(cur)
	}
}

// setFilters sets the subscriptions that cover the room of the cursor.
func (w *worker) setFilters(cur *cursor, by coverage) {
	cur.filters = by.filters
	if by.readsAll != cur.readsAll {
		cur.readsAll, cur.change().page = by.readsAll, nil // The page was read through the other view.
		w.setAccess(cur, cur.room.swept+1)
	}
	cur.qos, cur.matchesAll, cur.identified, cur.joined = by.qos, by.matchesAll, by.identified, by.joined
	w.setValues(cur, by.values)
	w.setPresent(cur)
}

// drop removes the cursor. The client may still acknowledge what it sent.
func (w *worker) drop(cur *cursor) {
	r, c := cur.room, cur.client
	last := len(r.cursors) - 1
	moved := r.cursors[last]
	r.cursors[cur.index] = moved
	moved.index = cur.index
	r.cursors[last] = nil
	r.cursors = r.cursors[:last]
	if r.sweeping && moved != cur && int(cur.index) < r.nextCursor && last >= r.nextCursor { // the sweep has passed its new index
		if moved.next <= r.lapHead { // The next lap delivers later entries.
			w.leaveBehind(moved)
		}
		if moved.sweepsHead() {
			w.markPending(moved, valueHead, false)
		}
	}
	c.cursors.Delete(r)
	cur.dropped = true
	delete(w.recheckAt, cur)
	w.setValues(cur, 0)
	cur.filters = nil
	w.setPresent(cur)
	c.hasDropped = c.hasDropped || cur.behind // A search of the list for each of many cursors would stall the worker.
	cur.behind = false
	c.window.forget(cur)
	if last == 0 {
		w.forgetRoom(r)
	}
}
