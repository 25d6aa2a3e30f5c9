// Package presence decides who sees the presence and the read marks of a user. broker/presence tracks who is online.
package presence

import (
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Relations are the contacts and blocks between users.
type Relations interface {
	access.Blocks
	MutualContacts(ns, a, b string) (bool, error)
	// EachContact calls f for each mutual contact of a user until f returns false.
	EachContact(ns, user string, f func(other string) (more bool)) error
}

// Memberships is the part of the replicated state that says which rooms users share.
type Memberships interface {
	Room(k storage.RoomKey) (*storage.Room, error)
	Member(k storage.RoomKey, user string) (command.Member, error)
	HasAccepted(r *storage.Room, user string) (bool, error)
	UserRooms(ns, user, after string, limit int) ([]storage.UserRoom, error)
}

// Visibility decides who sees the presence and the read marks of other users.
type Visibility struct {
	Rooms     Memberships
	Relations Relations // nil = no contacts and no blocks

	BackendOnly access.BackendOnly
}

// HidesViewers reports whether id gets only the number of the users who are present in a room. The viewers of a public
// managed room are strangers, whom users of a reserved namespace must not find.
func (v Visibility) HidesViewers(id identity.Identity, r *storage.Room) bool {
	return r.IsManaged && r.Kind == command.Public && !id.Auditor && v.BackendOnly.Binds(id)
}

// SeesUser reports whether id may see the presence of a user. Users see themselves, their mutual contacts, and those
// members of their direct and private rooms who have accepted the room. A block hides both users from each other.
// Admins and auditors see everybody.
func (v Visibility) SeesUser(id identity.Identity, user string) (bool, error) {
	return v.isRelated(id, user, func(r *storage.Room) (bool, error) {
		if r.Kind == command.Public {
			return false, nil
		}
		return v.Rooms.HasAccepted(r, user)
	})
}

// Reaches is SeesUser, but also counts the rooms that the user has not accepted. It decides who gets the user's keys
// and may send them signals, because a first message or call needs these.
func (v Visibility) Reaches(id identity.Identity, user string) (bool, error) {
	return v.isRelated(id, user, isClosed)
}

// roomTest selects rooms.
type roomTest func(*storage.Room) (bool, error)

func isClosed(r *storage.Room) (bool, error) { return r.Kind != command.Public, nil }

func (v Visibility) isRelated(id identity.Identity, user string, counts roomTest) (bool, error) {
	switch {
	case !guest.AllowsPeople(id), id.Visitor:
		return false, nil
	case id.User == user, id.Admin, id.Auditor:
		return true, nil
	}
	if p := v.Relations; p != nil {
		if blocked, err := v.EitherBlocks(id.Namespace, id.User, user); blocked || err != nil {
			return false, err
		}
		if mutual, err := p.MutualContacts(id.Namespace, id.User, user); mutual || err != nil {
			return mutual, err
		}
	}
	return v.share(id.Namespace, counts, id.User, user)
}

// IsBlockedRoom reports whether id is one of the two users of a one-to-one room, and one of them has blocked the other.
// id must then not see presence or read marks of the room. Admins and auditors see everything, as in SeesUser.
func (v Visibility) IsBlockedRoom(id identity.Identity, r *storage.Room) (bool, error) {
	other := r.PeerOf(id.User)
	if id.Admin || id.Auditor || other == "" {
		return false, nil
	}
	return v.EitherBlocks(r.Key.NS, id.User, other)
}

// EitherBlocks reports whether one of two users has blocked the other.
func (v Visibility) EitherBlocks(ns, one, two string) (bool, error) {
	if v.Relations == nil {
		return false, nil
	}
	return access.EitherBlocks(v.Relations, ns, one, two)
}

// MaxReceiptsMembers is the largest number of members of a room with receipts.
const MaxReceiptsMembers = 100

// HasReceipts reports whether the members of a room see how far the others have read.
func HasReceipts(r *storage.Room) bool { return r.Members <= MaxReceiptsMembers }

// ReadsReceipts reports whether id sees how far the members of a room have read. That is for members of small rooms. A
// block between the two users of a one-to-one room hides it from both.
func (v Visibility) ReadsReceipts(id identity.Identity, r *storage.Room) (bool, error) {
	if !guest.AllowsPeople(id) || !HasReceipts(r) {
		return false, nil
	}
	m, err := v.Rooms.Member(r.Key, id.User)
	if m.Role == "" || err != nil {
		return false, err
	}
	blocked, err := v.IsBlockedRoom(id, r)
	return !blocked && err == nil, err
}

// sharedPage is how many rooms of a user's list are read at once.
const sharedPage = 500

// ShareRoom reports whether two users are members of the same direct or private room.
func (v Visibility) ShareRoom(ns, one, two string) (bool, error) {
	return v.share(ns, isClosed, one, two)
}

// share reports whether two users are members of a room that matches.
func (v Visibility) share(ns string, matches roomTest, one, two string) (bool, error) {
	direct, err := v.bothIn(storage.RoomKey{NS: ns, Room: topic.DirectRoom(one, two)}, matches, one, two)
	if direct || err != nil {
		return direct, err
	}
	return v.shareListed(ns, matches, one, two)
}

// SharesGroup reports whether id and a user are members of a private room in which a block does not separate them. They
// need each other's keys to encrypt for that room.
func (v Visibility) SharesGroup(id identity.Identity, user string) (bool, error) {
	if !guest.AllowsPeople(id) || id.Visitor {
		return false, nil
	}
	isGroup := func(r *storage.Room) (bool, error) {
		return r.Kind == command.Private && r.PeerOf(id.User) != user, nil
	}
	return v.shareListed(id.Namespace, isGroup, id.User, user)
}

// shareListed reports whether two users are members of a room that matches. It merges their sorted room lists.
func (v Visibility) shareListed(ns string, matches roomTest, one, two string) (bool, error) {
	lists := [2]roomList{{user: one}, {user: two}}
	for {
		var names [2]string
		for i := range lists {
			name, ok, err := v.nextRoom(ns, &lists[i])
			if !ok || err != nil {
				return false, err
			}
			names[i] = name
		}
		switch {
		case names[0] < names[1]:
			lists[0].page = lists[0].page[1:]
		case names[0] > names[1]:
			lists[1].page = lists[1].page[1:]
		default:
			both, err := v.bothIn(storage.RoomKey{NS: ns, Room: names[0]}, matches, one, two)
			if both || err != nil {
				return both, err
			}
			for i := range lists {
				lists[i].page = lists[i].page[1:]
			}
		}
	}
}

// roomList is the position in the list of a user's rooms.
type roomList struct {
	user, after string
	page        []storage.UserRoom
}

func (v Visibility) nextRoom(ns string, l *roomList) (name string, ok bool, err error) {
	if len(l.page) == 0 {
		if l.page, err = v.Rooms.UserRooms(ns, l.user, l.after, sharedPage); err != nil || len(l.page) == 0 {
			return "", false, err
		}
		l.after = l.page[len(l.page)-1].Room
	}
	return l.page[0].Room, true, nil
}

// bothIn reports whether all users are members of a room that matches. It reads the room's members, since the
// users' lists lag behind.
func (v Visibility) bothIn(k storage.RoomKey, matches roomTest, users ...string) (bool, error) {
	r, err := v.Rooms.Room(k)
	if err != nil || r == nil {
		return false, err
	}
	if ok, err := matches(r); !ok || err != nil {
		return false, err
	}
	for _, user := range users {
		if m, err := v.Rooms.Member(k, user); err != nil || m.Role == "" {
			return false, err
		}
	}
	return true, nil
}
