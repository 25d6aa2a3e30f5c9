package presence

import "slices"

// renamedEvery is the shortest time between two turns that return users with another name, in ms. Each such turn looks
// at all rooms with readers, because no index has the rooms of a user.
const renamedEvery = 1000

// Renamed records that the name, avatar or level of a user changed. A later Advance returns the user, and an update in each
// room that lists them.
func (t *Table) Renamed(k User) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.renamed[k] = struct{}{}
}

// takeRenamed returns the renamed users that this turn is to report, and marks them and their rooms as changed.
func (t *Table) takeRenamed() map[User]struct{} {
	if len(t.renamed) == 0 || t.now-t.renamedSent < renamedEvery {
		return nil
	}
	all, online := t.renamed, false
	t.renamed, t.renamedSent = map[User]struct{}{}, t.now
	for k := range all {
		t.changedUsers[k] = struct{}{}
		online = online || t.reported[k] > 0
	}
	if !online {
		return all
	}
	for k, v := range t.watched {
		if slices.ContainsFunc(v.room.Online, func(o Online) bool { _, ok := all[User{k.NS, o.User}]; return ok }) {
			t.changedRooms[k] = struct{}{}
		}
	}
	return all
}
