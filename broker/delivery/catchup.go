package delivery

import (
	"cmp"
	"math"
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

const (
	pageEntries  = 256
	pageBytes    = 256 << 10
	turnEntries  = 32   // entries of one cursor before the next gets its turn
	servedTurns  = 4    // turns of one client before the next is served
	frontCursors = 256  // cursors of one client that catch up at a time; each can hold a page
	allRoomsCost = 8    // a cursor of $all/ counts as this many, because such a reader is often behind in all rooms
	turnCursors  = 1024 // cursors that become live in one turn
	maxJSONBytes = math.MaxInt32
)

// fallBehind puts the cursor on its client's list. Inbox, broadcasts, direct rooms and rooms in focus go to the front.
func (w *worker) fallBehind(cur *cursor) {
	if cur.behind || cur.noAccess {
		return
	}
	d := cur.change()
	cur.behind, d.since, d.from = true, w.p.cfg.Clock.Now(), cmp.Or(d.from, cur.next)
	w.mayLag(cur)
	c := cur.client
	if k := cur.room.key; !k.IsRoom() || (topic.IsDirect(k.Room) && !cur.readsAll) || c.focus[k.Room] {
		c.behind = slices.Insert(c.behind, 0, cur)
		return
	}
	c.behind = append(c.behind, cur)
}

// serve sends a client its answers, then lets its cursors catch up in turns.
func (w *worker) serve(c *Subscriber) {
	w.answer(c)
	c.takeAcks()
	if c.hasDropped {
		c.behind, c.hasDropped = slices.DeleteFunc(c.behind, func(cur *cursor) bool { return cur.dropped }), false
	}
	w.sendPending(c)
	w.sendPendingUsers(c)
	w.scheduleSync(c.rowSync)
	w.scheduleSync(c.listSync)
	w.sendPendingSettings(c)
	w.sendNodeState(c)
	for turns, progress := 0, true; progress && len(c.behind) > 0; turns++ {
		if turns == servedTurns {
			c.Wake() // serve other clients first
			break
		}
		progress = w.catchUpFront(c)
	}
	if c.plain != nil {
		c.plain.Serve()
		c.needsTick()
	}
	w.touch(c)
}

// catchUpFront gives a turn to the cursors on a client's list. It stops after frontCursors, so that neither the time of
// a turn nor the pages in memory grow with the client's rooms.
func (w *worker) catchUpFront(c *Subscriber) (progress bool) {
	for i, front, live := 0, 0, 0; i < len(c.behind) && front < frontCursors; {
		cur := c.behind[i]
		before := cur.next
		w.catchUp(cur)
		progress = progress || cur.next != before
		if i == len(c.behind) || c.behind[i] != cur {
			live++
			if live == turnCursors {
				return true
			}
			continue
		}
		i++
		switch {
		case cur.noAccess || cur.beforeSuback:
		case cur.readsAll:
			front += allRoomsCost
		default:
			front++
		}
	}
	return progress
}

// catchUp gives a turn to a cursor that is behind.
func (w *worker) catchUp(cur *cursor) {
	if cur.dropped || cur.fetching || cur.noAccess || cur.beforeSuback || cur.client.resuming != nil {
		return
	}
	head := w.checkedHead(cur.room)
	if cur.noAccess {
		return
	}
	w.skipHidden(cur)
	w.skipDeleted(cur)
	w.skip(cur, head)
	if cur.next > head {
		w.caughtUp(cur, head)
		return
	}
	if !w.canTake(cur) {
		return
	}
	d := cur.change()
	if len(d.page) == 0 || cur.next < d.page[0].Seq || cur.next > d.page[len(d.page)-1].Seq {
		page, ok := cur.room.wake().RecentEntries(d.page[:0], cur.next, head, pageEntries, pageBytes)
		if !ok {
			d.page = nil // RecentEntries may have overwritten it
			w.fetch(cur, head)
			return
		}
		d.page, d.ends = page, nil
	}
	if w.advance(cur, d.page, head, turnEntries) {
		w.caughtUp(cur, head)
	}
}

// fetch reads a page from the disk. The cursor continues when the page is there.
func (w *worker) fetch(cur *cursor, head uint64) {
	cur.fetching = true
	k, from, readsAll := cur.room.key, cur.next, cur.readsAll
	w.p.readFor(cur.client.user(), func() {
		view := w.p.viewOf(k, readsAll)
		page, err := view.Page(from, head, pageEntries, pageBytes)
		ends := map[uint64]storage.End{}
		for _, e := range page {
			if end := w.p.endOf(view, e); end != (storage.End{}) {
				ends[e.Seq] = end
			}
		}
		w.post(func() {
			cur.fetching = false
			c := cur.client
			if cur.dropped {
				return
			}
			if err != nil {
				w.p.log.Error("read history", "room", k.Room, "from", from, "err", err)
				c.Disconnect(frame.ReasonImplementation)
				return
			}
			if cur.next == from && cur.readsAll == readsAll {
				w.setPage(cur, page, head)
				cur.change().ends = ends
			}
			w.serve(c)
		})
	})
}

// endOf returns when an entry is no longer sent to a client that is behind.
func (p *Pool) endOf(view storage.View, e *storage.Entry) storage.End {
	end, err := view.EndOf(e)
	if err != nil {
		p.log.Error("read the end of an entry", "seq", e.Seq, "err", err)
	}
	return end
}

// skipEnded counts an entry that a cursor that is behind leaves out. It returns false if the entry is to be sent.
func (w *worker) skipEnded(cur *cursor, e *storage.Entry) bool {
	d := cur.change()
	end := d.ends[e.Seq]
	if d.ends == nil {
		end = w.p.endOf(w.p.viewOf(cur.room.key, cur.readsAll), e)
	}
	switch {
	case end.HasExpired(w.p.cfg.Store.Now()):
		d.expired++
	case end.IsReplaced:
		d.collapsed++
	default:
		return false
	}
	return true
}

// setPage sets the page that was read. Entries that retention removed meanwhile are reported as a gap.
func (w *worker) setPage(cur *cursor, page []*storage.Entry, head uint64) {
	first := head + 1
	if len(page) > 0 {
		first = page[0].Seq
	}
	if first > cur.next {
		w.skipTo(cur, first)
	}
	cur.change().page = page
}

// caughtUp takes a live cursor off its client's list.
func (w *worker) caughtUp(cur *cursor, head uint64) {
	c, d := cur.client, cur.change()
	if i := slices.Index(c.behind, cur); i >= 0 {
		copy(c.behind[1:], c.behind[:i]) // The cursor is near the front of a list that can be long.
		c.behind[0], c.behind = nil, c.behind[1:]
	}
	if len(c.behind) == 0 {
		c.behind = nil
	}
	cur.behind, d.page, d.ends, d.repeats, d.replayTo = false, nil, nil, 0, 0
	if cur.announce || d.from <= head {
		w.sendSync(cur, d.from, head, false, true)
	}
	cur.announce, d.from, d.expired, d.collapsed = false, 0, 0, 0
	cur.shrink()
}

// skip moves a cursor past entries that its client does not get. These are entries beyond the backlog that the client
// asked for. At QoS 0 they are also entries beyond the allowed lag. Entries that a replay asked for are never skipped.
func (w *worker) skip(cur *cursor, head uint64) {
	c, l := cur.client, w.p.limits.Load()
	if cur.next <= cur.detail().replayTo {
		return
	}
	if c.backlog > 0 && head >= cur.next && head-cur.next >= c.backlog {
		if to := w.startOfNewest(cur.room, c.backlog); to > cur.next {
			w.skipTo(cur, to)
		}
		return
	}
	if cur.qos > 0 {
		return
	}
	late := l.QoS0LagTime > 0 && w.p.cfg.Clock.Now()-cur.detail().since > l.QoS0LagTime.Milliseconds()
	lag := uint64(l.QoS0Lag)
	far := lag > 0 && head >= cur.next && head-cur.next >= lag && entriesAhead(cur) > lag
	if far || late && head > cur.next {
		if far {
			w.p.cfg.Refusals.Add(limit.QoS0Lag)
		} else {
			w.p.cfg.Refusals.Add(limit.QoS0LagTime)
		}
		w.skipTo(cur, head+1)
		cur.change().since = w.p.cfg.Clock.Now()
	}
}

// entriesAhead returns the number of stored entries from a cursor on. A room can begin far above 1, which is no lag.
func entriesAhead(cur *cursor) uint64 {
	st := cur.room.state()
	if st == nil {
		return 0
	}
	return st.Head.Kept() - st.Head.Index(cur.next)
}

// startOfNewest returns the lowest of the room's newest n seqs. Numbers that were never assigned do not count, since they are
// no lag.
func (w *worker) startOfNewest(r *room, n uint64) uint64 {
	st := r.state()
	if st == nil {
		return 0
	}
	return st.Head.StartOfNewest(n)
}

// skipTo moves a cursor forward and reports the gap on me/sync, if its client can have missed an entry.
func (w *worker) skipTo(cur *cursor, to uint64) {
	from := cur.next
	if st := cur.room.state(); st != nil {
		from = st.Start(from)
		to = max(to, from)
	}
	if cur.hasLeftOut() { // one gap with the entries before
		from = min(from, cur.detail().leftOut)
	}
	if from < to {
		w.sendSync(cur, from, to-1, true, false)
	}
	d := cur.change()
	cur.next, d.page, d.from, d.leftOut = to, nil, to, 0
}
