package delivery

import (
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
)

// Admins and auditors read every room of their namespace with a $all/ filter. Such a client has a normal cursor on each
// room. It gets cursors on existing rooms when it subscribes, and on new rooms when they first change. Access rules
// (MayRead) do not apply to these cursors. The node's log records each subscription for audits.

// maxRoomsRead is how many rooms a client can read with a $all/ filter that names no room. It gets nothing from further
// rooms.
const maxRoomsRead = 100_000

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
// on the worker, unless done is nil.
func (w *worker) readAllRooms(c *Subscriber, pos uint64, done func()) {
	c.allRoomsFrom = pos
	w.addCursors(c, func() ([]start, error) { return w.p.roomsFrom(c.Session.NS, pos) }, func([]start) {
		if done != nil {
			done()
		}
	})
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

// roomsFrom returns, for every room of the namespace, the first seq after the log position pos.
func (p *Pool) roomsFrom(ns string, pos uint64) (out []start, err error) {
	after := ""
	for len(out) < maxRoomsRead {
		page, err := p.cfg.Store.RoomIDs(ns, after, roomsPage)
		if err != nil || len(page) == 0 {
			return out, err
		}
		some, err := p.startsAfter(ns, page, pos)
		if err != nil {
			return nil, err
		}
		out = append(out, some...)
		after = page[len(page)-1]
	}
	return out, nil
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
				if k.NS == ns && k.IsRoom() && c.cursor(k) == nil && c.cursors.Len()+len(unknown) < maxRoomsRead {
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
