package delivery

import (
	"iter"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// Lag is a lag to be committed, and its cursor.
type Lag struct {
	command.LagOf
	cur *cursor
}

// LagReport is a report about some stored sessions.
type LagReport struct {
	Lags     []Lag  // lags that have changed
	Stored   int    // number of sessions
	Complete uint64 // newest epoch below those of all sessions whose cursors are incomplete
}

// A report looks only at the cursors that may lag, so a quiet room costs it nothing. A cursor joins that list when it gets
// an entry to acknowledge or a gap, falls behind, is moved, is denied an entry, or gets a stored lag. It leaves the
// list when a report finds none of that.

// sliceReported is how many cursors a worker reports on before it continues with other work.
const sliceReported = 1024

// mayLag puts a cursor on the list for the next report.
func (w *worker) mayLag(cur *cursor) {
	if !cur.lagging && cur.client.KeepsPosition() {
		cur.lagging = true
		w.lagging = append(w.lagging, cur)
	}
}

// LagReports reports how far the attached subscribers are behind pos, some of them at a time. It waits for the workers.
func (p *Pool) LagReports(pos uint64) iter.Seq[*LagReport] {
	return func(yield func(*LagReport) bool) {
		for _, w := range p.workers {
			var r LagReport
			var cursors int
			w.call(func() { r, cursors = w.beginReport() })
			if !yield(&r) {
				return
			}
			for ; cursors > 0; cursors -= sliceReported {
				r := LagReport{Complete: ^uint64(0)}
				w.call(func() { r.Lags = w.nextLags(pos, min(cursors, sliceReported)) })
				if !yield(&r) {
					return
				}
			}
		}
	}
}

// beginReport returns a report without lags, and the number of cursors that may lag.
func (w *worker) beginReport() (r LagReport, cursors int) {
	r = LagReport{Stored: w.stored, Complete: ^uint64(0)}
	for c := range w.incomplete.All() {
		if c.detached || c.resuming == nil && c.joining == 0 {
			w.incomplete.Delete(c)
		} else {
			r.Complete = min(r.Complete, c.Owner().Epoch-1)
		}
	}
	for _, room := range slices.Concat(w.sweeping, w.resting, w.roundGrown) { // their cursors do not have the new entries
		for _, cur := range room.cursors {
			w.mayLag(cur)
		}
	}
	return r, len(w.lagging)
}

// lacksCursors records that a client is being resumed, or given the rooms of a new filter.
func (w *worker) lacksCursors(c *Subscriber) {
	if c.KeepsPosition() {
		w.incomplete.Add(c)
	}
}

// nextLags returns the changed lags of the first n cursors on the list. Those that may still lag go to its end. Dropped
// ones are left out: Detach or an UNSUBSCRIBE has returned their position.
func (w *worker) nextLags(pos uint64, n int) (lags []Lag) {
	for _, cur := range take(&w.lagging, n) {
		if cur.lagging = false; cur.dropped {
			continue
		}
		if cur.client.resuming != nil { // The cursor may still move back to its stored position.
			w.mayLag(cur)
			continue
		}
		cur.client.takeAcks()
		if lag, changed := w.lagBehind(cur, pos); changed {
			owner := cur.client.Owner()
			lags = append(lags, Lag{command.LagOf{Session: owner.Session, Epoch: owner.Epoch, Room: cur.room.key.Room, Seq: lag}, cur})
		}
		if cur.behind || cur.lagStored || w.lag(cur) > 0 {
			w.mayLag(cur)
		}
		cur.shrink()
	}
	return lags
}

// lagBehind returns the lag to store for a cursor (0 = none), and whether it differs from the stored one.
func (w *worker) lagBehind(cur *cursor, pos uint64) (seq uint64, changed bool) {
	seq = w.lag(cur)
	if cur.lagStored && cur.startPos > pos && (seq == 0 || cur.detail().lagSeq > 0) {
		return cur.detail().lagSeq, false // without the stored lag the session would continue at startPos
	}
	if seq > 0 {
		withoutLag := max(pos, cur.startPos, cur.client.resumedPos)
		if e, ok := w.p.cfg.Store.Recent(nil, cur.room.key, seq, seq, 1, 1); ok && len(e) == 1 && e[0].Pos > withoutLag {
			seq = 0 // the session would get this entry in any case
		}
	}
	if seq == 0 && !cur.lagStored || seq > 0 && seq == cur.detail().lagSeq && cur.lagStored {
		return seq, false
	}
	cur.lagStored, cur.change().lagSeq = seq > 0, seq
	return seq, true
}

// noteStoredLag records that the store has a lag for the cursor. seq is that lag, 0 = not known.
func (w *worker) noteStoredLag(cur *cursor, seq uint64) {
	cur.lagStored, cur.change().lagSeq = cur.client.KeepsPosition(), seq
	w.mayLag(cur)
}

// Retry makes the next report contain the lag again, because the log may not have taken it. It does not block.
func (l *Lag) Retry() {
	cur := l.cur
	cur.client.w.post(func() { cur.client.w.noteStoredLag(cur, 0) })
}

// lag returns the lowest seq for which the client is not known to have the entry or a gap. It returns 0 if the
// client is up to date, or if the cursor's position is not stored.
func (w *worker) lag(cur *cursor) uint64 {
	if cur.qos == 0 {
		return 0
	}
	low := cur.lowestWithGaps(cur.firstUnsent())
	if sent := cur.client.window.lowest(cur); sent > 0 {
		low = min(low, sent)
	}
	head, _ := cur.room.knownHead()
	// A deleted room has no head, but its gap may be unsent or unacknowledged.
	if owesGap := cur.readsAll && head == 0 && (cur.behind || low < cur.next); low > head && !owesGap {
		return 0
	}
	return low
}

// Position is the position of a session when its connection ends.
type Position struct {
	Pos uint64            // 0 = the stored position and lags stay
	Lag []command.RoomSeq // rooms in which it is not at Pos
}

// position returns the position of c's session. The worker has processed everything up to the position dispatched,
// including joins and access changes of the client. A room in which the client has received more or less than that gets
// a lag of its own.
func (w *worker) position(c *Subscriber, dispatched uint64) (left Position) {
	if s := c.resuming; s != nil { // not every room has its cursor: the session keeps its stored position
		if len(s.Lag) > maxLeftLags {
			return Position{}
		}
		left = Position{Pos: s.Pos, Lag: slices.Clone(s.Lag)}
		for _, cur := range c.cursors.All() {
			if cur.startPos > 0 && cur.lagStored {
				left.Lag = append(left.Lag, command.RoomSeq{Room: cur.room.key.Room, Seq: cur.next})
			}
		}
		return left
	}
	left.Pos = dispatched
	if c.joining > 0 {
		left.Pos = min(left.Pos, c.joinPos)
	}
	for _, cur := range c.cursors.All() {
		began := cur.lagStored && cur.startPos > left.Pos // the store would let the subscription begin later
		if cur.qos == 0 {
			continue
		}
		seq := w.lag(cur)
		if _, headPos := cur.room.knownHead(); seq == 0 && (began || headPos > left.Pos) {
			seq = cur.firstUnsent()
		}
		if seq > 0 {
			left.Lag = append(left.Lag, command.RoomSeq{Room: cur.room.key.Room, Seq: seq})
		}
		if len(left.Lag) > maxLeftLags {
			return Position{}
		}
	}
	return left
}

// maxLeftLags keeps a Release within the size of a command. With more lags the session keeps what the reports have
// stored, as after a crash.
const maxLeftLags = 10_000
