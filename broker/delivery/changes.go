package delivery

import (
	"maps"
	"slices"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
)

// changed takes the changes of a committed batch. Members and access come first, so that a user without access any more
// gets no new entries.
func (w *worker) changed(ch *storage.Changes) {
	now := w.p.Elapsed()
	w.mu.Lock()
	if ch.Reset {
		dispatched := w.p.dispatchedPos.Load()
		w.tasks = append(w.tasks, func() { w.reset(dispatched) })
	}
	if len(ch.Assigned) > 0 || len(ch.Taken) > 0 || len(ch.Lost) > 0 || ch.Reset {
		ofPlain := &storage.Changes{Assigned: ch.Assigned, Taken: ch.Taken, Lost: ch.Lost, Reset: ch.Reset}
		w.tasks = append(w.tasks, func() { w.plain.Changed(ofPlain) })
	}
	if w.readsAllRooms.Load() {
		keys := slices.Collect(maps.Keys(ch.Rooms))
		w.tasks = append(w.tasks, func() { w.roomsChanged(keys) })
	}
	if len(ch.Members) > 0 {
		members := ch.Members
		w.tasks = append(w.tasks, func() { w.memberships(members) })
	}
	if accepted := ch.Accepted; len(accepted) > 0 {
		w.tasks = append(w.tasks, func() { w.roomsAccepted(accepted) })
	}
	for k, rc := range ch.Rooms {
		if rc.Access {
			w.tasks = append(w.tasks, func() { w.accessChanged(k) })
		}
		if rc.Kind { // members see each other's presence in a private room, but not in a public one
			w.tasks = append(w.tasks, func() { w.recheckWatchers(k.NS) })
		}
		if rc.Entries {
			w.grown = append(w.grown, grownRoom{k, now})
		}
	}
	for k, rc := range ch.Rooms {
		if rc.Rewritten {
			w.tasks = append(w.tasks, func() { w.rewritten(k) })
		}
		if rc.Settings {
			w.tasks = append(w.tasks, func() { w.settingsChanged(k) })
		}
		if rc.Described {
			w.tasks = append(w.tasks, func() { w.roomDescribed(k, "") })
		}
	}
	if w.syncs.isUsed.Load() {
		w.tasks = append(w.tasks, func() { w.rowsChanged(ch) })
	}
	if lists := ch.Lists; len(lists) > 0 {
		w.tasks = append(w.tasks, func() { w.listsChanged(lists...) })
	}
	if marks := ch.Marks; len(marks) > 0 {
		w.tasks = append(w.tasks, func() { w.marked(marks) })
	}
	if marks := ch.ThreadMarks; len(marks) > 0 {
		w.tasks = append(w.tasks, func() { w.threadsMarked(marks) })
	}
	if settings := ch.Settings; len(settings) > 0 {
		w.tasks = append(w.tasks, func() { w.userSettingsChanged(settings) })
	}
	for n := range ch.Reacted {
		w.tasks = append(w.tasks, func() { w.markReactions(n) })
	}
	for n, by := range ch.States {
		w.tasks = append(w.tasks, func() { w.stateChanged(n, by) })
	}
	w.mu.Unlock()
	wakeup.Send(w.wake)
}

// reset handles a store that was replaced by a snapshot, so that everything may have changed. Rooms that the user
// joined in between begin at the join. Other rooms continue at their cursors. dispatched is the last log position
// that the workers got before the snapshot.
func (w *worker) reset(dispatched uint64) {
	for k, r := range w.rooms {
		w.accessChanged(k)
		r.outdateHead()
		if r.values != nil {
			r.values.meta, r.values.roster = w.metaOf(r), nil
		}
		for _, cur := range slices.Clone(r.cursors) {
			if w.reattach(cur.client, k) == nil { // no filter covers the room any more
				continue
			}
			w.markPending(cur, cur.values, false)
			w.sendStates(cur, nil)
			if cur.next <= r.head() {
				w.fallBehind(cur)
			}
			cur.client.Wake()
		}
	}
	for _, clients := range w.joinedReaders {
		for c := range clients.All() {
			w.rejoin(c)
		}
	}
	for _, clients := range w.allRoomsReaders {
		for c := range clients.All() {
			w.findChangedRooms(c, dispatched)
		}
	}
	w.resetListSyncs()
	w.resetSettings()
	w.recheckWatchers("")
	for _, clients := range w.presenceWatchersContacts {
		for c := range clients.All() {
			w.sendContacts(c)
		}
	}
}

// memberships updates the cursors of filters on joined rooms after joins and leaves.
func (w *worker) memberships(changes []storage.MemberChange) {
	w.sharedRoomsChanged(changes)
	for _, m := range changes {
		w.directRoomChanged(m.Room, m.Role == "")
		for c := range w.joinedReaders.of(presence.User{NS: m.Room.NS, User: m.User}) {
			if c.detached {
				continue
			}
			if m.Role == "" || c.cursor(m.Room) != nil {
				w.reattach(c, m.Room)
			} else if cur := w.attach(c, m.Room, max(m.Since, 1)); cur != nil {
				// The first members of a room have it since the number before its first entry.
				if st := cur.room.state(); st != nil && !st.IsTrimmed() {
					cur.next = max(cur.next, st.Head.First)
				}
				w.declareJoin(cur)
				w.fallBehind(cur)
				w.markPending(cur, cur.values, true)
				w.sendStates(cur, nil)
				c.Wake()
			}
		}
	}
}

// rejoin gives a client with a filter on joined rooms the rooms that its user has joined meanwhile.
func (w *worker) rejoin(c *Subscriber) {
	w.p.readFor(c.user(), func() {
		var joined []storage.MemberChange
		err := w.p.eachRoom(c, func(r storage.UserRoom) error {
			joined = append(joined, storage.MemberChange{
				Room: storage.RoomKey{NS: c.Session.NS, Room: r.Room}, User: c.Session.User, Role: r.Role, Since: r.Since,
			})
			return nil
		})
		if err != nil {
			w.p.log.Error("read room list", "user", c.Session.NS+"/"+c.Session.User, "err", err)
		}
		w.post(func() {
			if !c.detached {
				w.memberships(joined)
			}
		})
	})
}
