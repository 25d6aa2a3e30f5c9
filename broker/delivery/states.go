package delivery

import (
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Readers of a room get each change of its state keys. If the room has an interval, each key is sent at most once in
// that time, and then only with its newest value. So a browser that follows five hundred riders gets no more than it
// can show. Live values have an interval of their own. A reader with a full socket gets the newest value of each key
// when the socket has room.

// stateChanged sends the new value of a state key, or lets it wait for the room's interval.
func (w *worker) stateChanged(n storage.StateName, by storage.StateWriter) {
	r := w.withValues(n.Room)
	if r == nil || r.values.stateReaders == 0 {
		return
	}
	st := r.state()
	if st == nil {
		return
	}
	if st.StateMS > 0 {
		w.notePaced(r)
	}
	if r.values.states.take(n.Key, by, w.p.cfg.Clock.Elapsed(), st.StateMS) {
		w.sendStateChange(r, n.Key, by)
	}
}

// sendStateChange sends the newest value of a state key, which by has set. A subscription with No Local does not get the
// changes of its own device. It does get their values when it begins.
func (w *worker) sendStateChange(r *room, key string, by storage.StateWriter) {
	v := w.stateOf(r, key)
	if v == nil {
		return
	}
	var frames [2]frame.Frame // v3.1.1 and v5, without subscription ids
	for _, cur := range r.cursors {
		c := cur.client
		if cur.noAccess || cur.values&valueState == 0 || !cur.takesState(key, false) {
			continue
		}
		if scan := cur.detail().scan; scan != nil && scan.reading {
			if scan.newer == nil {
				scan.newer = map[string]struct{}{}
			}
			scan.newer[key] = struct{}{}
		}
		own := by.Client != "" && by == storage.StateWriter{User: c.Session.User, Client: c.Session.Client}
		if !cur.takesState(key, own) {
			delete(cur.detail().states, key) // an older value is no news for the device
			continue
		}
		if w.isFull(c) {
			w.markStatePending(cur, key)
			continue
		}
		delete(cur.detail().states, key) // it gets the newest value now
		if cur.identified || c.isVisitor() {
			w.sendState(cur, v, false, own)
			continue
		}
		f := &frames[kindOf(c.Version, 0)/2]
		if f.Bytes == nil {
			p := frame.Publish{Topic: topic.StateTopic(r.key.NS, r.key.Room, key), Payload: v.JSON, Text: true}
			*f = p.Encode(nil, c.Version)
		}
		w.send(c, f, nil, 0)
	}
}

func (w *worker) stateOf(r *room, key string) *storage.StateValue {
	v, err := w.p.cfg.Store.State(r.key, key)
	if err != nil {
		w.p.log.Error("read state", "room", r.key.Room, "key", key, "err", err)
		return nil
	}
	return v
}

// takesState reports whether the subscription takes a value of a state key. own says that its client has just set it.
func (s *Subscription) takesState(k storage.RoomKey, key string, own bool) bool {
	return !(own && s.NoLocal) && s.Filter.MatchState(k.NS, k.Room, key)
}

func (cur *cursor) takesState(key string, own bool) bool {
	return slices.ContainsFunc(cur.filters, func(s *Subscription) bool { return s.takesState(cur.room.key, key, own) })
}

func (w *worker) sendState(cur *cursor, v *storage.StateValue, retained, own bool) {
	k := cur.room.key
	w.sendTo(cur, topic.StateTopic(k.NS, k.Room, v.Key), v.JSON, retained, func(s *Subscription) bool {
		return s.takesState(k, v.Key, own)
	})
}

// markStatePending notes that the client is to get a state key when its socket has room. Up to statesByName keys are
// remembered by name. For more, all keys of the room are read and sent again.
func (w *worker) markStatePending(cur *cursor, key string) {
	d := cur.change()
	if d.states == nil {
		d.states = map[string]struct{}{}
	}
	if d.states[key] = struct{}{}; len(d.states) > statesByName {
		d.states = nil
		w.sendStates(cur, nil)
	}
	w.queuePending(cur)
}

// Limits for sending the state of a room.
const (
	statesByName = 64
	statesPage   = 64
	statesBytes  = 256 << 10
)

// stateScan is how far a cursor has received the state of its room.
type stateScan struct {
	after   string
	of      *Subscription // it gets the values as retained; nil: all filters of the cursor get them, not as retained
	deleted deletions
	reading bool
	newer   map[string]struct{} // keys sent during the read of a page, which may contain their old values
	next    *stateScan          // follows this one
}

// deletions says which deleted keys a scan sends. The zero value sends none.
type deletions struct {
	all     bool
	resumed []*Subscription // of a stored session; each takes the deletions since it began
}

func (d *deletions) add(more deletions) {
	d.all = d.all || more.all
	if more.resumed != nil {
		d.resumed = more.resumed
	}
}

func (d *deletions) isEmpty() bool { return !d.all && d.resumed == nil }

// takes reports whether the scan sends a value or a tombstone to the cursor.
func (scan *stateScan) takes(cur *cursor, v *storage.StateValue) bool {
	k := cur.room.key
	switch {
	case v.Deleted:
		missed := func(s *Subscription) bool { return v.DeletedAfter(s.pos) && s.takesState(k, v.Key, false) }
		return cur.takesState(v.Key, false) && (scan.deleted.all || slices.ContainsFunc(scan.deleted.resumed, missed))
	case scan.of != nil:
		return slices.Contains(cur.filters, scan.of) && scan.of.takesState(k, v.Key, false)
	}
	return cur.takesState(v.Key, false)
}

// sendStates begins to send the state of a room. With s, the new subscription s gets it as retained. Without s, the
// cursor gets all state that its filters cover, with the deleted keys.
func (w *worker) sendStates(cur *cursor, s *Subscription) {
	w.scanStates(cur, s, deletions{all: s == nil})
}

// sendDeletedStates sends a resumed session the keys that were deleted since its stored subscriptions began. The position of
// the session cannot narrow that: state has QoS 0, so a broken connection loses deletions before the broker notices its end.
func (w *worker) sendDeletedStates(c *Subscriber, stored []*Subscription) {
	for _, cur := range c.cursors.All() {
		if cur.values&valueState == 0 {
			continue
		}
		if st := cur.room.state(); st != nil && st.Tombs > 0 {
			w.scanStates(cur, nil, deletions{resumed: stored})
		}
	}
}

// scanStates starts a scan of a room's state, unless memory shows that it would find nothing.
func (w *worker) scanStates(cur *cursor, of *Subscription, deleted deletions) {
	if cur.noAccess || cur.values&valueState == 0 {
		return
	}
	if st := cur.room.state(); st == nil || st.States == 0 && (st.Tombs == 0 || deleted.isEmpty()) {
		return
	}
	switch scan := cur.detail().scan; {
	case scan == nil:
		cur.change().scan = &stateScan{of: of, deleted: deleted}
		w.queuePending(cur)
	case deleted.resumed != nil && scan.after == "" && !scan.reading: // it has not begun, and can include them
		scan.deleted.add(deleted)
	default: // the running scan continues, so that it ends
		if scan.next == nil {
			scan.next = new(stateScan)
		}
		scan.next.deleted.add(deleted)
	}
}

// sendPendingStates sends a cursor the pending state of its room. It returns false when the client's socket is full.
func (w *worker) sendPendingStates(cur *cursor) bool {
	if cur.details == nil {
		return true
	}
	defer cur.shrink()
	for key := range cur.detail().states {
		if !w.hasRoom(cur.client) {
			return false
		}
		delete(cur.detail().states, key)
		if v := w.stateOf(cur.room, key); v != nil {
			w.sendState(cur, v, false, false)
		}
	}
	cur.change().states = nil
	if scan := cur.detail().scan; scan != nil && !scan.reading {
		if !w.hasRoom(cur.client) {
			return false
		}
		w.readStates(cur, scan)
	}
	return true
}

// readStates reads the next page of a room's state outside the worker, and sends it.
func (w *worker) readStates(cur *cursor, scan *stateScan) {
	scan.reading, scan.newer = true, nil
	k, after, deleted := cur.room.key, scan.after, !scan.deleted.isEmpty()
	w.p.readFor(cur.client.user(), func() {
		var page []storage.StateValue
		bytes, done := 0, true
		err := w.p.cfg.Store.States(k, after, deleted, func(v storage.StateValue) bool {
			page = append(page, v)
			bytes += len(v.JSON)
			done = len(page) < statesPage && bytes < statesBytes
			return done
		})
		if err != nil {
			w.p.log.Error("read state", "room", k.Room, "err", err)
		}
		w.post(func() {
			scan.reading = false
			if cur.dropped || cur.detail().scan != scan {
				return
			}
			if cur.client.isPaused() { // The page is read again after the pause.
				page, done = nil, false
			}
			for i := range page {
				v := &page[i]
				scan.after = v.Key
				if _, old := scan.newer[v.Key]; !old && !cur.noAccess && scan.takes(cur, v) {
					w.sendState(cur, v, scan.of != nil && !v.Deleted, false)
				}
			}
			if done {
				cur.change().scan = nil
				cur.shrink()
				if scan.next != nil {
					w.scanStates(cur, nil, scan.next.deleted)
				}
				return
			}
			w.queuePending(cur)
		})
	})
}
