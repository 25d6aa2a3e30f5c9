package delivery

import (
	"slices"
	"time"

	"github.com/madang-chat/madang/broker/live"
	"github.com/madang-chat/madang/storage"
)

// A room is awake while something happens in it, or a client takes more of it than messages and head. The store then keeps it
// in memory. Otherwise it sleeps: only its cursors remain, and no periodic work visits it. Any use of its state wakes it.

// room is a room that clients of this worker read.
type room struct {
	w       *worker
	key     storage.RoomKey
	cursors []*cursor
	stored  storage.Pinned // only while it is awake

	lastSeq, lastPos uint64 // of the newest entry when it fell asleep

	// A lap of a sweep delivers at least the entries from first to lapHead to all live cursors.
	first      uint64
	lapHead    uint64        // head when the newest lap began
	swept      uint64        // head when the newest slice began; access was checked up to it
	nextCursor int           // index in cursors
	grownAt    time.Duration // grownRoom.at of the oldest entries after lapHead; 0 = none
	sweepSince time.Duration // the same for the entries of this lap
	rest       *rest         // nil unless the room was large in its last lap
	sweeping   bool

	streams map[streamKind]*stream // nil in a small room

	awake  bool
	used   bool // since the last look of sleepIfQuiet
	drowsy bool // sleepIfQuiet is to look at it

	accessMark  uint32      // of the store, when the access of all cursors was last checked
	clears      uint32      // Clears of the room at that time
	headReaders int32       // cursors that take head
	lastHead    *roomHead   // nil = no head was made or sent in the last second
	values      *roomValues // nil = no cursor has taken another value than head since it woke
}

// withValues returns a room of which a cursor may take another value than head, or nil.
func (w *worker) withValues(k storage.RoomKey) *room {
	if r := w.rooms[k]; r != nil && r.values != nil {
		return r
	}
	return nil
}

func (w *worker) roomOf(k storage.RoomKey) *room {
	r := w.rooms[k]
	if r == nil {
		r = &room{w: w, key: k}
		r.key, r.swept = r.wake().Key(), r.head()
		r.lapHead = r.swept
		r.accessMark, w.rooms[r.key] = r.stored.AccessMark(), r
		if k.IsRoom() {
			w.p.cfg.Peers.Watch(live.PeerKey(k))
		}
	}
	return r
}

// forgetRoom removes a room whose last cursor has ended.
func (w *worker) forgetRoom(r *room) {
	delete(w.rooms, r.key)
	w.endRest(r)
	r.release()
	if r.key.IsRoom() {
		w.p.cfg.Peers.Unwatch(live.PeerKey(r.key))
	}
}

// wake wakes the room, and returns it as the store has it.
func (r *room) wake() storage.Pinned {
	if r.used = true; !r.awake {
		r.awake, r.stored = true, r.w.p.cfg.Store.Pin(r.key)
		r.maySleep()
	}
	return r.stored
}

// release lets the store remove the room from its memory.
func (r *room) release() {
	if r.awake {
		r.stored.Unpin()
		r.awake, r.stored = false, storage.Pinned{}
	}
}

// maySleep lets sleepIfQuiet look at the room once a second.
func (r *room) maySleep() {
	if !r.drowsy {
		r.drowsy, r.w.drowsy = true, append(r.w.drowsy, r)
	}
}

// sliceDrowsy is how many rooms one chore looks at. They take about a tenth of a millisecond.
const sliceDrowsy = 256

// sleepQuietRooms puts the rooms to sleep in which nothing has happened since its last call.
func (w *worker) sleepQuietRooms() {
	for some := range slices.Chunk(w.drowsy, sliceDrowsy) {
		w.postChore(func() {
			for _, r := range some {
				w.sleepIfQuiet(r)
			}
		})
	}
	w.drowsy = nil
}

func (w *worker) sleepIfQuiet(r *room) {
	if r.drowsy = false; !r.awake {
		return
	}
	if r.used || r.isBusy() {
		r.used = false
		r.maySleep()
		return
	}
	if slices.ContainsFunc(r.cursors, func(cur *cursor) bool { return cur.values&^valueHead != 0 }) {
		return // setValues calls maySleep when a cursor takes fewer
	}
	r.lastSeq, r.lastPos = r.knownHead()
	r.values = nil
	r.release()
}

// isBusy reports whether the worker still has something to send in the room.
func (r *room) isBusy() bool {
	if r.sweeping || r.isResting() {
		return true
	}
	return r.lastHead != nil || (r.values != nil && (r.values.paced || r.values.tallied)) ||
		slices.ContainsFunc(r.cursors, func(cur *cursor) bool { return cur.behind && !cur.noAccess || cur.listed })
}

// state returns the room as the store has it now, nil if it does not exist or cannot be read.
func (r *room) state() *storage.Room {
	st, _ := r.wake().Room() // Access reports the error, and stops the cursors
	return st
}

// head returns the seq of the room's newest entry.
func (r *room) head() uint64 {
	if st := r.state(); st != nil {
		return st.Head.Seq
	}
	return 0
}

// knownHead returns the seq and position of the newest entry without waking the room. It includes every entry that was
// passed to the worker, because a round wakes the rooms with new entries before it does anything else.
func (r *room) knownHead() (seq, pos uint64) {
	if !r.awake {
		return r.lastSeq, r.lastPos
	}
	if st, _ := r.stored.Room(); st != nil {
		return st.Head.Seq, st.Head.Pos
	}
	return 0, 0
}
