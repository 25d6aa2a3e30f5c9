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
// (MayRead) do not apply to these cursors. The node's log records each subscription for audits.

// maxQuietRooms is how many existing rooms get a cursor when a $all/ filter that names no room begins. It keeps the
// quiet rooms of a large namespace out of memory. Each further room gets its cursor with its next change.
const maxQuietRooms = 100_000

// mayReadAll reports whether id may use $all/ now.
func mayReadAll(id auth.Identity) bool { return id.Admin || id.Auditor }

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

// readAllRooms gives c cursors on the rooms of its namespace, for the entries committed after pos. Then it calls done
// on the worker.
func (w *worker) readAllRooms(c *Subscriber, pos uint64, done func()) {
	c.allRoomsFrom = pos
	hasMore := false
	w.addCursors(c, func() (out []start, err error) {
		err = w.p.eachStart(c.Session.NS, pos, func(s start) (bool, error) {
			hasMore = len(out) == w.p.quietRooms
			if !hasMore {
				out = append(out, s)
			}
			return !hasMore, nil
		})
		return out, err
	}, func([]start) {
		if hasMore {
			w.sendError(c, problem.Event{Op: problem.OpSession, Problem: problem.New(problem.Limit,
				"$all/ delivers the messages of all rooms, but the retained and live values of only %d quiet rooms. "+
					"Name a room in the filter to get its values before its next change.", w.p.quietRooms)})
		}
		done()
	})
}

// findChangedRooms gives c cursors on the rooms that got entries while a snapshot replaced the store.
func (w *worker) findChangedRooms(c *Subscriber) {
	pos := c.allRoomsFrom
	w.addCursors(c, func() (out []start, err error) {
		err = w.p.eachStart(c.Session.NS, pos, func(s start) (bool, error) {
			r, err := w.p.cfg.Store.Room(storage.RoomKey{NS: c.Session.NS, Room: s.room})
			if r != nil && (r.Head.Pos > pos || len(out) < w.p.quietRooms) {
				out = append(out, s)
			}
			return true, err
		})
		return out, err
	}, func([]start) {})
}

// addCursors gives c the cursors that find returns, then calls done on the worker. find may read the disk and runs
// outside the worker.
func (w *worker) addCursors(c *Subscriber, find func() ([]start, error), done func([]start)) {
	w.p.readFor(c.user(), func() {
		starts, err := find()
		if err != nil {
			w.p.log.Error("read rooms for $all", "user", c.Session.NS+"/"+c.Session.User, "err", err)
			c.Disconnect(frame.ReasonImplementation)
			return
		}
		for some := range slices.Chunk(starts, sliceJoined) {
			rooms := holdStarts(c, some)
			w.postChore(func() {
				defer rooms.release()
				for _, s := range some {
					if !c.detached {
						w.joinAt(c, s)
					}
				}
			})
		}
		w.postChore(func() {
			if !c.detached {
				done(starts)
				w.serve(c)
			}
		})
	})
}

// sliceJoined is how many cursors of a $all/ filter one chore makes.
const sliceJoined = 64

// eachStart calls f for every room of the namespace, with its first seq after the log position pos, until f returns
// false or an error.
func (p *Pool) eachStart(ns string, pos uint64, f func(start) (bool, error)) error {
	for after := ""; ; {
		page, err := p.cfg.Store.RoomIDs(ns, after, roomsPage)
		if err != nil || len(page) == 0 {
			return err
		}
		some, err := p.startsAfter(ns, page, pos)
		if err != nil {
			return err
		}
		for _, s := range some {
			if more, err := f(s); !more || err != nil {
				return err
			}
		}
		after = page[len(page)-1]
	}
}

// startsAfter returns, for each of the rooms, the first seq after the log position pos.
func (p *Pool) startsAfter(ns string, rooms []string, pos uint64) ([]start, error) {
	out := make([]start, 0, len(rooms))
	for _, room := range rooms {
		next, err := p.cfg.Store.SeqAfter(storage.RoomKey{NS: ns, Room: room}, pos)
		if err != nil {
			return nil, err
		}
		out = append(out, start{room: room, next: next})
	}
	return out, nil
}

// roomsChanged gives the readers of $all/ cursors on changed rooms on which they have none yet.
func (w *worker) roomsChanged(changed []storage.RoomKey) {
	for ns, clients := range w.allRoomsReaders {
		for c := range clients.All() {
			var unknown []string
			for _, k := range changed {
				if k.NS == ns && k.IsRoom() && c.cursor(k) == nil {
					unknown = append(unknown, k.Room)
				}
			}
			if len(unknown) > 0 && mayReadAll(c.Identity()) {
				w.readMoreRooms(c, unknown)
			}
		}
	}
}

// readMoreRooms gives c cursors on rooms that are new to it, and sends it the values of these rooms.
func (w *worker) readMoreRooms(c *Subscriber, rooms []string) {
	pos := c.allRoomsFrom
	w.addCursors(c, func() ([]start, error) { return w.p.startsAfter(c.Session.NS, rooms, pos) }, func(starts []start) {
		for _, s := range starts {
			if cur := c.cursor(storage.RoomKey{NS: c.Session.NS, Room: s.room}); cur != nil {
				w.markPending(cur, cur.values, false)
				w.sendStates(cur, nil)
			}
		}
	})
}
