package calls

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// roomKey returns the key of a room in the caller's namespace. An invalid name is not_found.
func roomKey(id auth.Identity, room string) (storage.RoomKey, error) {
	if !topic.IsRoom(room) {
		return storage.RoomKey{}, topic.BadRoom(room)
	}
	return storage.RoomKey{NS: id.Namespace, Room: room}, nil
}

// unreachable refuses to create a room or user (what) whose name cannot stand in the path of a URL.
func unreachable(code problem.Code, what, name string) error {
	return problem.New(code, "%s: a %[1]s cannot be named %q, which has a special meaning in URL paths; choose another name.", what, name)
}

func noRoom(room string) error {
	return problem.New(problem.NotFound, "There is no room %q.", room)
}

// readable returns a room that the caller may read, and the caller's role in it; "" = not a member.
func (c *Calls) readable(id auth.Identity, name string) (*storage.Room, storage.Role, error) {
	k, err := roomKey(id, name)
	if err != nil {
		return nil, "", err
	}
	room, err := c.cfg.Store.Room(k)
	if err != nil {
		return nil, "", c.storeError(err)
	}
	if room == nil {
		return nil, "", noRoom(name)
	}
	if room.Restricted && !id.Admin {
		m, err := c.cfg.Store.Member(k, id.User)
		if err != nil {
			return nil, "", c.storeError(err)
		}
		if p := c.banned(m); p != nil {
			return nil, "", p
		}
	}
	if id.Guest {
		if g := room.GuestMay(); g == command.GuestRead || g == command.GuestWrite {
			return room, command.RoleGuest, nil
		}
		return nil, "", problem.New(problem.NotMember, "Room %q is not open to guests; log in.", name)
	}
	m, err := c.cfg.Store.Member(k, id.User)
	if err != nil {
		return nil, "", c.storeError(err)
	}
	switch {
	case m.Role != "" || room.Kind == command.Public:
	case id.Admin || id.Auditor:
		c.cfg.Audit(AuditedRead{Reader: id, Room: k})
	default:
		return nil, "", problem.New(problem.NotMember, "")
	}
	return room, m.Role, nil
}

// banned returns the refusal for a member who is banned now, else nil.
func (c *Calls) banned(m command.Member) *problem.Problem {
	now := c.cfg.Store.Now()
	is, ms := m.Silenced(now)
	if is != command.Banned {
		return nil
	}
	return ProblemOf(command.Result{Outcome: is, TS: ms})
}
