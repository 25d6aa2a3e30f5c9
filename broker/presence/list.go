package presence

import (
	"slices"

	"github.com/madang-chat/madang/storage"
)

// LocalUsers returns the users in a room on this node, without guests, in byte order and starting after the given name.
// The list has no limit, unlike a roster.
func (t *Table) LocalUsers(k storage.RoomKey, after string) []Online {
	t.mu.Lock()
	var out []Online
	if r := t.rooms[k]; r != nil {
		out = r.appendOnline(nil, after)
	}
	t.mu.Unlock()
	slices.SortFunc(out, byUser)
	return out
}

// Occupied returns the rooms of a namespace with connections on any node, in byte order and starting after the given
// name.
func (t *Table) Occupied(ns, after string) (rooms []string) {
	t.mu.Lock()
	add := func(k storage.RoomKey) {
		if k.NS == ns && k.Room > after {
			rooms = append(rooms, k.Room)
		}
	}
	for k := range t.rooms {
		add(k)
	}
	for node, o := range t.remotes {
		if t.isUp(node, o) {
			for k := range o.rooms {
				add(k)
			}
		}
	}
	t.mu.Unlock()
	slices.Sort(rooms)
	return slices.Compact(rooms)
}
