package delivery

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/storage"
)

// The first change of a room ends its watches, and each begins again with its next update. So further messages of a busy
// room cost nothing for the clients that wait.

// A room causes one update in this many ms. Each member has an own row, so large rooms wait longer.
const (
	minRowInterval = 1000
	maxRowInterval = 5000
	rowsPerMs      = 2
)

// dueRoom is a room that the next update will have.
type dueRoom struct {
	name     string
	interval int64 // ms for which its next change waits
}

// watches has the subscriptions that watch each room, with the time in ms before which a change waits.
type watches map[storage.RoomKey]small.Map[*listSync, int64]

func (s *listSync) watch(room string, quietUntil int64) {
	k := s.key(room)
	all := s.watches[k]
	all.Put(s, quietUntil)
	s.watches[k] = all
}

func (s *listSync) unwatch(room string) (wasWatched bool) {
	k := s.key(room)
	all := s.watches[k]
	before := all.Len()
	if all.Delete(s); all.Len() == 0 {
		delete(s.watches, k)
	} else {
		s.watches[k] = all
	}
	return all.Len() < before
}

// rowsChanged makes the rooms of a batch due.
func (w *worker) rowsChanged(ch *storage.Changes) {
	for k, rc := range ch.Rooms {
		if rc.Stamped {
			w.endWatches(k)
		}
	}
	for _, x := range ch.Stamped {
		for c := range w.syncs.users.of(presence.User{NS: x.Room.NS, User: x.User}) {
			s := c.listSync
			if !slices.ContainsFunc(s.due, func(r dueRoom) bool { return r.name == x.Room.Room }) {
				s.unwatch(x.Room.Room)
				s.due = append(s.due, dueRoom{name: x.Room.Room})
			}
			s.dueAt = 0
			w.scheduleSync(s)
		}
	}
	w.syncs.revision = later(w.syncs.revision, ch.Revision)
}

// endWatches makes a room due for all clients that watch it.
func (w *worker) endWatches(k storage.RoomKey) {
	all, isWatched := w.syncs.watches[k]
	if !isWatched {
		return
	}
	delete(w.syncs.watches, k)
	room := dueRoom{k.Room, minRowInterval}
	if r := w.p.cfg.Store.CachedRoom(k); r != nil {
		room.interval = min(max(int64(r.Members)/rowsPerMs, minRowInterval), maxRowInterval)
	}
	for s, quietUntil := range all.All() {
		if len(s.due) == 0 || quietUntil < s.dueAt {
			s.dueAt = quietUntil
		}
		s.due = append(s.due, room)
		w.scheduleSync(s)
	}
}

// endWatchesAt calls endWatches at a log time. Only the earliest time is kept: the rows sent then schedule the next.
func (w *worker) endWatchesAt(k storage.RoomKey, at int64) {
	w.syncs.expiring[k] = min(cmp.Or(w.syncs.expiring[k], at), at)
	w.pacing.Store(true)
}

// scheduleSync lets sendListSyncs serve a subscription, once it has something to send.
func (w *worker) scheduleSync(s *listSync) {
	switch {
	case s == nil || s.isReady || s.isReading || s.hasEnded.Load() || !s.update.isOpen && len(s.due) == 0:
	case s.update.isOpen || s.dueAt <= w.p.cfg.Clock.Now():
		s.isReady, w.syncs.ready = true, append(w.syncs.ready, s)
	case !s.isPaced:
		s.isPaced, w.syncs.paced = true, append(w.syncs.paced, s)
		w.pacing.Store(true)
	}
}

// flushListSyncs schedules the subscriptions whose rooms have waited for their interval, or for an expiry.
func (w *worker) flushListSyncs() {
	now := w.p.cfg.Store.Now()
	for k, at := range w.syncs.expiring {
		if at <= now {
			delete(w.syncs.expiring, k)
			w.endWatches(k)
		}
	}
	if len(w.syncs.expiring) > 0 {
		w.pacing.Store(true)
	}
	for _, s := range take(&w.syncs.paced, len(w.syncs.paced)) {
		s.isPaced = false
		w.scheduleSync(s)
	}
}

// holdRevision keeps new tokens at the present revision until release is called. The direct rooms of a renamed user
// become due only after a read. It is safe for concurrent use.
func (w *worker) holdRevision() (release func()) {
	var held storage.Revision
	all := &w.syncs
	w.post(func() {
		held = all.revision
		all.holds = append(all.holds, held)
	})
	return func() {
		w.post(func() {
			at := slices.Index(all.holds, held)
			all.holds = slices.Delete(all.holds, at, at+1)
		})
	}
}

// settled returns the newest revision whose rooms have all become due.
func (all *listSyncs) settled() storage.Revision {
	if len(all.holds) > 0 {
		return all.holds[0]
	}
	return all.revision
}

func later(a, b storage.Revision) storage.Revision {
	if b.Index > a.Index {
		return b
	}
	return a
}
