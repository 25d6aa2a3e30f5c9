package delivery

import (
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/live"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/protocol/topic"
)

// heldLive is a live value that waits for its interval.
type heldLive struct {
	value    *publish.Live
	from     *Subscriber
	retained bool
}

// SendLive sends a live value to the readers on this node, as a retained message if retained is set. from is the client
// that wrote it, nil for one of another node.
func (p *Pool) SendLive(l *publish.Live, from *Subscriber, retained bool) {
	for _, w := range p.workers {
		w.post(func() { w.liveChanged(l, from, retained) })
	}
}

// liveChanged sends a live value, or lets it wait for the interval of its room.
func (w *worker) liveChanged(l *publish.Live, from *Subscriber, retained bool) {
	r := w.withValues(l.Room)
	if r == nil {
		return
	}
	st := r.state()
	if st == nil {
		return
	}
	if st.LiveMS > 0 {
		w.notePaced(r)
	}
	if r.values.lives.take(live.Slot(l.Name, l.User), heldLive{l, from, retained}, w.p.cfg.Clock.Elapsed(), st.LiveMS) {
		w.sendLiveToRoom(r, l, from, retained)
	}
}

// sendLiveToRoom sends a live value to the readers of its room.
func (w *worker) sendLiveToRoom(r *room, l *publish.Live, from *Subscriber, retained bool) {
	st := r.state()
	for _, cur := range r.cursors {
		c := cur.client
		if cur.values&valueLive == 0 || cur.noAccess || w.isFull(c) || w.blocked(cur, st) {
			continue // at most once: a full socket misses it, and a block hides that the writer is online
		}
		w.sendLive(c, cur.filters, l, from, retained)
	}
}

// sendLive sends a value if one of the filters takes it. from is the client that wrote it, nil for a value of
// another node or one that was stored.
func (w *worker) sendLive(c *Subscriber, filters []*Subscription, l *publish.Live, from *Subscriber, retained bool) {
	user := l.User
	if c.isVisitor() {
		user = w.aliasesFor(c).Of(user)
	}
	p := frame.Publish{Topic: topic.LiveTopic(l.Room.NS, l.Room.Room, l.Name, user), Payload: l.Payload, Retain: retained}
	w.sendMatched(c, filters, &p, func(s *Subscription) bool {
		return s.Filter.MatchLive(l.Room.NS, l.Room.Room, l.Name, user) && !(s.NoLocal && from == c)
	})
}

// sendMatched sends a message that is not an entry if one of the filters takes it. The message gets the subscription
// ids of all filters that do.
func (w *worker) sendMatched(c *Subscriber, filters []*Subscription, p *frame.Publish, match func(*Subscription) bool) {
	taken := false
	for _, s := range filters {
		if !match(s) {
			continue
		}
		taken = true
		if s.ID != 0 && c.Version == frame.V5 {
			p.IDs = append(p.IDs, s.ID)
		}
	}
	if taken {
		f := w.encodeOnce(p, c)
		w.send(c, &f, nil, 0)
	}
}

// liveValuesOf returns the current live values that the cursor may get.
func (w *worker) liveValuesOf(cur *cursor) []publish.Live {
	if cur.values&valueLive == 0 {
		return nil
	}
	all := w.p.cfg.Live.In(cur.room.key, w.p.cfg.Clock.Now())
	if len(all) > 0 && !w.blocked(cur, cur.room.state()) {
		return all
	}
	return nil
}
