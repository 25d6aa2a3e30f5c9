// Package access decides who may read a room and subscribe to a filter, for delivery, publishes and calls alike. It
// also defines what the visitors of a support desk may do and see. Package guest has the rights of guests.
//
// These rules decide what a node can know at once. For a write, storage.Apply checks membership, bans and frozen rooms
// again, and its result is final.
package access

import (
	"time"

	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Rooms is the part of the replicated state that the rules read.
type Rooms interface {
	Room(k storage.RoomKey) (*storage.Room, error)
	Member(k storage.RoomKey, user string) (command.Member, error)
	User(ns, user string) (*storage.User, error)
	Now() int64 // log time, ms; it advances also while nothing is written
	Blocks
}

// Access decides who may read and write. The broker asks it at every subscription, and again whenever a room changes.
type Access struct {
	Rooms Rooms
	Desks Desks // only Read needs them
}

// Verdict says whether an identity may read a room, or why not.
type Verdict uint8

// Verdicts. Only Allowed lets a subscription deliver; calls also accept Audited.
const (
	NoRoom         Verdict = iota // the room does not exist, or is a built-in log that the reader does not have
	Banned                        // the reader is banned from the room
	ClosedToGuests                // the reader is a guest, and the room admits none
	NotMember                     // the room is not public, and the reader is not a member
	Audited                       // as NotMember, but the reader is an admin or auditor; a call must log the read
	Allowed                       // the reader may read
)

// Reading is the decision whether an identity may read a room.
type Reading struct {
	Verdict Verdict
	Room    *storage.Room // as the reader sees it; nil for NoRoom, for a stranger, and for inboxes and broadcasts
	Role    storage.Role  // of an allowed reader; "" = not a member
	BanLeft int64         // with Banned, the ms until the ban ends; 0 = it does not end

	visibleFrom uint64
}

// Read decides whether id may read the room now. Nobody may read a room that does not exist. An inbox may be read by its
// user, and broadcasts by all users, even before their first entry. Read ignores the scopes of a service key, because
// each call names the scope that it needs. The operators of a support desk may read its conversations here, but MayRead
// lets them subscribe only as members.
func (a Access) Read(id identity.Identity, k storage.RoomKey) (Reading, error) {
	r, err := a.read(&id, k, needRole)
	if r.Room != nil && (r.Verdict == NotMember || r.Verdict == Audited) {
		var isOperator bool
		if isOperator, err = a.readsAsOperator(&id, r.Room); isOperator {
			r.Verdict = Allowed
		}
	}
	if r.Room != nil {
		r.Room = r.Room.From(r.visibleFrom)
	}
	return r, err
}

// MayRead reports whether a subscription of id delivers the room now. The verdict of Read must be Allowed, and a service
// key needs the scope read.
func (a Access) MayRead(id identity.Identity, k storage.RoomKey) (bool, error) {
	if !id.May(identity.ScopeRead) {
		return false, nil
	}
	r, err := a.read(&id, k, needVerdict)
	return r.Verdict == Allowed, err
}

// MayReadFrom is MayRead, and also returns VisibleFrom of the reader.
func (a Access) MayReadFrom(id identity.Identity, k storage.RoomKey) (may bool, from uint64, err error) {
	if !id.May(identity.ScopeRead) {
		return false, 0, nil
	}
	r, err := a.read(&id, k, needLimit)
	return r.Verdict == Allowed, r.visibleFrom, err
}

// VisibleFrom returns the first entry that id, with the state m in a room, may read; 0 = there is no limit. A private room can
// hide what came before a member's joining, except from admins and auditors. Any member can clear the history for themselves.
func VisibleFrom(id identity.Identity, room *storage.Room, m command.Member) uint64 {
	return room.FirstVisible(m, id.Admin || id.Auditor)
}

// need says which parts of a Reading the caller uses. Each includes those before it.
type need uint8

const (
	needVerdict need = iota
	needLimit
	needRole
)

// read is the only decision about who reads a room. It reads the member only if what the caller needs depends on it. So
// delivery in a public room reads no members, unless it has bans or a member has cleared its history.
func (a Access) read(id *identity.Identity, k storage.RoomKey, needs need) (Reading, error) {
	if IsClosedToVisitor(id, k.Room) {
		return Reading{Verdict: NoRoom}, nil
	}
	if !k.IsRoom() {
		if user, inbox := k.InboxUser(); !guest.AllowsOwnLogs(*id) || inbox && user != id.User {
			return Reading{Verdict: NoRoom}, nil
		}
		return Reading{Verdict: Allowed}, nil
	}
	switch isStranger := IsStranger(id, k.Room); {
	case isStranger && id.Guest:
		return Reading{Verdict: ClosedToGuests}, nil
	case isStranger:
		return Reading{Verdict: NotMember}, nil
	}
	room, err := a.Rooms.Room(k)
	if err != nil || room == nil {
		return Reading{Verdict: NoRoom}, err
	}
	var m command.Member
	if room.Restricted > 0 || !id.Guest && (needs == needRole || room.Kind != command.Public || needs == needLimit && room.Clears > 0) {
		if m, err = a.Rooms.Member(k, id.User); err != nil {
			return Reading{}, err
		}
	}
	if room.Restricted > 0 {
		if left, banned := a.BanLeft(*id, m); banned {
			return Reading{Verdict: Banned, Room: room, BanLeft: left}, nil
		}
	}
	switch {
	case id.Guest && guest.MayRead(room):
		return Reading{Verdict: Allowed, Room: room, Role: command.RoleGuest}, nil
	case id.Guest:
		return Reading{Verdict: ClosedToGuests, Room: room}, nil
	case m.Role != "" || room.Kind == command.Public || (room.IsManaged && id.Service):
		return Reading{Verdict: Allowed, Room: room, Role: m.Role, visibleFrom: VisibleFrom(*id, room, m)}, nil
	case id.Admin || id.Auditor:
		return Reading{Verdict: Audited, Room: room}, nil
	}
	return Reading{Verdict: NotMember, Room: room}, nil
}

// IsStranger reports whether room is a direct room of other users, to which id has no access. Anybody can compute the
// name of such a room. So a stranger is refused by the name alone, and does not learn whether the room exists.
func IsStranger(id *identity.Identity, room string) bool {
	one, other, isDirect := topic.SplitDirect(room)
	return isDirect && !id.Admin && !id.Auditor && !id.Service && (id.Guest || id.User != one && id.User != other)
}

// BanLeft reports whether a ban in m, the state of id in a room, keeps id from reading it now. It also returns the ms
// until the ban ends, 0 if it does not end. Admins read in spite of a ban.
func (a Access) BanLeft(id identity.Identity, m command.Member) (ms int64, banned bool) {
	if is, ms := m.Silenced(a.Rooms.Now()); is == command.Banned && !id.Admin {
		return ms, true
	}
	return 0, false
}

// BanEnds returns the log time, after now, at which a ban that keeps id from reading the room ends. 0 = there is no
// ban, or it does not end by itself. The broker checks access again at that time.
func (a Access) BanEnds(id identity.Identity, k storage.RoomKey, now int64) (int64, error) {
	if !k.IsRoom() {
		return 0, nil
	}
	r, err := a.Rooms.Room(k)
	if err != nil || r == nil || r.Restricted == 0 {
		return 0, err
	}
	m, err := a.Rooms.Member(k, id.User)
	if err != nil || m.Banned <= now || m.Banned == command.Forever {
		return 0, err
	}
	return m.Banned, nil
}

// Joined reports whether id is a member of the room.
func (a Access) Joined(id identity.Identity, k storage.RoomKey) (bool, error) {
	if !guest.AllowsRooms(id) {
		return false, nil
	}
	m, err := a.Rooms.Member(k, id.User)
	return m.Role != "", err
}

// MayWriteLive returns why id may not send live values to the room, nil if it may. Live values are not in the log, so
// the checks that the log makes for messages are made here. The caller has checked that a guest may write.
func (a Access) MayWriteLive(id identity.Identity, k storage.RoomKey) *problem.Problem {
	if IsStranger(&id, k.Room) {
		return problem.New(problem.NotMember, "")
	}
	r, err := a.Rooms.Room(k)
	if err != nil {
		return problem.From(err)
	}
	if r == nil {
		return problem.New(problem.NotFound, "There is no room %q.", k.Room)
	}
	if bad := a.checkBlock(id, r); bad != nil {
		return bad
	}
	isOpen := r.Kind == command.Public && !r.Frozen && r.Restricted == 0 && r.MinLevel == 0
	if id.Admin || (r.IsManaged && id.Service) || isOpen {
		return nil
	}
	m, err := a.Rooms.Member(k, id.User)
	if err != nil {
		return problem.From(err)
	}
	if is, ms := m.Silenced(a.Rooms.Now()); is != command.Done {
		return problem.New(problem.Code(is.String()), "").After(time.Duration(ms) * time.Millisecond)
	}
	if m.Role == "" && !id.Guest && r.Kind != command.Public {
		return problem.New(problem.NotMember, "")
	}
	if r.Frozen && m.Role != command.RoleOwner && m.Role != command.RoleOperator {
		return problem.New(problem.RoomFrozen, "")
	}
	if r.MinLevel > 0 && !storage.IsStaff(command.Actor{User: id.User}, m.Role) {
		return a.checkLevel(id, r)
	}
	return nil
}

// checkLevel refuses a user below the room's min_level. As in the log, a stored level overrides that of the token.
func (a Access) checkLevel(id identity.Identity, r *storage.Room) *problem.Problem {
	u, err := a.Rooms.User(id.Namespace, id.User)
	if err != nil {
		return problem.From(err)
	}
	if u != nil && u.Level != nil {
		id.Level = u.Level
	}
	if r.CheckLevel(id.Level).Outcome != command.Done {
		return problem.New(problem.LevelTooLow, "")
	}
	return nil
}

// checkBlock refuses a member of a one-to-one room while either of its two members has blocked the other.
func (a Access) checkBlock(id identity.Identity, r *storage.Room) *problem.Problem {
	other := r.PeerOf(id.User)
	if other == "" {
		return nil
	}
	if blocked, err := EitherBlocks(a.Rooms, r.Key.NS, id.User, other); err != nil {
		return problem.From(err)
	} else if blocked {
		return problem.New(problem.Forbidden, "You cannot send to the other user of this room.")
	}
	return nil
}

// Blocks has the blocks between users.
type Blocks interface {
	Blocked(ns, by, other string) (bool, error)
}

// EitherBlocks reports whether one of two users has blocked the other.
func EitherBlocks(b Blocks, ns, one, two string) (bool, error) {
	if blocked, err := b.Blocked(ns, one, two); blocked || err != nil {
		return blocked, err
	}
	return b.Blocked(ns, two, one)
}

// Grant decides on one filter of a SUBSCRIBE. A user gets any filter that may ever match a topic they may read, also
// for a room that does not exist yet. For guests see guest.Grant.
func (a Access) Grant(id identity.Identity, f topic.Filter) *problem.Problem {
	if _, named := f.Room(); !id.May(identity.ScopeRead) && (named || f.JoinedRooms() || f.AllRooms() || f.Broadcasts()) {
		return problem.New(problem.Forbidden, "To read rooms and broadcasts a service key needs the scope %s; this one has %s.", identity.ScopeRead, id.Scopes)
	}
	r := topic.Reader{
		Namespace: id.Namespace, User: id.User,
		Audit: id.Admin || id.Auditor, SYS: id.Admin && id.Namespace == topic.DefaultNamespace,
	}
	if id.Guest {
		return guest.Grant(f, r, func(k storage.RoomKey) (bool, error) { return a.MayRead(id, k) })
	}
	if id.Visitor {
		return grantVisitor(id, f, r)
	}
	return f.Grant(r)
}
