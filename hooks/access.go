package hooks

import (
	"time"

	"github.com/madang-chat/madang/hooks/identity"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Rooms is the part of the replicated state that the rules read.
type Rooms interface {
	Room(k storage.RoomKey) (*storage.Room, error)
	Member(k storage.RoomKey, user string) (command.Member, error)
	Now() int64 // log time, ms; it advances also while nothing is written
	Blocked(ns, by, other string) (bool, error)
}

// Access decides who may read and write. The broker asks it at every subscription, and again whenever a room changes.
type Access struct{ Rooms Rooms }

// MayRead reports whether id may read the room now. Nobody may read a room that does not exist. An inbox may be read by
// its user, and broadcasts by all users, even before their first entry. A service key needs the scope read.
func (a Access) MayRead(id identity.Identity, k storage.RoomKey) (bool, error) {
	if !id.May(identity.ScopeRead) {
		return false, nil
	}
	if user, inbox := k.InboxUser(); inbox {
		return !id.Guest && user == id.User, nil
	}
	if k.IsBroadcast() {
		return !id.Guest, nil
	}
	r, err := a.Rooms.Room(k)
	if err != nil || r == nil {
		return false, err
	}
	if r.Restricted {
		m, err := a.Rooms.Member(k, id.User)
		if err != nil {
			return false, err
		}
		if is, _ := m.Silenced(a.Rooms.Now()); is == command.Banned && !id.Admin {
			return false, nil
		}
	}
	if id.Guest {
		return r.GuestMay() >= command.GuestRead, nil
	}
	if r.Kind == command.Public {
		return true, nil
	}
	return a.Joined(id, k)
}

// BanEnds returns the log time, after now, at which a ban that keeps id from reading the room ends. 0 = there is no
// ban, or it does not end by itself. The broker checks access again at that time.
func (a Access) BanEnds(id identity.Identity, k storage.RoomKey, now int64) (int64, error) {
	if !k.IsRoom() {
		return 0, nil
	}
	r, err := a.Rooms.Room(k)
	if err != nil || r == nil || !r.Restricted {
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
	if id.Guest {
		return false, nil
	}
	m, err := a.Rooms.Member(k, id.User)
	return m.Role != "", err
}

// MayWriteLive returns why id may not send live values to the room, nil if it may. Live values are not in the log, so
// the checks that the log makes for messages are made here. The caller has checked that a guest may write.
func (a Access) MayWriteLive(id identity.Identity, k storage.RoomKey) *problem.Problem {
	r, err := a.Rooms.Room(k)
	if err != nil {
		return problem.From(err)
	}
	if r == nil {
		return problem.New(problem.NotFound, "There is no room %q.", k.Room)
	}
	if r.Kind == command.Direct {
		if bad := a.checkBlock(id, k); bad != nil {
			return bad
		}
	}
	if id.Admin || r.Kind == command.Public && !r.Frozen && !r.Restricted {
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
	return nil
}

// checkBlock refuses a member of a direct room while either of its two members has blocked the other.
func (a Access) checkBlock(id identity.Identity, k storage.RoomKey) *problem.Problem {
	one, other, ok := topic.SplitDirect(k.Room)
	if !ok || id.User != one && id.User != other {
		return nil
	}
	for _, p := range [...][2]string{{one, other}, {other, one}} {
		if blocked, err := a.Rooms.Blocked(k.NS, p[0], p[1]); err != nil {
			return problem.From(err)
		} else if blocked {
			return problem.New(problem.Forbidden, "You cannot send to the other user of this room.")
		}
	}
	return nil
}

// Grant decides on one filter of a SUBSCRIBE. A user gets any filter that may ever match a topic they may read, also
// for a room that does not exist yet. A guest gets only filters for rooms that guests may read now, since guests cannot
// join a room.
func (a Access) Grant(id identity.Identity, f topic.Filter) *problem.Problem {
	if _, named := f.Room(); !id.May(identity.ScopeRead) && (named || f.JoinedRooms() || f.AllRooms() || f.Broadcasts()) {
		return problem.New(problem.Forbidden, "To read rooms and broadcasts a service key needs the scope %s; this one has %s.", identity.ScopeRead, id.Scopes)
	}
	p := f.Grant(topic.Reader{
		Namespace: id.Namespace, User: id.User, Guest: id.Guest,
		Audit: id.Admin || id.Auditor, SYS: id.Admin && id.Namespace == topic.DefaultNamespace,
	})
	if p != nil || !id.Guest {
		return p
	}
	room, named := f.Room()
	if !named {
		return nil
	}
	may, err := a.MayRead(id, storage.RoomKey{NS: id.Namespace, Room: room})
	if err != nil {
		return problem.From(err)
	}
	if !may {
		return problem.New(problem.Forbidden, "Guests may not read room %q; log in first.", room)
	}
	return nil
}
