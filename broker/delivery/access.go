package delivery

import (
	"slices"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// A cursor delivers nothing while its client may not read the room. The worker checks access again when the room, its
// members or the user change. A ban can also end without such a change, so the worker keeps the time of its end.

// sliceRechecked is how many cursors are checked at a time after their bans have ended. The rest follow a second later.
const sliceRechecked = 1000

// setAccess checks whether the client may read the room. A cursor that regains access continues at next at the latest.
// Entries after the change belong to the client, but the worker may learn of the change later.
func (w *worker) setAccess(cur *cursor, next uint64) {
	may, from, err := w.p.cfg.Access.MayReadFrom(cur.client.Identity(), cur.room.key)
	if err != nil {
		may = false
	}
	if cur.readsAll {
		may, from = true, 0
	}
	if may && from != cur.visibleFrom {
		cur.visibleFrom = from
		w.markPending(cur, valueMeta|valueHead, false) // they show pins and the newest message
	}
	wasStopped := cur.noAccess
	switch {
	case cur.noAccess && may:
		if cur.accessUnknown {
			next = cur.detail().accessLostAt
		} else {
			next = min(max(cur.next, cur.room.head()+1), next)
			next = max(next, cur.detail().accessLostAt) // A cursor that has caught up can be ahead of the sweep.
		}
		if cur.next = cur.detail().accessLostAt; cur.next < next {
			w.skipTo(cur, next)
			cur.change().repeats = 0
		}
		cur.next, cur.noAccess = next, false
		if cur.accessUnknown && next <= cur.room.head() {
			w.fallBehind(cur)
			cur.client.Wake()
		}
		cur.accessUnknown = false
		delete(w.recheckAt, cur)
		w.wait(cur)
		w.markPending(cur, cur.values, true)
		w.sendStates(cur, nil)
		w.sendOpenStreams(cur, cur.values)
		for _, l := range w.liveValuesOf(cur) {
			w.sendLive(cur.client, cur.filters, &l, nil, true)
		}
	case !may:
		if !cur.noAccess {
			cur.change().accessLostAt = cur.next
		}
		cur.accessUnknown = err != nil && (cur.accessUnknown || !cur.noAccess)
		cur.noAccess, cur.change().page = true, nil
		w.noteBanEnd(cur, err != nil)
	}
	w.setPresent(cur)
	if cur.noAccess || wasStopped {
		w.mayLag(cur)
	}
}

// skipHidden moves a cursor past the entries that its client may not read. They are a gap, as if retention had removed them.
func (w *worker) skipHidden(cur *cursor) {
	if cur.next < cur.visibleFrom {
		w.skipTo(cur, cur.visibleFrom)
	}
}

// needsStubs reports whether one of the entries changes a message that the client may not read.
func (cur *cursor) needsStubs(entries []*storage.Entry) bool {
	return cur.visibleFrom > 0 && slices.ContainsFunc(entries, func(e *storage.Entry) bool { return e.ChangesBefore(cur.visibleFrom) })
}

// accessChanged checks again which clients may read the room.
func (w *worker) accessChanged(k storage.RoomKey) {
	r := w.rooms[k]
	if r == nil {
		return
	}
	r.accessMark = r.wake().AccessMark()
	// A join or a leave in a public room limits no reader, so thousands of members need not be read for it.
	addsNoLimit := false
	if st, _ := r.stored.Room(); st != nil && st.Kind == command.Public && st.Restricted == 0 {
		addsNoLimit, r.clears = r.clears == uint32(st.Clears), uint32(st.Clears)
	}
	for _, cur := range r.cursors {
		w.skipDeleted(cur)
		if addsNoLimit && !cur.noAccess && cur.visibleFrom == 0 {
			if may, _ := w.p.cfg.Access.MayRead(cur.client.Identity(), k); may {
				continue
			}
		}
		hadAccess := !cur.noAccess
		w.setAccess(cur, r.swept+1)
		if hadAccess && cur.noAccess {
			w.explainBan(cur)
		}
	}
}

// explainBan tells a reader of a public room on me/error that a ban has silenced its subscriptions. Such a reader need
// not be a member, and would then get no row on me/rooms.
func (w *worker) explainBan(cur *cursor) {
	k := cur.room.key
	if st := cur.room.state(); cur.joined || st == nil || st.Kind != command.Public {
		return
	}
	if r, err := w.p.cfg.Access.Read(cur.client.Identity(), k); err == nil && r.Verdict == access.Banned {
		refusal := calls.ProblemOf(command.Result{Outcome: command.Banned, TS: r.BanLeft})
		filter := topic.RoomTopic(k.NS, k.Room, "#")
		w.sendError(cur.client, problem.Event{Op: problem.OpSubscribe, Topic: filter, Problem: refusal})
	}
}

// checkedHead returns the head of a room up to which its cursors may deliver. The store can be ahead of the changes that
// the worker was given, so entries after a ban could otherwise reach the banned user.
func (w *worker) checkedHead(r *room) uint64 {
	head := r.head()
	if mark := r.stored.AccessMark(); mark != 0 && mark != r.accessMark {
		w.accessChanged(r.key)
	}
	return head
}

// noteBanEnd records when to check the access of a cursor again. unknown means that the store could not say whether the
// client may read the room.
func (w *worker) noteBanEnd(cur *cursor, unknown bool) {
	now := w.p.cfg.Store.Now()
	end, err := w.p.cfg.Access.BanEnds(cur.client.Identity(), cur.room.key, now)
	switch {
	case unknown || err != nil:
		w.recheckAt[cur] = now // try again at the next check
	case end > 0:
		w.recheckAt[cur] = end
	default:
		delete(w.recheckAt, cur)
	}
}

// recheckBans checks the cursors whose ban has ended. It runs once a second.
func (w *worker) recheckBans() {
	if len(w.recheckAt) == 0 {
		return
	}
	now, looked := w.p.cfg.Store.Now(), 0
	for cur, end := range w.recheckAt {
		if end > now {
			continue
		}
		if w.setAccess(cur, cur.room.swept+1); !cur.noAccess {
			cur.client.Wake() // it may be behind
		}
		if looked++; looked == sliceRechecked {
			return
		}
	}
}

// recheckAccess checks a cursor without access at once when its client subscribes to the room again: a ban may have
// ended since the last check.
func (w *worker) recheckAccess(cur *cursor) {
	if cur.noAccess {
		w.setAccess(cur, cur.room.swept+1)
	}
}
