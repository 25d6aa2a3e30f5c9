package delivery

import (
	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/storage"
)

// A worker asks the store about a room when it makes a cursor. So the goroutine that gives it the work first reads the same
// things, and holds the room in the store's memory until the worker is done. Nothing but speed depends on that.

// held has the rooms that are held for a task of a worker.
type held []storage.Pinned

// hold reads what the worker needs for a cursor of c on a room. The worker reports errors, when it reads again.
func (h *held) hold(c *Subscriber, k storage.RoomKey) {
	cfg := &c.w.p.cfg
	pin := cfg.Store.Pin(k)
	*h = append(*h, pin)
	st, _ := pin.Room()
	if !k.IsRoom() {
		return
	}
	if c.readsJoined.Load() || st != nil && presence.HasReceipts(st) {
		_, _ = cfg.Access.Joined(c.Identity(), k)
	}
	_, _, _ = cfg.Access.MayReadFrom(c.Identity(), k)
}

func (h held) release() {
	for _, pin := range h {
		pin.Unpin()
	}
}

// sliceStarts is how many cursors one chore makes.
const sliceStarts = 64

// postStarts has the worker call each for all cursors to start, a slice in each chore, and then done. It calls
// neither once c is detached. It reads the store, so it must run outside the worker.
func (w *worker) postStarts(c *Subscriber, starts []start, each func(start), done func()) {
	for isLast := false; !isLast; {
		some := starts[:min(len(starts), sliceStarts)]
		starts = starts[len(some):]
		isLast = len(starts) == 0
		rooms, mustFinish := holdStarts(c, some), isLast
		w.postChore(func() {
			defer rooms.release()
			if c.detached {
				return
			}
			for _, s := range some {
				each(s)
			}
			if mustFinish {
				done()
			}
		})
	}
}

// holdStarts holds the rooms in which c is about to get cursors.
func holdStarts(c *Subscriber, starts []start) held {
	h := make(held, 0, len(starts))
	for _, s := range starts {
		h.hold(c, storage.RoomKey{NS: c.Session.NS, Room: s.room})
	}
	return h
}
