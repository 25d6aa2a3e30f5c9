package delivery

import (
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Admins and auditors read every room of their namespace with a $all/ filter. Such a client has a normal cursor on each
// room. It gets cursors on existing rooms when it subscribes, and on new rooms when they first change. Access rules
// (MayRead) do not apply to these cursors. The node's log records each subscription for audits. A stored session at
// QoS 1 has a position and lags like any other, and resumes in each room that has changed.

// maxQuietRooms is how many existing rooms get a cursor when a $all/ filter that names no room begins. It keeps the
// quiet rooms of a large namespace out of memory. Each further room gets its cursor with its next change.
const maxQuietRooms = 100_000

// mayReadAll reports whether id may use $all/ now.
func mayReadAll(id auth.Identity) bool { return id.Admin || id.Auditor }

// viewOf returns the record for a reader on $all/, and what members see for any other.
func (p *Pool) viewOf(k storage.RoomKey, readsAll bool) storage.View {
	if readsAll {
		return p.cfg.Store.View(k).Record()
	}
	return p.cfg.Store.View(k)
}

// nextSeq returns where a cursor begins that needs only new entries. On $all/ that follows those of a deleted room.
func (w *worker) nextSeq(cur *cursor) uint64 {
	if !cur.readsAll || cur.room.state() != nil {
		return cur.room.head() + 1
	}
	h, err := w.p.cfg.Store.HeadOf(cur.room.key)
	if err != nil {
		w.failAllRooms(cur.client, err)
	}
	return max(h.First, 1)
}

// skipDeleted declares the entries that a reader on $all/ has lost with their room as a gap.
func (w *worker) skipDeleted(cur *cursor) {
	if !cur.readsAll || cur.beforeSuback || cur.client.resuming != nil || cur.room.state() != nil {
		return
	}
	if next := w.nextSeq(cur); cur.next < next {
		w.skipTo(cur, next)
	}
}

// includesAll reports whether one of the filters is a $all/ filter, which shows the room without a check of access.
func includesAll(filters []*Subscription) bool {
	return slices.ContainsFunc(filters, func(s *Subscription) bool { return s.Filter.All })
}

func includesAllRooms(subs []*Subscription) bool {
	return slices.ContainsFunc(subs, func(s *Subscription) bool { return s.Filter.AllRooms() })
}

// indexAllRoomsReader adds c to the readers of $all/ or removes it, according to its filters.
func (w *worker) indexAllRoomsReader(c *Subscriber) {
	if includesAllRooms(c.subs) {
		w.allRoomsReaders.add(c.Session.NS, c)
	} else {
		w.allRoomsReaders.remove(c.Session.NS, c)
	}
	w.readsAllRooms.Store(len(w.allRoomsReaders) > 0)
}

// readAllRooms gives c its missing cursors in its namespace, for the entries after c.allRoomsFrom. Then it calls
// done on the worker, and says whether quiet rooms were left out.
func (w *worker) readAllRooms(c *Subscriber, done func(hasMore bool)) {
	pos := c.allRoomsFrom
	w.p.readFor(c.user(), func() {
		var starts []start
		hasMore := false
		err := w.p.cfg.Store.EachRoomEver(c.Session.NS, func(r *storage.Room) error {
			if r.Head.Pos <= pos && r.Deleted {
				return nil
			}
			if r.Head.Pos <= pos && len(starts) >= w.p.quietRooms {
				hasMore = true
				return nil
			}
			next, err := w.p.seqAfter(r.Key, pos)
			starts = append(starts, start{room: r.Key.Room, next: next})
			return err
		})
		if err != nil {
			w.failAllRooms(c, err)
			return
		}
		w.postStarts(c, starts, func(s start) { w.joinAt(c, s) }, func() {
			done(hasMore)
			w.serve(c)
		})
	})
}

func (w *worker) failAllRooms(c *Subscriber, err error) {
	w.p.log.Error("read rooms for $all", "user", c.Session.NS+"/"+c.Session.User, "err", err)
	c.Disconnect(frame.ReasonImplementation)
}

// beginAllRooms is readAllRooms for a new or resumed subscription. It tells the client if rooms were left out.
func (w *worker) beginAllRooms(c *Subscriber, done func()) {
	w.readAllRooms(c, func(hasMore bool) {
		if hasMore {
			w.sendError(c, problem.Event{Op: problem.OpSession, Problem: problem.New(problem.Limit,
				"$all/ delivers the messages of all rooms, but the retained and live values of only %d quiet rooms. "+
					"Name a room in the filter to get its values before its next change.", w.p.quietRooms)})
		}
		done()
	})
}

// awaitAllRooms keeps the position of c's session at pos until the returned function is called, because rooms with
// later entries may have no cursor yet.
func (w *worker) awaitAllRooms(c *Subscriber, pos uint64) (done func()) {
	if c.joining == 0 || pos < c.joinPos {
		c.joinPos = pos
	}
	c.joining++
	w.lacksCursors(c)
	return func() { c.joining-- }
}

// findChangedRooms gives c cursors on the rooms that got entries while a snapshot replaced the store.
func (w *worker) findChangedRooms(c *Subscriber, dispatched uint64) {
	done := w.awaitAllRooms(c, dispatched)
	w.readAllRooms(c, func(bool) { done() })
}

// roomsChanged gives the readers of $all/ cursors on changed rooms on which they have none yet. It reads only what was
// written a moment ago. The cursors exist before the position of a session can pass the change.
func (w *worker) roomsChanged(changed []storage.RoomKey) {
	for ns, clients := range w.allRoomsReaders {
		for c := range clients.All() {
			for _, k := range changed {
				if k.NS == ns && k.IsRoom() && c.cursor(k) == nil && mayReadAll(c.Identity()) {
					w.readNewRoom(c, k)
				}
			}
		}
	}
}

// readNewRoom gives c a cursor on a room that is new to it, and sends it the values of that room.
func (w *worker) readNewRoom(c *Subscriber, k storage.RoomKey) {
	next, err := w.p.seqAfter(k, c.allRoomsFrom)
	if err != nil {
		w.failAllRooms(c, err)
		return
	}
	if cur := w.joinAt(c, start{room: k.Room, next: next}); cur != nil {
		w.markPending(cur, cur.values, false)
		w.sendStates(cur, nil)
		c.Wake()
	}
}
