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

// sliceReported is how many clients a worker reports on before it continues with other work.
const sliceReported = 256

// LagReports reports how far the attached subscribers are behind pos, some of them at a time. It waits for the workers.
func (p *Pool) LagReports(pos uint64) iter.Seq[*LagReport] {
	return func(yield func(*LagReport) bool) {
		for _, w := range p.workers {
			var clients []*Subscriber // a copy, since w.clients may be reordered meanwhile
			w.call(func() { clients = slices.Clone(w.clients) })
			for some := range slices.Chunk(clients, sliceReported) {
				r := LagReport{Complete: ^uint64(0)}
				w.call(func() {
					for _, c := range some {
						w.addLags(c, pos, &r)
					}
				})
				if !yield(&r) {
					return
				}
			}
		}
	}
}

// addLags adds a client to the report. It leaves out detached clients, whose position Detach has returned.
func (w *worker) addLags(c *Subscriber, pos uint64, r *LagReport) {
	if !c.KeepsPosition() || c.detached {
		return
	}
	r.Stored++
	owner := c.Owner()
	c.takeAcks()
	if c.resuming != nil || c.joining > 0 {
		r.Complete = min(r.Complete, owner.Epoch-1)
	}
	for _, cur := range c.cursors.All() {
		if lag, changed := w.lagBehind(cur, pos); changed {
			r.Lags = append(r.Lags, Lag{command.LagOf{Session: owner.Session, Epoch: owner.Epoch, Room: cur.room.key.Room, Seq: lag}, cur})
		}
	}
}

// lagBehind returns the lag to store for a cursor (0 = none), and whether it differs from the stored one.
func (w *worker) lagBehind(cur *cursor, pos uint64) (seq uint64, changed bool) {
	seq = w.lag(cur)
	if cur.lagStored && cur.startPos > pos && (seq == 0 || cur.lagSeq > 0) {
		return cur.lagSeq, false // without the stored lag the session would continue at startPos
	}
	if seq > 0 {
		withoutLag := max(pos, cur.startPos, cur.client.resumedPos)
		if e, ok := cur.room.stored.Recent(nil, seq, seq, 1, 1); ok && len(e) == 1 && e[0].Pos > withoutLag {
			seq = 0 // the session would get this entry in any case
		}
	}
	if seq == 0 && !cur.lagStored || seq > 0 && seq == cur.lagSeq && cur.lagStored {
		return seq, false
	}
	cur.lagStored, cur.lagSeq = seq > 0, seq
	return seq, true
}

// Retry makes the next report contain the lag again, because the log may not have taken it. It does not block.
func (l *Lag) Retry() {
	cur := l.cur
	cur.client.w.post(func() { cur.lagStored, cur.lagSeq = true, 0 })
}

// lag returns the lowest seq that the client has not acknowledged. It returns 0 if all are acknowledged, or if the
// cursor's position is not stored.
func (w *worker) lag(cur *cursor) uint64 {
	if cur.qos == 0 || cur.noAccess && !cur.accessUnknown {
		return 0
	}
	low := cur.client.window.lowest(cur)
	if low == 0 {
		if low = cur.next; cur.noAccess {
			low = cur.accessLostAt
		}
	}
	if low > cur.room.head() {
		return 0
	}
	return low
}

// Position is the position of a session when its connection ends.
type Position struct {
	Pos uint64
	Lag []command.RoomSeq // rooms in which it is not at Pos
}

// position returns the position of c's session. The worker has processed everything up to the position dispatched,
// including joins and access changes of the client. A room in which the client has received more or less than that gets
// a lag of its own.
func (w *worker) position(c *Subscriber, dispatched uint64) (left Position) {
	if s := c.resuming; s != nil { // not every room has its cursor: the session keeps its stored position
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
		if cur.qos == 0 || cur.noAccess && !began && !cur.accessUnknown {
			continue
		}
		seq := w.lag(cur)
		if seq == 0 && (began || cur.room.headPos() > left.Pos) {
			if seq = cur.next; cur.noAccess {
				seq = cur.accessLostAt
			}
		}
		if seq > 0 {
			left.Lag = append(left.Lag, command.RoomSeq{Room: cur.room.key.Room, Seq: seq})
		}
	}
	return left
}
