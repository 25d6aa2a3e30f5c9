package delivery

import (
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// The head of a room shows its newest message. Mostly that is the entry that a sweep delivers, and the head then leaves
// in the same send. Otherwise the message is read outside the worker, for many rooms at a time.

// headEvery is the shortest time between two heads of a room.
const headEvery = time.Second

// roomHead is a worker's state of the value head of a room.
type roomHead struct {
	payload  []byte // nil: not made yet
	shows    uint64 // seq of the message in the payload, 0 = none
	of       headOf
	sent     int64     // ms when it was last sent after a change
	used     int64     // ms when it was last needed
	load     *headLoad // nil = the newest message is not being read
	rewrites uint32    // how often existing entries have changed, which it may contain
	due      bool      // it is to be sent again
	inSweep  bool      // the current sweep sends it
}

// headState returns the state of a room's head. It lasts until flushHeads finds it unused for a second.
func (w *worker) headState(r *room) *roomHead {
	if r.lastHead == nil {
		r.lastHead = new(roomHead)
		w.heads = append(w.heads, r)
		w.pacing.Store(true)
	}
	r.lastHead.used = w.p.cfg.Clock.Now()
	return r.lastHead
}

// outdateHead discards the head that was made, although the room may have no new entries.
func (r *room) outdateHead() {
	if h := r.lastHead; h != nil {
		h.rewrites++
		h.payload = nil
	}
}

// headOf identifies the state from which a head was made. The room may since have been trimmed, or deleted and created
// again.
type headOf struct {
	made       int64
	first, seq uint64
}

func headOfRoom(st *storage.Room) headOf { return headOf{st.Made, st.Head.First, st.Head.Seq} }

// headLoad is a head that is made outside the worker.
type headLoad struct {
	room     *room
	state    *storage.Room
	rewrites uint32
	waiting  []*cursor

	payload []byte
	shows   uint64 // seq of the message in the payload, 0 = none
	lasts   bool   // the payload is valid until the room changes
}

// makeHead reports whether the room's head is ready, and makes it if memory has all that it needs.
func (w *worker) makeHead(r *room) bool {
	h, st := w.headState(r), r.state()
	if st == nil || h.load != nil {
		return false
	}
	if h.payload != nil && h.of == headOfRoom(st) {
		return true
	}
	var buf [1]*storage.Entry
	newest, _ := r.wake().Recent(buf[:0], st.Head.Seq, st.Head.Seq, 1, 1)
	if len(newest) == 0 || !newest[0].HasPreview() || newest[0].Expiry != 0 {
		return false
	}
	h.payload, h.of = w.p.cfg.Calls.Head(st.Head, newest[0], nil), headOfRoom(st) // an edit would be a later entry
	h.shows = newest[0].Seq
	return true
}

// awaitHead sends a cursor the head of its room once the newest message has been read.
func (w *worker) awaitHead(cur *cursor) {
	r := cur.room
	h := w.headState(r)
	if h.load == nil {
		st := r.state()
		if st == nil {
			return
		}
		h.load = &headLoad{room: r, state: st, rewrites: h.rewrites}
		w.headLoads = append(w.headLoads, h.load)
	}
	h.load.waiting = append(h.load.waiting, cur)
}

// loadHeads reads the heads that this round has asked for. So a client gets those of its rooms in one send.
func (w *worker) loadHeads() {
	loads := w.headLoads
	if len(loads) == 0 {
		return
	}
	w.headLoads = nil
	w.p.read(func() {
		for _, l := range loads {
			w.p.readHead(l)
		}
		w.post(func() {
			for _, l := range loads {
				w.headLoaded(l)
			}
		})
	})
}

func (p *Pool) readHead(l *headLoad) {
	k := l.state.Key
	last, edit, err := p.cfg.Store.LastMessage(k)
	if err != nil {
		p.log.Error("read the newest message", "room", k.Room, "err", err)
	}
	// If the room was deleted and created again meanwhile, its head must not contain a message of the old room.
	now, readErr := p.cfg.Store.Room(k)
	same := readErr == nil && now != nil && now.Made == l.state.Made
	if last != nil && (!same || last.Seq < now.Head.First) {
		last, edit = nil, nil
	}
	if last != nil {
		l.shows = last.Seq
	}
	l.payload, l.lasts = p.cfg.Calls.Head(l.state.Head, last, edit), err == nil && (last == nil || last.Expiry == 0)
}

// headLoaded sends a head to the cursors that wait for it. If the room has changed meanwhile, they queue for a newer one.
func (w *worker) headLoaded(l *headLoad) {
	r := l.room
	h := r.lastHead
	moved := r.head() != l.state.Head.Seq || l.rewrites != h.rewrites
	h.load, h.payload, h.shows, h.of = nil, l.payload, l.shows, headOfRoom(l.state)
	if moved || !l.lasts {
		h.payload = nil
	}
	for _, cur := range l.waiting {
		switch {
		case cur.dropped || cur.pending&valueHead == 0 || cur.noAccess:
		case moved:
			w.queuePending(cur)
		default:
			w.sendHead(cur, l.payload, l.shows)
		}
	}
}

// sendHead sends a head that shows the message with a seq. A client that may not read this message gets only the numbers.
func (w *worker) sendHead(cur *cursor, payload []byte, shows uint64) {
	if shows > 0 && shows < cur.visibleFrom {
		st := cur.room.state()
		if st == nil {
			return
		}
		payload = w.p.cfg.Calls.Head(st.Head, nil, nil)
	}
	w.sendValue(cur, topic.Head, valueHead, payload)
}

// mayRepeatHead reports whether a changed head is to be sent now. Within a second of the last one it lets the head wait
// for flushHeads.
func (w *worker) mayRepeatHead(r *room) bool {
	if r.headReaders == 0 {
		return false
	}
	h, now := w.headState(r), w.p.cfg.Clock.Exact()
	if h.due = now-h.sent < headEvery.Milliseconds(); !h.due {
		h.sent = now
	}
	return !h.due
}

// headMoved sends head to the cursors that take it, at once or when a second has passed since the last time.
func (w *worker) headMoved(r *room) {
	if w.mayRepeatHead(r) {
		for _, cur := range r.cursors {
			w.markPending(cur, valueHead, false)
		}
	}
}

// sweepsHead reports whether the sweep of its room is to send the cursor the head.
func (cur *cursor) sweepsHead() bool {
	h := cur.room.lastHead
	return h != nil && h.inSweep && cur.values&valueHead != 0
}

// sendSweptHead sends the head after the entries of a sweep, or lets it wait like any value.
func (w *worker) sendSweptHead(cur *cursor) {
	if !cur.behind && cur.pending == 0 && w.makeHead(cur.room) && w.hasRoom(cur.client) {
		w.sendHead(cur, cur.room.lastHead.payload, cur.room.lastHead.shows)
	} else {
		w.markPending(cur, valueHead, false)
	}
}

// rewritten sends head again after existing messages of the room have changed, since the newest may be among them.
func (w *worker) rewritten(k storage.RoomKey) {
	if r := w.rooms[k]; r != nil {
		r.outdateHead()
		w.headMoved(r)
	}
}

// flushHeads sends the heads whose second has passed, and frees those of rooms that have become quiet.
func (w *worker) flushHeads() {
	now := w.p.cfg.Clock.Now()
	w.heads = slices.DeleteFunc(w.heads, func(r *room) bool {
		h := r.lastHead
		if h.due {
			h.due = false
			w.headMoved(r)
		}
		if h.load == nil && !r.sweeping && now-h.used > (headEvery+clock.CoarseTick).Milliseconds() {
			r.lastHead = nil
		}
		return r.lastHead == nil
	})
	if len(w.heads) > 0 {
		w.pacing.Store(true)
	} else {
		w.heads = nil
	}
}
