package delivery

import (
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// lastLookedAt is about how many entries of a room are read at most to find the start of a replay of the last n
// messages.
const lastLookedAt = 4096

// ReplayStart returns the seq at which a replay begins, 0 for no replay. Only entries that s takes count for a replay
// of the last n; nil means all entries. It may read the disk.
func (p *Pool) ReplayStart(k storage.RoomKey, r topic.Replay, s *Subscription) (uint64, *problem.Problem) {
	if r.Mode == topic.ReplayNone {
		return 0, nil
	}
	room, err := p.cfg.Store.Room(k)
	if err != nil {
		return 0, problem.New(problem.NoQuorum, "")
	}
	if room == nil {
		return 1, nil // the room has no entries yet: begin with the first
	}
	h := room.Head
	if r.Mode == topic.ReplaySince {
		return min(r.Since+1, h.Seq+1), nil
	}
	start, err := p.lastDelivered(k, &h, r.Last, s)
	if err != nil {
		p.log.Error("find the start of a replay", "room", k.Room, "err", err)
		start = h.StartOfNewest(uint64(r.Last))
	}
	if !room.IsTrimmed() {
		start = max(start, h.First)
	}
	return start, nil
}

// lastDelivered returns the seq from which a replay delivers n entries. Expired and replaced entries do not count: a
// replay leaves them out, and a client that waits for n messages would wait for ever.
func (p *Pool) lastDelivered(k storage.RoomKey, h *storage.Head, n int, s *Subscription) (uint64, error) {
	start, wanted := h.Seq+1, n
	for e, err := range p.viewOf(k, s != nil && s.Filter.All).Backward(start, lastLookedAt) {
		if err != nil || n == 0 {
			return start, err
		}
		start = e.Seq
		if s == nil || s.acceptsType(k, e.Type) {
			n--
		}
	}
	if n > 0 { // entries that retention removed count as a gap, which the replay reports
		start = min(start, h.StartOfNewest(uint64(wanted)))
	}
	return start, nil
}

// replayPositions returns the positions that a stored session has to keep for a replay from starts. Where the session
// has not received everything before the start, its own position stays.
func (w *worker) replayPositions(c *Subscriber, starts map[string]uint64) map[string]uint64 {
	positions := make(map[string]uint64, len(starts))
	for room, seq := range starts {
		positions[room] = seq
		if cur := c.cursor(storage.RoomKey{NS: c.Session.NS, Room: room}); cur != nil {
			if lag := w.lag(cur); lag > 0 {
				positions[room] = min(seq, lag)
			}
		}
	}
	return positions
}

// replay marks a cursor that was moved back at the client's request.
func (w *worker) replay(cur *cursor) {
	cur.change().replayTo = cur.room.head()
	w.noteStoredLag(cur, 0) // the log has the requested start; the cursor may be before it
	w.fallBehind(cur)
	cur.announce = true
	cur.change().from = cur.next
}

// ReplayPosition returns the position that a stored session has to keep for a room when a replay from seq is asked for.
// It waits for the worker.
func (c *Subscriber) ReplayPosition(room string, seq uint64) (position uint64) {
	c.w.call(func() { position = c.w.replayPositions(c, map[string]uint64{room: seq})[room] })
	return position
}

// Replay moves the client's cursor on a room back and returns the room's newest seq. It returns false when no
// subscription covers the room. The entries and the answer to the call may reach the client in any order; both contain
// the seq. It waits for the worker.
func (c *Subscriber) Replay(k storage.RoomKey, seq uint64) (head uint64, found bool) {
	c.w.call(func() {
		if c.detached {
			return
		}
		if cur := c.w.attachExisting(c, k, seq); cur != nil {
			head, found = cur.room.head(), true
		}
	})
	return head, found
}

// attachExisting moves a cursor back, if there is one.
func (w *worker) attachExisting(c *Subscriber, k storage.RoomKey, next uint64) *cursor {
	cur := c.cursor(k)
	if cur == nil {
		return nil
	}
	w.recheckAccess(cur)
	if next < cur.next {
		cur.next, cur.change().page = next, nil
	}
	w.replay(cur)
	c.Wake()
	return cur
}
