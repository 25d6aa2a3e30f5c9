package delivery

import (
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// maxReplayRooms is how many rooms a $last filter on the joined rooms replays.
const maxReplayRooms = 100

// joinRooms gives a client whose new filters cover its joined rooms a cursor on each. The cursors begin after the
// position at which the SUBSCRIBE was read, or earlier for a replay. Reading the list of rooms may take long and
// happens outside the worker. committed is the log position of the SUBSCRIBE.
//
// An app sends several such SUBSCRIBEs at once. Those without a replay share a read that is under way: it gives earlier
// starts, and rooms that are joined since then get their cursors from memberships.
func (w *worker) joinRooms(c *Subscriber, r *Request, committed uint64) {
	if c.joinRead != nil && r.joined == nil {
		c.joinRead.requests = append(c.joinRead.requests, joinRequest{r, committed})
		return
	}
	read := &joinRead{requests: []joinRequest{{r, committed}}}
	if w.joinedReaders.has(c.user(), c) { // otherwise an UNSUBSCRIBE has come, and memberships leaves the client out
		c.joinRead = read
	}
	w.p.readFor(c.user(), func() {
		starts, err := w.p.joinedStarts(c, r.pos, r.joined)
		rooms := holdStarts(c, starts)
		w.postChore(func() {
			defer rooms.release()
			if c.joinRead == read {
				c.joinRead = nil
			}
			for _, r := range read.requests {
				c.joining -= int32(r.joining)
			}
			if !c.detached && w.p.checkListRead(c, err) {
				w.finishJoin(c, read.requests, starts)
			}
		})
	})
}

// joinRead is a read of a user's rooms, with the SUBSCRIBEs that wait for it in their order.
type joinRead struct{ requests []joinRequest }

type joinRequest struct {
	*Request
	committed uint64
}

// finishJoin gives a client its cursors on the joined rooms, and the values of these rooms.
func (w *worker) finishJoin(c *Subscriber, requests []joinRequest, starts []start) {
	committed := requests[len(requests)-1].committed
	for _, s := range starts {
		if cur := w.joinAt(c, s); cur != nil && !cur.beforeSuback {
			cur.startPos = max(cur.startPos, committed)
		}
	}
	var subs []*Subscription
	for _, r := range requests {
		subs = append(subs, r.withRetained(topic.Filter.JoinedRooms)...)
	}
	w.sendRetained(c, subs...)
	w.serve(c)
}

// joinedStarts returns where a filter that began at pos continues in each room of the user. Only the first
// maxReplayRooms rooms are replayed.
func (p *Pool) joinedStarts(c *Subscriber, pos uint64, replay *Subscription) (out []start, err error) {
	err = p.eachRoom(c, func(r storage.UserRoom) error {
		k := storage.RoomKey{NS: c.Session.NS, Room: r.Room}
		if replay != nil && len(out) < maxReplayRooms {
			if next, bad := p.ReplayStart(k, replay.Filter.Replay, replay); bad == nil {
				out = append(out, start{room: r.Room, next: next, replay: true, missed: p.missedBefore(c, k, replay, next)})
				return nil
			}
		}
		next, err := p.cfg.Store.SeqAfter(k, pos)
		out = append(out, start{room: r.Room, next: max(next, r.Since)})
		return err
	})
	return out, err
}

// joinAt gives c a cursor on a joined room. An existing cursor stays where it is, except for a replay.
func (w *worker) joinAt(c *Subscriber, s start) *cursor {
	k := storage.RoomKey{NS: c.Session.NS, Room: s.room}
	next, reads := s.next, c.cursor(k) != nil
	if reads && !s.replay {
		next = 0
	}
	cur := w.attach(c, k, next)
	switch {
	case cur == nil:
	case s.replay:
		w.replay(cur)
		if !reads {
			w.declareMissed(cur, s.missed)
		}
	case cur.next <= cur.room.head():
		w.fallBehind(cur)
	default:
		w.skipDeleted(cur)
	}
	return cur
}
