package presence

import (
	"maps"
	"slices"
)

// The table has the true devices of a user who hides their presence. Callers do not enter them into rooms, and decide who gets
// the news about the user.

// Restate makes the next Advance return a user as renamed, so that all followers get the user's presence again.
func (t *Table) Restate(k User) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.changedUsers[k], t.restated[k] = struct{}{}, struct{}{}
}

// LeaveKeptRooms takes the devices of a user out of the rooms in which only their grace period keeps them.
func (t *Table) LeaveKeptRooms(k User) {
	t.mu.Lock()
	defer t.mu.Unlock()
	u := t.users[k]
	if u == nil {
		return
	}
	for d := range u.devices.All() {
		for _, room := range d.keptRooms {
			t.leave(d, room, kept)
		}
		d.keptRooms = nil
	}
}

// OnlineUsers returns the users who are online on any node, in no order.
func (t *Table) OnlineUsers() []User {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.reported))
}
