package storage

import (
	"fmt"
	"math"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

func (t *tx) join(c *command.Join) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	if c.By.Guest {
		return command.Result{Outcome: command.GuestReadOnly, Detail: "guests cannot join rooms; log in first"}
	}
	was := t.member(d, c.By.User)
	if was.Role != "" {
		t.accept(d, c.By.User)
		return command.Result{Present: true, Seq: was.Since}
	}
	if was.Banned > t.now && !c.By.Admin {
		return t.checkSilenced(was)
	}
	if d.settings.IsPublicManaged() && !c.By.Admin {
		return governedByBackend("you can read and write here without joining")
	}
	invitation := t.invitation(d, c.By.User)
	if d.settings.Kind != command.Public && !c.By.Admin && invitation == nil {
		return command.Result{Outcome: command.Forbidden, Detail: fmt.Sprintf("room %q is %s; ask an owner to add you", c.Room.Room, d.settings.Kind)}
	}
	if d.settings.Kind == command.Direct { // not even an admin can join it
		return directKeepsItsTwo()
	}
	if d.settings.Parent != "" {
		return d.hasMembersOfParent()
	}
	if r := t.checkMemberLimit(d, c.MaxMembers); r.Outcome != command.Done {
		return r
	}
	d.changeSettings().Members++
	e := t.system(d, c.By, command.RoleMember, "joined")
	m := command.Member{Role: command.RoleMember, Since: e.Seq, At: t.now, Muted: was.Muted, MuteSeq: was.MuteSeq}
	m = d.arriving(m)
	m.Consent = t.consentOf(d, c.By.User, c.By.User)
	t.setMember(d, c.By.User, m)
	if invitation != nil {
		t.audit(d, e, AuditRecord{By: invitation.By, Act: string(command.ActInvite), User: c.By.User})
	}
	return command.Result{Seq: e.Seq, TS: e.TS, Outbox: t.queueMembership(d.key, c.By.User, m, nil)}
}

func (t *tx) leave(c *command.Leave) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	was := t.member(d, c.By.User)
	if was.Role == "" {
		return command.Result{Seq: d.head.Seq}
	}
	if d.settings.Kind == command.Direct {
		return directKeepsItsTwo()
	}
	if d.settings.IsManaged && !c.By.Admin {
		return governedByBackend("you cannot leave it, but you can hide it with list.set")
	}
	if d.settings.Parent != "" {
		return d.hasMembersOfParent()
	}
	d.changeSettings().Members--
	e := t.system(d, c.By, was.Role, "left")
	t.keepCleared(d, c.By.User, was)
	t.setMember(d, c.By.User, command.Member{Since: e.Seq, At: t.now, Muted: was.Muted, MuteSeq: was.MuteSeq})
	return command.Result{Present: true, Seq: e.Seq, TS: e.TS, Outbox: t.queueMembership(d.key, c.By.User, command.Member{Since: e.Seq}, nil)}
}

// usersIn returns the users with a record in the room, in byte order and with the changes of this batch.
func (t *tx) usersIn(d *draft) []string { return t.usersAfter(d, "", math.MaxInt) }

// usersAfter is usersIn for the first n users after a name.
func (t *tx) usersAfter(d *draft, after string, n int) (users []string) {
	prefix, isAfter := memberKey(d.key, ""), func(user string) bool { return after == "" || user > after }
	t.fail(kv.Scan(t.s.db, prefix, memberKey(d.key, after), func(k, _ []byte) (bool, error) {
		user := string(k[len(prefix):])
		if _, isChanged := d.members[user]; !isChanged && isAfter(user) {
			users = append(users, user)
		}
		return len(users) < n, nil
	}))
	for user, m := range d.members {
		if m.Known() && isAfter(user) {
			users = append(users, user)
		}
	}
	slices.Sort(users)
	return users[:min(len(users), n)]
}

// checkMemberLimit refuses another member if the room is at the limit.
func (t *tx) checkMemberLimit(d *draft, limit uint64) command.Result {
	if limit > 0 && d.settings.Members >= limit {
		return command.Result{
			Outcome: command.Limit, Limit: "rooms.members",
			Detail: fmt.Sprintf("the room has %d members, which is the limit", d.settings.Members),
		}
	}
	return command.Result{}
}

// endMembership ends the membership of a user, if there is one, and stores the remaining state. It also notifies known
// users who were not members, because they lose access to a public room.
func (t *tx) endMembership(d *draft, user string, was, left command.Member, n *notification) (outbox uint64) {
	t.keepCleared(d, user, was)
	t.setMember(d, user, left)
	if was.Role != "" {
		d.changeSettings().Members--
		return t.queueMembership(d.key, user, command.Member{Since: left.Since}, n)
	}
	if n == nil || !t.isKnownUser(d.key.NS, user) {
		return 0
	}
	return t.queueFollowUp(&outboxItem{Do: followNote, Room: d.key, User: user, Seq: left.Since, Note: n})
}

// UserRoom is one room in a user's list.
type UserRoom struct {
	Room  string
	Role  Role
	Since uint64 // seq at which the user joined

	IsManaged bool
}

// UserRooms returns at most limit rooms of the user's list, in byte order of their names, starting after the given
// name.
func (s *Store) UserRooms(ns, user, after string, limit int) ([]UserRoom, error) {
	var out []UserRoom
	err := s.memberships(key(prefixUserRoom, ns, user), after, limit, func(room string, m command.Member) {
		if out == nil {
			out = make([]UserRoom, 0, min(limit, 16)) // enough for most users
		}
		out = append(out, UserRoom{Room: room, Role: m.Role, Since: m.Since, IsManaged: m.IsManaged})
	})
	return out, err
}

// RoomMember is one member of a room.
type RoomMember struct {
	User string
	command.Member
}

// UsersInRoom returns the users with a record in the room. It decodes no record, so banned users are among them.
func (s *Store) UsersInRoom(k RoomKey) (users []string, err error) {
	prefix := key(prefixMember, k.NS, k.Room)
	err = s.scan(prefix, nil, func(member, _ []byte) (bool, error) {
		users = append(users, string(member[len(prefix):]))
		return true, nil
	})
	return users, err
}

// Members returns at most limit members of the room, in byte order of their names, starting after the given name.
func (s *Store) Members(k RoomKey, after string, limit int) ([]RoomMember, error) {
	var out []RoomMember
	err := s.memberships(key(prefixMember, k.NS, k.Room), after, limit, func(user string, m command.Member) {
		out = append(out, RoomMember{User: user, Member: m})
	})
	return out, err
}

func (s *Store) memberships(prefix []byte, after string, limit int, f func(name string, m command.Member)) error {
	if limit <= 0 {
		return nil
	}
	var start []byte
	if after != "" {
		start = append(append(append([]byte(nil), prefix...), after...), separator)
	}
	var m command.Member // one for all records, since it is on the heap
	return s.scan(prefix, start, func(k, v []byte) (bool, error) {
		m = command.Member{}
		if err := decodeRecord(v, &m); err != nil {
			return false, fmt.Errorf("membership %q: %w", k, err)
		}
		if m.Role == "" {
			return true, nil // muted or banned, but not a member
		}
		f(string(k[len(prefix):]), m)
		limit--
		return limit > 0, nil
	})
}

// RoomUsers returns at most limit users with a record in the room: members, and users who are muted or banned. They
// come in byte order, starting after the given name.
func (s *Store) RoomUsers(k RoomKey, after string, limit int) (out []RoomMember, err error) {
	prefix := key(prefixMember, k.NS, k.Room)
	start := prefix
	if after != "" {
		start = append(memberKey(k, after), separator)
	}
	err = s.scan(prefix, start, decodeEach(func(key []byte, m *command.Member) bool {
		out = append(out, RoomMember{User: string(key[len(prefix):]), Member: *m})
		return len(out) < limit
	}))
	return out, err
}
