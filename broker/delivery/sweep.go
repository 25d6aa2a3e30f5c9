package delivery

import (
	"math"

	"github.com/madang-chat/madang/internal/trace"
	"github.com/madang-chat/madang/storage"
)

// sliceReaders is how many cursors of a room are swept before the next room. Their sends take about half a
// millisecond.
const sliceReaders = 64

// slicesPerBatch is how many slices are swept before the batch of sends is submitted.
const slicesPerBatch = 32

// A sweep is a ring. Each slice of cursors gets all entries up to the room's newest, so an entry waits for one lap at
// most. The ring stops after a lap during which no entry has arrived.

// beginSweep starts to sweep a room that has new entries.
func (w *worker) beginSweep(r *room) {
	if !r.sweeping && w.beginLap(r) {
		w.sweeping = append(w.sweeping, r)
	}
}

// beginLap starts a lap at the first cursor. It returns false during a rest, and if no entry has arrived since the
// previous lap began.
func (w *worker) beginLap(r *room) bool {
	r.trimStreams()
	if w.keepResting(r) {
		return false
	}
	head := w.checkedHead(r)
	r.sweeping = head > r.lapHead
	r.sweepSince, r.grownAt = r.grownAt, 0
	if r.sweeping {
		r.first, r.lapHead, r.nextCursor = r.lapHead+1, head, 0
		w.prepareRest(r)
		r.chooseStreams()
		if due := w.mayRepeatHead(r); r.lastHead != nil {
			r.lastHead.inSweep = due
		}
	}
	return r.sweeping
}

// sweep serves a slice of each room in turn, so that a room with thousands of readers does not delay small ones.
func (w *worker) sweep() {
	left := w.sweeping[:0]
	for i, r := range w.sweeping {
		if i%slicesPerBatch == slicesPerBatch-1 {
			w.submit() // the first of them have waited long enough
		}
		w.deliverSlice(r)
		if r.nextCursor >= len(r.cursors) {
			w.beginRest(r)
			if r.sweepSince != 0 {
				w.sweptSince = append(w.sweptSince, r.sweepSince)
			}
		}
		if r.nextCursor < len(r.cursors) || (len(r.cursors) > 0 && w.beginLap(r)) {
			left = append(left, r)
		} else {
			r.sweeping = false
		}
	}
	if len(w.sweeping) > 0 {
		trace.Mark(trace.Send)
	}
	w.submit()
	clear(w.sweeping[len(left):])
	w.sweeping = left
}

// deliverSlice delivers the new entries of a room to the next of its cursors.
func (w *worker) deliverSlice(r *room) {
	r.swept = max(r.swept, r.lapHead, w.checkedHead(r))
	end := min(r.nextCursor+w.perSlice, len(r.cursors))
	first, head := r.firstLacked(r.nextCursor, end), r.swept
	w.entries = w.entries[:0]
	if first <= head {
		w.entries, _ = r.wake().Recent(w.entries, first, head, math.MaxInt, maxJSONBytes)
	}
	whole := first <= head && uint64(len(w.entries)) == head-first+1
	w.shared.reset()
	if whole {
		w.extendStreams(r)
	}
	for ; r.nextCursor < end; r.nextCursor++ {
		cur := r.cursors[r.nextCursor]
		if cur.noAccess {
			// The worker may learn only after the head has moved that the client may read again.
			w.setAccess(cur, max(cur.next, r.first))
			if cur.noAccess {
				cur.next = max(cur.next, head+1)
				continue
			}
		}
		if !cur.behind {
			w.skipHidden(cur)
		}
		withHead, next, bytes, stream := cur.sweepsHead(), cur.next, w.sent.bytes, r.countReader(cur)
		switch {
		case cur.behind: // serve delivers to it, in its client's turn
		case whole && stream != nil && w.sendStream(cur, stream):
			cur.next = head + 1
		case whole && cur.next == first && !withHead && !cur.client.hasRowsReady() && !cur.needsStubs(w.entries) && w.sendShared(cur):
			cur.next = head + 1
		case !w.advance(cur, w.entries, head, math.MaxInt):
			w.leaveBehind(cur)
		}
		if withHead {
			w.sendSweptHead(cur)
		}
		r.rest.count(cur, cur.next > next, w.sent.bytes-bytes)
	}
	clear(w.entries)
}

// firstLacked returns the oldest entry that the lap owes to one of the cursors from index from up to to.
func (r *room) firstLacked(from, to int) uint64 {
	first := r.swept + 1
	for i := from; i < to; i++ {
		if cur := r.cursors[i]; !cur.behind {
			first = min(first, cur.next)
		}
	}
	return max(first, r.first)
}

// leaveBehind puts a cursor that a sweep could not serve on its client's list.
func (w *worker) leaveBehind(cur *cursor) {
	w.fallBehind(cur)
	if w.canTake(cur) {
		cur.client.Wake() // it waits for a page, not for its socket
	}
}

// advance delivers entries to the cursor, up to head and at most budget. It returns true when the cursor is live.
func (w *worker) advance(cur *cursor, entries []*storage.Entry, head uint64, budget int) bool {
	for n := 0; cur.next <= head; n++ {
		if n == budget || len(entries) == 0 {
			return false
		}
		i := cur.next - entries[0].Seq // if cur.next is below the first entry, i wraps and is too large
		if i >= uint64(len(entries)) || !w.canTake(cur) {
			return false
		}
		w.deliver(cur, entries[i])
		cur.next++
	}
	if cur.hasLeftOut() {
		w.declareLeftOut(cur)
	}
	return true
}

// deliver sends the entry if a filter of the cursor takes it.
func (w *worker) deliver(cur *cursor, e *storage.Entry) {
	c := cur.client
	qos := cur.qos
	var ids []uint32
	if !cur.matchesAll {
		var ok bool
		if qos, ids, ok = cur.match(e); !ok {
			return
		}
	}
	if cur.behind && w.skipEnded(cur, e) {
		return
	}
	dup := qos > 0 && cur.mayRepeat() && (e.Pos <= c.sentPos || e.TS <= c.sentUntil)
	if seen := w.entryFor(cur, e); seen != e {
		e = seen // the shared frame has the content
	} else if len(ids) == 0 && !dup {
		w.sendEntry(cur, w.frame(cur.room.key, e, c.Version, qos), e, false, nil)
		return
	}
	f := w.encode(nil, cur.room.key, e, c.Version, qos, dup, ids)
	w.sendEntry(cur, &f, e, dup, ids)
}

// match returns the highest QoS and all subscription ids of the filters that take an entry.
func (cur *cursor) match(e *storage.Entry) (qos byte, ids []uint32, ok bool) {
	k, c := cur.room.key, cur.client
	own := e.User == c.Session.User && e.Device == c.Session.Client && e.Device != ""
	for _, s := range cur.filters {
		if s.NoLocal && own || !s.acceptsType(k, e.Type) {
			continue
		}
		ok = true
		qos = max(qos, s.QoS)
		if s.ID != 0 {
			ids = append(ids, s.ID)
		}
	}
	return qos, ids, ok
}
