package delivery

import (
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/storage"
)

// A banned user stays a member of a direct room, and the room returns to their list when the ban runs out. The log has
// no entry for that moment, so the worker keeps its time for me/rooms and me/changes.

// awaitBanEnd records the log time at which a direct room returns to the list of a client; 0 = no ban ends.
func (w *worker) awaitBanEnd(c *Subscriber, k storage.RoomKey, end int64) {
	if end > 0 {
		w.lists.banEnds[storage.ListChange{Room: k, User: c.Session.User}] = end
	}
}

// relistUnbanned sends the rows of the direct rooms whose bans have run out. It runs once a second.
func (w *worker) relistUnbanned() {
	for ban, end := range w.lists.banEnds {
		user := presence.User{NS: ban.Room.NS, User: ban.User}
		_, followsRooms := w.lists.users[user]
		_, followsChanges := w.syncs.users[user]
		if !followsRooms && !followsChanges {
			delete(w.lists.banEnds, ban)
		} else if end <= w.p.cfg.Store.Now() {
			delete(w.lists.banEnds, ban)
			w.listsChanged(ban)
			w.rowsChanged(&storage.Changes{Stamped: []storage.ListChange{ban}})
		}
	}
}
