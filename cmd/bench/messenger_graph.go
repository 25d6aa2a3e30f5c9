//go:build linux

package bench

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
)

// The rooms of each user. In user.rooms the direct rooms come first, then the small groups, then the large group.
const (
	directRooms = 10
	smallGroups = 3
	roomsOfUser = directRooms + smallGroups + 1
	largeGroup  = roomsOfUser - 1 // index in user.rooms

	smallSize = 10
	largeSize = 100 // at most the bits of a memberSet

	directShare = 0.70 // of all messages
	smallShare  = 0.28
)

// chatRoom is a room of the messenger.
type chatRoom struct {
	name       string
	direct     bool
	members    []int32 // in ascending order
	online     int     // members that are not offline
	send, mark string  // topics to publish to
	typing     string  // topic to publish to, without the user's name at its end
}

// membership is the place of a user in a room.
type membership struct {
	room int32
	slot uint8  // index in chatRoom.members
	seq  uint64 // highest seq that the user has received in the room
}

// memberSet has one bit for each slot of a room.
type memberSet [2]uint64

// add adds a slot and reports whether it is new.
func (s *memberSet) add(slot uint8) bool {
	word, bit := &s[slot/64], uint64(1)<<(slot%64)
	isNew := *word&bit == 0
	*word |= bit
	return isNew
}

func (s *memberSet) len() int64 { return int64(bits.OnesCount64(s[0]) + bits.OnesCount64(s[1])) }

// user is a user of the messenger, with one device.
type user struct {
	name    string
	rooms   [roomsOfUser]membership
	open    int  // index in rooms of the room that is on the screen
	offline bool // is not connected while the load runs

	conn     *conn
	node     int    // index of the address that the user connects to
	acks     flight // unacknowledged messages; the value is the message's number + 1
	subacks  int    // SUBACKs that have not arrived
	heads    uint16 // one bit for each of rooms whose first head has not arrived
	received uint32 // messages of other users; every second one is marked as read
	pages    int    // pages of history that have not arrived

	trip     trip
	returned int64 // time of the last return from a trip
}

// in returns the index in u.rooms of a room, or -1.
func (u *user) in(room int32) int {
	for i := range u.rooms {
		if u.rooms[i].room == room {
			return i
		}
	}
	return -1
}

// isConnected reports whether the user can publish.
func (u *user) isConnected() bool {
	return u.conn != nil && u.conn.state == running && u.trip == staying
}

// graph contains the users and their rooms.
type graph struct {
	users   []user
	rooms   []chatRoom
	online  []int32 // users that are not offline
	plain   bool
	changes bool
}

// newGraph returns random rooms for the users of o. Groups are smaller than their size if it does not divide the number
// of users.
func newGraph(o *Messenger, random *rand.Rand) *graph {
	n := o.Users
	g := &graph{users: make([]user, n), plain: o.Plain, changes: o.Changes && !o.Plain}
	for i, at := range random.Perm(n) {
		u := &g.users[at]
		u.name, u.open, u.offline = o.expand(o.User, at), random.IntN(roomsOfUser), i < o.offlineUsers()
		u.node = at % (1 + len(o.Others))
		if o.Plain {
			u.name = o.expand("%c", at)
		}
		if !u.offline {
			g.online = append(g.online, int32(at))
		}
	}
	ring := random.Perm(n) // each user has direct rooms with the five users before and the five after it
	for i, a := range ring {
		for d := range directRooms / 2 {
			b := ring[(i+d+1)%n]
			first, second := min(g.users[a].name, g.users[b].name), max(g.users[a].name, g.users[b].name)
			g.add("dm~"+first+"~"+second, true, []int{a, b}, func(u int) int {
				if u == a {
					return 2 * d
				}
				return 2*d + 1
			})
		}
	}
	for index := directRooms; index < roomsOfUser; index++ {
		size := smallSize
		if index == largeGroup {
			size = largeSize
		}
		all, groups := random.Perm(n), (n+size-1)/size
		for i := range groups {
			name := fmt.Sprintf("%sgroup-%d-%d", o.Prefix, index-directRooms, o.First+i)
			g.add(name, false, all[i*n/groups:(i+1)*n/groups], func(int) int { return index })
		}
	}
	return g
}

// add adds a room. index returns the room's index in the rooms of a member.
func (g *graph) add(name string, direct bool, members []int, index func(user int) int) {
	room := chatRoom{name: name, direct: direct}
	base := g.base(name)
	room.send, room.mark, room.typing = base+"send", base+"read", base+"live/typing/"
	if g.plain {
		room.send = base + "msg/text"
	}
	slices.Sort(members)
	for slot, m := range members {
		u := &g.users[m]
		u.rooms[index(m)] = membership{room: int32(len(g.rooms)), slot: uint8(slot)}
		room.members = append(room.members, int32(m))
		if !u.offline {
			room.online++
		}
	}
	g.rooms = append(g.rooms, room)
}

// base returns the start of the topics of a room.
func (g *graph) base(room string) string {
	if g.plain {
		return "bench/rooms/" + room + "/"
	}
	return "chat/rooms/" + room + "/"
}

// filters returns the filters of each SUBSCRIBE of a user. For Madang they are those of the library. On plain topics
// the user gets the same: the messages of all rooms, and typing and marks of the open room. These filters do not
// overlap, because a broker may deliver a message once for each filter.
func (g *graph) filters(u *user) [][]string {
	open := g.base(g.rooms[u.rooms[u.open].room].name) + "#"
	if g.changes {
		return [][]string{{"chat/me/changes", "chat/me/#", open}, {"chat/users/+/inbox"}, {"chat/rooms/+/msg/#"}}
	}
	if !g.plain {
		return [][]string{{"chat/me/#", open}, {"chat/rooms/+/head", "chat/users/+/inbox"}, {"chat/rooms/+/msg/#"}}
	}
	all := []string{open}
	for i, m := range u.rooms {
		if i != u.open {
			all = append(all, g.rooms[m.room].send)
		}
	}
	return [][]string{all}
}

// pick returns the writer and the room of a random message.
func (g *graph) pick(random *rand.Rand) (writer, room int32) {
	writer = g.online[random.IntN(len(g.online))]
	index := largeGroup
	switch kind := random.Float64(); {
	case kind < directShare:
		index = random.IntN(directRooms)
	case kind < directShare+smallShare:
		index = directRooms + random.IntN(smallGroups)
	}
	return writer, g.users[writer].rooms[index].room
}
