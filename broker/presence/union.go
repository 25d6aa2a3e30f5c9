package presence

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage"
)

// Limits of the lists that nodes and clients get.
const (
	maxNames    = 100 // users online in a room; a room with more has a count instead of a roster
	resumeNames = 80  // a room with a count gets a roster again below this number
	maxHashes   = 16  // devices of a user that are sent with their hashes; of further ones only the number is sent
)

// remote is the table of another node, as it has sent it.
type remote struct {
	boot       uint64
	newestPage uint64 // of the newest page
	hasBase    bool   // the first page of a snapshot came; the changes that follow need it
	snapshots  uint64 // number of snapshots that have begun
	rooms      map[storage.RoomKey]roomPart
	users      map[User]userPart
}

// nodeState is the state of a node in the log.
type nodeState struct {
	boot uint64
	up   bool
}

// roomPart is one node's part of a room. A new one replaces the old one as a whole.
type roomPart struct {
	snapshot    uint64
	connections uint64
	users       uint64 // including guests
	online      uint64 // without guests
	hasNames    bool
	names       []namedUser // with hasNames: all users online, in byte order
}

// namedUser is a user in a room, with the devices that are there.
type namedUser struct {
	user    string
	devices deviceSet
}

// deviceSet is a set of one user's devices: some by their hashes, and the number of further ones.
type deviceSet struct {
	hashes []uint64
	more   uint64
}

func (d *deviceSet) count() int { return len(d.hashes) + int(d.more) }

// userPart is one node's part of a user.
type userPart struct {
	snapshot uint64
	devices  deviceSet
	active   int64 // ms since the epoch
}

// devicesOf returns the devices of a user that are in a room, or with nil all of them on this node.
func (u *localUser) devicesOf(r *localRoom) (out deviceSet) {
	for d := range u.devices.All() {
		switch {
		case r != nil && r.devices.Get(d) == 0:
		case len(out.hashes) == maxHashes:
			out.more++
		default:
			out.hashes = append(out.hashes, d.hash)
		}
	}
	slices.Sort(out.hashes)
	return out
}

// localPart returns this node's part of a room.
func (t *Table) localPart(k storage.RoomKey) (e roomPart, ok bool) {
	r := t.rooms[k]
	if r == nil {
		return e, false
	}
	e = roomPart{connections: uint64(r.devices.Len()), users: uint64(r.users), online: uint64(r.online), hasNames: r.sendsNames}
	if r.sendsNames {
		for u := range r.onlineUsers() {
			e.names = append(e.names, namedUser{u.key.User, u.devicesOf(r)})
		}
		slices.SortFunc(e.names, func(a, b namedUser) int { return cmp.Compare(a.user, b.user) })
	}
	return e, true
}

// isUp reports whether a node's table counts, which is while the log says that this boot of the node is up.
func (t *Table) isUp(node string, o *remote) bool {
	l := t.nodes[node]
	return l.up && l.boot == o.boot
}

// eachPart calls f with every node's part of a room, this node's first.
func (t *Table) eachPart(k storage.RoomKey, f func(e *roomPart)) {
	if e, ok := t.localPart(k); ok {
		f(&e)
	}
	for node, o := range t.remotes {
		if e, ok := o.rooms[k]; ok && t.isUp(node, o) {
			f(&e)
		}
	}
}

// roomSum adds up the nodes' parts of one room.
type roomSum struct {
	connections, users, online uint64
	noNames                    bool
	names                      map[string]deviceSet // from the nodes that send names
	repeated                   uint64               // devices that more than one node has sent
}

func (s *roomSum) add(e *roomPart) {
	s.connections += e.connections
	s.users += e.users
	s.online += e.online
	if !e.hasNames {
		s.noNames = true
		return
	}
	if s.names == nil {
		s.names = make(map[string]deviceSet, len(e.names))
	}
	for _, n := range e.names {
		before, again := s.names[n.user]
		if !again {
			s.names[n.user] = n.devices
			continue
		}
		both, twice := before.union(n.devices)
		s.names[n.user] = both
		s.repeated += twice
		s.users--
		s.online--
	}
}

// union returns the devices that are in either set, and the number of those in both.
func (d *deviceSet) union(o deviceSet) (out deviceSet, twice uint64) {
	out = deviceSet{hashes: slices.Concat(d.hashes, o.hashes), more: d.more + o.more}
	slices.Sort(out.hashes)
	n := len(out.hashes)
	out.hashes = slices.Compact(out.hashes)
	return out, uint64(n - len(out.hashes))
}

// sumParts adds up all nodes' parts of a room.
func (t *Table) sumParts(k storage.RoomKey) (s roomSum) {
	t.eachPart(k, s.add)
	return s
}

// isOnlyHere reports whether no other node has a part of a room.
func (t *Table) isOnlyHere(k storage.RoomKey) bool {
	for _, o := range t.remotes {
		if _, ok := o.rooms[k]; ok {
			return false
		}
	}
	return true
}

// onlineAtMost returns the number of users online in a room. Below resumeNames it may count a user on several nodes more
// than once, which needs no list of names.
func (t *Table) onlineAtMost(k storage.RoomKey, r *localRoom) uint64 {
	n := uint64(r.online)
	for _, o := range t.remotes {
		n += o.rooms[k].online
	}
	if n < resumeNames || t.isOnlyHere(k) {
		return n
	}
	return t.sumParts(k).online
}

// startsNames decides for a room that is new on this node whether the node sends names.
func (t *Table) startsNames(k storage.RoomKey, r *localRoom) bool {
	online := t.onlineAtMost(k, r) // includes this node's part, which has no names yet
	unnamed := false
	for node, o := range t.remotes {
		if e, ok := o.rooms[k]; ok && t.isUp(node, o) && !e.hasNames {
			unnamed = true
		}
	}
	return online < resumeNames || online <= maxNames && !unnamed
}

// updateNames decides again whether this node sends the names of a room. Above maxNames users it stops, and below
// resumeNames it begins again. All nodes decide by the same numbers. A room has a roster only while all its nodes send
// names.
func (t *Table) updateNames(k storage.RoomKey) {
	r := t.rooms[k]
	if r == nil {
		return
	}
	online := t.onlineAtMost(k, r)
	if names := online < resumeNames || r.sendsNames && online <= maxNames; names != r.sendsNames {
		r.sendsNames = names
		t.roomChanged(k)
	}
}

// userNow returns how many devices of a user are online, and when the user was last active as far as this node knows.
func (t *Table) userNow(k User) (n int, active int64) {
	active = t.offline[k].active
	var all deviceSet
	if u := t.users[k]; u != nil {
		all = u.devicesOf(nil)
		active = max(active, u.lastActive())
	}
	for node, o := range t.remotes {
		e, ok := o.users[k]
		if !ok || !t.isUp(node, o) {
			continue
		}
		all, _ = all.union(e.devices)
		active = max(active, e.active)
	}
	return all.count(), active
}
