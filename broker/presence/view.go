package presence

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/storage"
)

// Online is one user in a room's roster.
type Online struct {
	User    string `json:"user"`
	Devices int    `json:"devices"`
}

// Room is the presence in a room over all nodes. It must not be changed once it was returned.
type Room struct {
	V           uint64   // version of the roster on this node; it grows with each event
	Count       bool     // the room has too many users for a roster
	Online      []Online // in byte order; empty with Count
	Users       uint64   // including guests
	Connections uint64
}

// Kinds of events.
const (
	EventJoin   = "join"
	EventLeave  = "leave"
	EventUpdate = "update"
)

// Event is a change of a roster. An update is another number of devices, or another name or avatar.
type Event struct {
	V       uint64
	Event   string
	User    string
	Devices int
}

// RoomNews holds the changes in a room.
type RoomNews struct {
	Key         storage.RoomKey
	Room        *Room // the state after the change
	Events      []Event
	ModeChanged bool // the room changed from a roster to a count, or back; there are no events then
	Occupancy   bool // the occupancy is to be sent
}

// UserNews is a change of a user's presence.
type UserNews struct {
	User
	Renamed bool // the name, avatar, level or privacy changed, maybe nothing else
	Devices int
	Active  int64 // ms since the epoch, as far as this node knows
}

// Bounds of the time between two messages about a room's occupancy, in ms.
const (
	occupancyEvery      = 1000
	largeOccupancyEvery = 4000
)

// occupancyInterval grows by a millisecond for each connection, because each message is a send to all of them.
func (v *watchedRoom) occupancyInterval() int64 {
	return int64(min(max(v.sentConnections, occupancyEvery), largeOccupancyEvery)) //nolint:gosec // it is bounded
}

// watchedRoom is the state of a room that its readers on this node have received.
type watchedRoom struct {
	watchers        int
	room            *Room
	sentAt          int64 // when the occupancy was last sent
	sentUsers       uint64
	sentConnections uint64
}

// Watch adds a watcher of a room's presence or occupancy, and returns the room's state. Advance returns the changes that
// follow.
func (t *Table) Watch(k storage.RoomKey) *Room {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.watched[k]
	if v == nil {
		v = &watchedRoom{room: t.build(k)}
		v.sentUsers, v.sentConnections, v.sentAt = v.room.Users, v.room.Connections, t.now
		t.watched[k] = v
	}
	v.watchers++
	return v.room
}

// Unwatch removes a watcher that Watch has added.
func (t *Table) Unwatch(k storage.RoomKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v := t.watched[k]; v != nil {
		if v.watchers--; v.watchers <= 0 {
			delete(t.watched, k)
			delete(t.lateOccupancy, k)
		}
	}
}

// RoomNow returns the presence in a room.
func (t *Table) RoomNow(k storage.RoomKey) *Room {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v := t.watched[k]; v != nil {
		if _, dirty := t.changedRooms[k]; !dirty {
			return v.room
		}
	}
	r := t.build(k)
	if v := t.watched[k]; v != nil {
		r.V = v.room.V
	}
	return r
}

// UserNow returns how many devices of a user are online, and when the user was last active as far as this node knows.
// If the number differs from the one that Advance last returned, the next Advance returns the user in any case.
func (t *Table) UserNow(k User) (devices int, active int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	devices, active = t.userNow(k)
	if devices != t.reported[k] {
		t.recheck[k] = struct{}{}
	}
	return devices, active
}

// IsHere reports whether a user has a device on this node, or had one within the grace time.
func (t *Table) IsHere(k User) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.users[k] != nil
}

// UsersOnline returns the number of users online over all nodes, as of the last Advance.
func (t *Table) UsersOnline() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.reported)
}

// build builds the state of a room from the parts of all nodes.
func (t *Table) build(k storage.RoomKey) *Room {
	if here := t.rooms[k]; here != nil && t.isOnlyHere(k) {
		return here.build()
	}
	s := t.sumParts(k)
	r := &Room{Count: s.noNames, Users: s.users, Connections: s.connections - min(s.repeated, s.connections)}
	if !r.Count {
		r.Online = make([]Online, 0, len(s.names))
		for user, d := range s.names {
			r.Online = append(r.Online, Online{user, d.count()})
		}
		slices.SortFunc(r.Online, byUser)
	}
	return r
}

// build is Table.build for a room that no other node has, and so needs no comparison of devices.
func (r *localRoom) build() *Room {
	out := &Room{Count: !r.sendsNames, Users: uint64(r.users), Connections: uint64(r.devices.Len())}
	if !out.Count {
		out.Online = r.appendOnline(make([]Online, 0, r.online), "")
		slices.SortFunc(out.Online, byUser)
	}
	return out
}

// appendOnline appends the users whose names come after the given one, without guests and in no order.
func (r *localRoom) appendOnline(list []Online, after string) []Online {
	for u, devices := range r.onlineUsers() {
		if u.key.User > after {
			list = append(list, Online{u.key.User, devices})
		}
	}
	return list
}

func byUser(a, b Online) int { return cmp.Compare(a.User, b.User) }

// Advance moves the clock to now (ms, monotonic), expires overdue devices and returns the changes since the last call.
func (t *Table) Advance(now int64) (rooms []RoomNews, users []UserNews) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.now = now
	for _, q := range []*queue[*Device]{&t.graceEnds, &t.rejoinEnds} {
		q.takeDue(now, func(d *Device, at int64) {
			if d.keptUntil == at {
				t.expire(d)
			}
		})
	}
	renamed := t.takeRenamed()
	for k := range t.changedRooms {
		t.updateNames(k)
		if v := t.watched[k]; v != nil {
			if n, some := t.update(k, v, renamed); some {
				rooms = append(rooms, n)
			}
		}
	}
	small.Clear(&t.changedRooms)
	for k := range t.lateOccupancy {
		v := t.watched[k]
		if now-v.sentAt < v.occupancyInterval() {
			continue
		}
		delete(t.lateOccupancy, k)
		if t.takeOccupancy(v) {
			rooms = append(rooms, RoomNews{Key: k, Room: v.room, Occupancy: true})
		}
	}
	for k := range t.changedUsers {
		n, active := t.userNow(k)
		_, ahead := t.recheck[k]
		_, other := renamed[k]
		if _, again := t.restated[k]; again {
			other = true
		}
		if n == t.reported[k] && !ahead && !other {
			continue
		}
		if t.reported[k] = n; n == 0 {
			delete(t.reported, k)
		}
		users = append(users, UserNews{User: k, Renamed: other, Devices: n, Active: active})
	}
	small.Clear(&t.changedUsers)
	clear(t.recheck)
	clear(t.restated)
	t.offlineEnds.takeDue(now, func(k User, at int64) {
		if t.offline[k].until == at {
			delete(t.offline, k)
		}
	})
	t.wakePeers()
	return rooms, users
}

// update builds the state of a room again and returns the changes. Users in renamed get an event in any case.
func (t *Table) update(k storage.RoomKey, v *watchedRoom, renamed map[User]struct{}) (n RoomNews, some bool) {
	was, is := v.room, t.build(k)
	is.V = was.V
	v.room = is
	n = RoomNews{Key: k, Room: is}
	switch {
	case was.Count != is.Count:
		is.V++
		n.ModeChanged = true
	case !is.Count:
		n.Events = rosterEvents(was.Online, is.Online, is.V, func(user string) bool {
			_, ok := renamed[User{k.NS, user}]
			return ok
		})
		is.V += uint64(len(n.Events))
	}
	if v.sentUsers != is.Users || v.sentConnections != is.Connections {
		n.Occupancy = t.now-v.sentAt >= v.occupancyInterval()
		if n.Occupancy {
			t.takeOccupancy(v)
		} else {
			t.lateOccupancy[k] = struct{}{}
		}
	}
	return n, n.ModeChanged || len(n.Events) > 0 || n.Occupancy
}

// takeOccupancy records the occupancy as sent. It returns false if it has not changed since it was last sent.
func (t *Table) takeOccupancy(v *watchedRoom) bool {
	if v.sentUsers == v.room.Users && v.sentConnections == v.room.Connections {
		return false
	}
	v.sentUsers, v.sentConnections, v.sentAt = v.room.Users, v.room.Connections, t.now
	return true
}

// rosterEvents returns the events that turn the roster was into the roster is, numbered from v+1.
func rosterEvents(was, is []Online, v uint64, renamed func(user string) bool) (out []Event) {
	event := func(what, user string, devices int) {
		v++
		out = append(out, Event{v, what, user, devices})
	}
	var left []Online
	for _, o := range is {
		for len(was) > 0 && was[0].User < o.User {
			left, was = append(left, was[0]), was[1:]
		}
		if len(was) == 0 || was[0].User != o.User {
			event(EventJoin, o.User, o.Devices)
			continue
		}
		if was[0].Devices != o.Devices || renamed(o.User) {
			event(EventUpdate, o.User, o.Devices)
		}
		was = was[1:]
	}
	for _, o := range append(left, was...) {
		event(EventLeave, o.User, 0)
	}
	return out
}
