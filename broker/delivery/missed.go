package delivery

import (
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Client libraries repeat their filters when they reconnect without a stored session. A $last/{n}/ filter then leaves out
// what came between the two connections, except for the last n entries. These entries are reported as a gap on me/sync. A
// device that was not connected before gets no gap: for it they are history.

// missedBefore returns the first entry before a replay that the device of c missed since it was last connected, 0 = none.
func (p *Pool) missedBefore(c *Subscriber, k storage.RoomKey, s *Subscription, start uint64) uint64 {
	if c.LastSeen == 0 || c.KeepsPosition() || s.Filter.Replay.Mode != topic.ReplayLast {
		return 0
	}
	r, err := p.cfg.Store.Room(k)
	if err != nil || r == nil {
		return 0
	}
	first, err := p.cfg.Store.SeqSince(k, &r.Head, c.LastSeen)
	if err != nil {
		p.log.Error("find what a device missed", "room", k.Room, "err", err)
		return 0
	}
	if first >= start {
		return 0
	}
	return first
}

// noteMissed records what the device missed before the replay of a room.
func (r *Request) noteMissed(c *Subscriber, k storage.RoomKey, s *Subscription, start uint64) {
	first := c.w.p.missedBefore(c, k, s, start)
	if first == 0 {
		return
	}
	if r.missed == nil {
		r.missed = map[string]uint64{}
	}
	r.missed[k.Room] = first
}

// A filter on the joined rooms has no position in a room while its user is no member. Nothing records an earlier
// membership, or what a stored session had received of it. So at each join, all entries since the filter began are
// declared as a gap.

// missedBeforeJoin returns the first entry of that gap, for a filter that began at pos.
func (p *Pool) missedBeforeJoin(k storage.RoomKey, pos uint64) (uint64, error) {
	first, err := p.seqAfter(k, pos)
	if err != nil {
		return 0, err
	}
	r, err := p.cfg.Store.Room(k)
	if r != nil && !r.IsTrimmed() {
		first = max(first, r.Head.First)
	}
	return first, err
}

// declareJoin reports that gap for the new cursor of a join.
func (w *worker) declareJoin(cur *cursor) {
	c := cur.client
	if !c.KeepsPosition() || cur.qos == 0 || c.wants(topic.MeSync) == nil {
		return
	}
	pos := cur.filters[0].pos
	for _, s := range cur.filters {
		pos = min(pos, s.pos)
	}
	if first, err := w.p.missedBeforeJoin(cur.room.key, pos); w.p.checkListRead(c, err) {
		w.declareMissed(cur, first)
	}
}

// declareMissed reports the entries from first up to the cursor as a gap, if there are any.
func (w *worker) declareMissed(cur *cursor, first uint64) {
	if first > 0 && first < cur.next && !cur.noAccess {
		w.sendSync(cur, first, cur.next-1, true, false)
	}
}
