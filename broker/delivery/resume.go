package delivery

import (
	"cmp"
	"math"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// start is the seq at which a cursor begins in a room.
type start struct {
	room string
	next uint64
	lag  bool // from a stored lag: entries from here on may have been sent before

	replay bool   // the client asked for a replay
	missed uint64 // the first entry that the device missed before the replay or the join, 0 = none
}

// resume gives a stored session its cursors at their saved positions. Finding the positions may read the disk, so it
// happens outside the worker. Until then the session keeps its stored position.
func (w *worker) resume(c *Subscriber, sess *storage.Session) {
	if len(c.subs) == 0 {
		return
	}
	c.resuming, c.sentPos, c.sentUntil = sess, max(sess.Pos, sess.SentPos), sess.SentUntil
	c.resumedPos = sess.Pos
	w.lacksCursors(c)
	for _, s := range c.subs {
		c.resumedPos = max(c.resumedPos, s.pos)
	}
	c.allRoomsFrom = w.p.cfg.Store.Pos() // roomsChanged may need it before the positions are found
	subs := c.subs
	w.p.readFor(c.user(), func() {
		starts, err := w.p.resumePoints(c, sess, subs)
		if err != nil {
			w.p.log.Error("resume session", "user", c.Session.NS+"/"+c.Session.User, "device", c.Session.Client, "err", err)
			c.Disconnect(frame.ReasonImplementation)
			return
		}
		settings := c.settingsFor(subs)
		w.postStarts(c, starts, func(s start) { w.resumeAt(c, s) }, func() {
			w.sendRetained(c, c.subs...)
			for _, s := range c.subs {
				w.sendUsers(c, s)
				w.settingsDue(c, s, settings)
			}
			w.sendDeletedStates(c, subs)
			c.resuming = nil
			if includesAllRooms(c.subs) {
				w.beginAllRooms(c, func() { w.sendDeletedStates(c, subs) })
			}
			w.serve(c)
		})
	})
}

func (w *worker) resumeAt(c *Subscriber, s start) {
	k := storage.RoomKey{NS: c.Session.NS, Room: s.room}
	cur := w.attach(c, k, s.next)
	if cur == nil {
		return
	}
	if cur.qos > 0 {
		cur.lagStored = s.lag
		switch {
		case c.sentUntil > 0:
			cur.change().repeats = math.MaxUint64
		case s.lag:
			cur.change().repeats = c.window.limit
		}
	}
	if cur.noAccess {
		if cur.qos > 0 { // the gap that is declared when access returns must include what the session has missed
			cur.change().accessLostAt = min(cur.detail().accessLostAt, cmp.Or(s.missed, s.next), s.next)
		}
		return
	}
	if cur.detail().replayTo == 0 { // a SUBSCRIBE or a join may have made the cursor meanwhile, at another position
		cur.next, cur.change().from, cur.change().page = s.next, s.next, nil
	}
	if cur.qos == 0 { // positions of QoS 0 are not stored
		if cur.detail().replayTo == 0 {
			cur.next = w.nextSeq(cur)
			cur.change().from = cur.next
		}
		return
	}
	w.declareMissed(cur, s.missed)
	w.fallBehind(cur)
	cur.announce = true
}

// resumePoints returns where the session continues in every room that its filters cover.
func (p *Pool) resumePoints(c *Subscriber, sess *storage.Session, subs []*Subscription) ([]start, error) {
	lags := map[string]uint64{}
	for _, l := range sess.Lag {
		lags[l.Room] = l.Seq
	}
	var out []start
	seen := map[string]bool{}
	add := func(room string, since, pos uint64) error {
		if seen[room] {
			return nil
		}
		seen[room] = true
		if seq, ok := lags[room]; ok {
			out = append(out, start{room: room, next: max(seq, since), lag: true, missed: seq})
			return nil
		}
		k := storage.RoomKey{NS: c.Session.NS, Room: room}
		next, err := p.seqAfter(k, max(sess.Pos, pos))
		s := start{room: room, next: max(next, since)}
		if err == nil && next <= since {
			s.missed, err = p.missedBeforeJoin(k, pos)
		}
		out = append(out, s)
		return err
	}
	wild, wildPos, allPos := false, uint64(math.MaxUint64), uint64(math.MaxUint64)
	named := map[string]uint64{}
	for _, s := range subs {
		if room, ok := s.Filter.Room(); ok {
			if pos, again := named[room]; !again || s.pos < pos {
				named[room] = s.pos
			}
		} else if s.Filter.JoinedRooms() {
			wild, wildPos = true, min(wildPos, s.pos)
		} else if s.Filter.AllRooms() && s.QoS > 0 && mayReadAll(c.Identity()) {
			allPos = min(allPos, s.pos)
		}
	}
	for room, pos := range named {
		if err := add(room, 0, min(pos, wildPos, allPos)); err != nil {
			return nil, err
		}
	}
	for _, k := range c.ownLogs() {
		pos := uint64(math.MaxUint64)
		for _, s := range subs {
			if s.coversLog(k) {
				pos = min(pos, s.pos)
			}
		}
		if pos == math.MaxUint64 {
			continue
		}
		if err := add(k.Room, 0, pos); err != nil {
			return nil, err
		}
	}
	if allPos != math.MaxUint64 {
		pos := min(allPos, wildPos)
		err := p.cfg.Store.EachRoomEver(c.Session.NS, func(r *storage.Room) error {
			if lags[r.Key.Room] == 0 && r.Head.Pos <= max(sess.Pos, pos) {
				return nil // beginAllRooms gives quiet rooms their cursors
			}
			return add(r.Key.Room, 0, pos)
		})
		if err != nil {
			return nil, err
		}
	}
	if !wild {
		return out, nil
	}
	err := p.eachRoom(c, func(r storage.UserRoom) error { return add(r.Room, r.Since, wildPos) })
	return out, err
}

// seqAfter returns where a session at the log position pos continues in a room. If retention has removed entries after
// pos, their numbers are no longer known. It then returns 1, and the cursor reports the gap up to the first remaining
// entry.
func (p *Pool) seqAfter(k storage.RoomKey, pos uint64) (uint64, error) {
	next, err := p.cfg.Store.SeqAfter(k, pos)
	if err != nil {
		return 0, err
	}
	if h, err := p.cfg.Store.HeadOf(k); err != nil || h.GonePos <= pos {
		return next, err
	}
	return 1, nil
}

// roomsPage is how many rooms of a user's list are read at a time.
const roomsPage = 500

// eachRoom calls f for the rooms of c's user, up to the limit of rooms per user. Direct rooms are counted separately
// with the same limit, because other users can create them. Managed rooms have no limit.
func (p *Pool) eachRoom(c *Subscriber, f func(storage.UserRoom) error) error {
	after, n, direct := "", 0, 0
	limit := p.limits.Load().RoomsPerUser
	for {
		page, err := p.cfg.Store.UserRooms(c.Session.NS, c.Session.User, after, roomsPage)
		if err != nil || len(page) == 0 {
			return err
		}
		after = page[len(page)-1].Room
		for _, r := range page {
			if r.IsManaged {
				if err := f(r); err != nil {
					return err
				}
				continue
			}
			count := &n
			if topic.IsDirect(r.Room) {
				count = &direct
			}
			if *count++; limit <= 0 || *count <= limit {
				if err := f(r); err != nil {
					return err
				}
			} else if count == &n {
				if r.Room > topic.AfterDirect {
					return nil
				}
			} else if after < topic.AfterDirect {
				after = topic.AfterDirect
				break
			}
		}
	}
}
