package calls

import (
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// roomKey returns the key of a room in the caller's namespace. An invalid name is not_found, and a user who is a
// stranger to a direct room is not_member. Each call has its own refusal for guests.
func roomKey(id auth.Identity, room string) (storage.RoomKey, error) {
	if !id.Guest && access.IsStranger(&id, room) {
		return storage.RoomKey{}, problem.New(problem.NotMember, "")
	}
	if !topic.IsRoom(room) {
		return storage.RoomKey{}, topic.BadRoom(room)
	}
	if access.IsClosedToVisitor(&id, room) {
		return storage.RoomKey{}, access.RefuseVisitor(id, "use this room")
	}
	return storage.RoomKey{NS: id.Namespace, Room: room}, nil
}

// roomKeyForRole is roomKey for calls that need a role or an invitation. Their refusal is forbidden.
func roomKeyForRole(id auth.Identity, room string) (storage.RoomKey, error) {
	if access.IsStranger(&id, room) {
		return storage.RoomKey{}, problem.New(problem.Forbidden, "A direct room belongs to its two users, and you are not one of them.")
	}
	return roomKey(id, room)
}

// Unreachable refuses to create a room or user (what) whose name cannot stand in the path of a URL.
func Unreachable(code problem.Code, what, name string) error {
	return problem.New(code, "%s: a %[1]s cannot be named %q, which has a special meaning in URL paths; choose another name.", what, name)
}

func noRoom(room string) error {
	return problem.New(problem.NotFound, "There is no room %q.", room)
}

// Access returns the rules by which the calls decide who reads a room.
func (c *Calls) Access() access.Access { return access.Access{Rooms: c.cfg.Store, Desks: c.cfg.Desks} }

// Visibility returns the rules by which the calls decide who sees a user.
func (c *Calls) Visibility() presence.Visibility {
	return presence.Visibility{Rooms: c.cfg.Store, Relations: c.cfg.Relations, BackendOnly: c.cfg.BackendOnly}
}

// Readable returns a room that the caller may read, and the caller's role in it; "" = not a member. Head.First and
// VisibleFrom of the room say where the caller's history begins. Readable turns the other
// verdicts of access.Access.Read into refusals, and logs the reads that need the role admin or auditor, or a
// service key.
func (c *Calls) Readable(id auth.Identity, name string) (*storage.Room, storage.Role, error) {
	k, err := roomKey(id, name)
	if err != nil {
		return nil, "", err
	}
	r, err := c.Access().Read(id, k)
	if err != nil {
		return nil, "", c.StoreError(err)
	}
	switch r.Verdict {
	case access.Allowed:
		if id.Service && r.Room != nil && r.Role == "" && r.Room.IsManaged {
			c.cfg.Audit(AuditedRead{Reader: id, Room: k})
		}
	case access.Audited:
		c.cfg.Audit(AuditedRead{Reader: id, Room: k})
	case access.NoRoom:
		return nil, "", noRoom(name)
	case access.Banned:
		return nil, "", c.banRefusal(k, id.User, r.BanLeft)
	case access.ClosedToGuests:
		return nil, "", problem.New(problem.NotMember, "Room %q is not open to guests; log in.", name)
	default:
		return nil, "", problem.New(problem.NotMember, "")
	}
	return r.Room, r.Role, nil
}

// isBanned reports whether a ban in m, the caller's state in a room, keeps the caller from reading it.
func (c *Calls) isBanned(id auth.Identity, m command.Member) bool {
	_, banned := c.Access().BanLeft(id, m)
	return banned
}

// refuseBannedMember refuses a member who is banned. Only the two users of a direct room stay members during a ban.
func (c *Calls) refuseBannedMember(id auth.Identity, m command.Member) error {
	if m.Role == "" || m.Banned == 0 {
		return nil
	}
	if left, banned := c.Access().BanLeft(id, m); banned {
		return ProblemOf(command.Result{Outcome: command.Banned, TS: left})
	}
	return nil
}

// ExportableRoom returns a room that the caller may export. Owners of the room, admins, auditors and service keys may.
// An owner gets only the history that the owner sees.
func (c *Calls) ExportableRoom(id auth.Identity, name string) (*storage.Room, error) {
	if err := guest.Refuse(id, "export rooms"); err != nil {
		return nil, err
	}
	k, err := roomKeyForRole(id, name)
	if err != nil {
		return nil, err
	}
	room, err := c.cfg.Store.Room(k)
	if err != nil {
		return nil, c.StoreError(err)
	}
	if room == nil {
		return nil, noRoom(name)
	}
	m, err := c.cfg.Store.Member(k, id.User)
	if err != nil {
		return nil, c.StoreError(err)
	}
	switch exportsAll := id.Admin || id.Auditor || id.Service; {
	case m.Role == command.RoleOwner && !exportsAll:
		room = room.From(access.VisibleFrom(id, room, m))
	case m.Role == command.RoleOwner:
	case exportsAll:
		c.cfg.Audit(AuditedRead{Reader: id, Room: k})
	default:
		return nil, problem.New(problem.Forbidden, "Only owners of the room, admins, auditors and service keys may export it.")
	}
	return room, nil
}

// ImportableRoom returns the key of a room that the caller may create by an import.
func (c *Calls) ImportableRoom(id auth.Identity, name string) (storage.RoomKey, error) {
	if !id.Admin {
		return storage.RoomKey{}, problem.New(problem.Forbidden, "Only admins may import rooms.")
	}
	if topic.ValidRoom(name) && !topic.MayName(name) {
		return storage.RoomKey{}, Unreachable(problem.BadPayload, "room", name)
	}
	return roomKey(id, name)
}

// ProtectConfigured refuses calls of service keys about a user named in the configuration: one with a role, in the
// users file or in the ACL file. Otherwise a key with the scope users could take over the name of an admin, and so become
// admin permanently. Keys with the scope admin, and admins, gain nothing by that and are allowed.
func (c *Calls) ProtectConfigured(id auth.Identity, ns, user string) error {
	if !rpc.LacksScope(id, auth.ScopeAdmin) || !c.cfg.Auth.Taken(ns, user) && !c.cfg.InACL(ns, user) {
		return nil
	}
	return problem.New(problem.Forbidden, "%s is an admin, an auditor or a user of auth.users_file or auth.acl_file; for that a service key needs the scope %s.",
		user, auth.ScopeAdmin)
}

// auditRead records that an admin, an auditor or a service key has read a room without membership.
func (c *Calls) auditRead(a AuditedRead) {
	by, as := rpc.CredentialOf(a.Reader)
	c.cfg.Events.Record(logs.Event{
		Name: logs.Audit, Message: "audit: room read without membership", By: by, As: as, Action: logs.RoomRead,
		Target: "room:" + a.Room.Room, Code: "ok", RequestID: a.Reader.RequestID,
	})
}
