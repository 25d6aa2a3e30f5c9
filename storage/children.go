package storage

import (
	"fmt"
	"slices"
	"sort"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
)

// A child has the members, roles, mutes and bans of its parent, as ordinary records of its own. setMember copies each
// change to all children in the same command. Only the users that a new child's parent already has follow in pages.

// MaxChildren limits the children of a room.
const MaxChildren = 50

// filling is the progress of copying a parent's users to a new child.
type filling struct {
	Since uint64 `cbor:"1,keyasint"`           // the child's head at its creation, from which its members count
	After string `cbor:"2,keyasint,omitempty"` // last user that was copied
}

func fillingKey(k RoomKey) []byte { return key(prefixFilling, k.NS, k.Room) }

// relative returns another room of the same namespace.
func (t *tx) relative(d *draft, room string) *draft { return t.room(RoomKey{NS: d.key.NS, Room: room}) }

// Roster returns the room whose calls change the members of this one: its parent, or else the room itself.
func (r *Room) Roster() RoomKey {
	if r.Parent != "" {
		return RoomKey{NS: r.Key.NS, Room: r.Parent}
	}
	return r.Key
}

func (d *draft) hasMembersOfParent() command.Result {
	return refused("this room has the members, roles, mutes and bans of room %q; make the call there", d.settings.Parent)
}

// checkParent refuses a parent for a new room. An empty name means no parent.
func (t *tx) checkParent(d *draft, kind command.RoomKind, name string) command.Result {
	if name == "" {
		return command.Result{}
	}
	if !command.ValidName(name) || name == d.key.Room {
		return refused("parent: it must be the id of another room")
	}
	switch parent := t.relative(d, name); {
	case kind != command.Private:
		return refused("parent: only a private room can have one")
	case !parent.exists() || t.isBeingImported(parent):
		return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("parent: create or import room %q first", name)}
	case !parent.settings.IsManaged || parent.settings.Kind != command.Private:
		return refused("parent: %q must be a private room that room.put has created", name)
	case parent.settings.Parent != "":
		return refused("parent: %q has a parent itself; use %q", name, parent.settings.Parent)
	case len(parent.settings.Children) >= MaxChildren:
		detail := fmt.Sprintf("parent: %q has %d children, which is the limit; delete one first", name, MaxChildren)
		return command.Result{Outcome: command.Limit, Detail: detail}
	}
	return command.Result{}
}

// adopt makes a room without members the child of another, and copies the first page of users.
func (t *tx) adopt(child *draft, name string) {
	parent := t.relative(child, name)
	parent.changeSettings().Children = append(slices.Clip(parent.settings.Children), child.key.Room)
	t.setPairOf(parent, nil)
	st := child.changeSettings()
	st.Parent, st.IsQuiet = name, true
	t.fillPage(child, filling{Since: child.head.Seq})
}

// disown removes a room that is being deleted from its parent.
func (t *tx) disown(x *deleteTarget) {
	if x.room.settings.Parent == "" {
		return
	}
	parent := t.relative(x.room, x.room.settings.Parent)
	st := parent.changeSettings()
	st.Children = slices.DeleteFunc(slices.Clone(st.Children), func(room string) bool { return room == x.room.key.Room })
	if len(st.Children) == 0 && st.Members == 2 {
		t.setPairOf(parent, t.membersOf(parent))
	}
	t.del(fillingKey(x.room.key))
}

// setPairOf is setPair for a change that does not stamp the room otherwise.
func (t *tx) setPairOf(d *draft, members []string) {
	was := d.settings.Pair
	d.setPair(members)
	if !slices.Equal(was, d.settings.Pair) {
		t.stampRoom(d)
	}
}

func (t *tx) fillChild(c *command.FillChild) command.Result {
	progress := findRecord[filling](t, fillingKey(c.Room))
	if progress != nil {
		t.fillPage(t.room(c.Room), *progress)
	}
	return command.Result{Present: progress == nil}
}

// fillPage copies the present state of the parent's next users, so it never undoes a later ban.
func (t *tx) fillPage(child *draft, progress filling) {
	parent := t.relative(child, child.settings.Parent)
	users := t.usersAfter(parent, progress.After, MaxPageUsers)
	for _, user := range users {
		t.copyMember(child, user, t.member(parent, user), &progress)
	}
	if len(users) < MaxPageUsers {
		t.del(fillingKey(child.key))
		return
	}
	progress.After = users[len(users)-1]
	t.set(fillingKey(child.key), encodeRecord(progress))
	t.changed.Filling = true
}

// copyToChildren gives the children of a room the change of one of its users.
func (t *tx) copyToChildren(parent *draft, user string, was, is command.Member) {
	if hasSameRights(was, is) {
		return
	}
	for _, name := range parent.settings.Children {
		child := t.relative(parent, name)
		var progress *filling
		if was.Role != "" && t.member(child, user).Role == "" { // The pages have not reached this member.
			progress = findRecord[filling](t, fillingKey(child.key))
		}
		t.copyMember(child, user, is, progress)
	}
}

func hasSameRights(a, b command.Member) bool {
	return a.Role == b.Role && a.Muted == b.Muted && a.Banned == b.Banned
}

// copyMember gives a user of a child the rights that they have in its parent. progress is nil, unless the user
// was a member of the parent before the child.
func (t *tx) copyMember(child *draft, user string, inParent command.Member, progress *filling) {
	was := t.member(child, user)
	if was.Role == "" && t.deleted(child.key.NS, user) { // The deletion may have passed the user's list already.
		inParent.Role = ""
	}
	if hasSameRights(was, inParent) {
		return
	}
	m, joins, leaves := was, was.Role == "" && inParent.Role != "", was.Role != "" && inParent.Role == ""
	if joins {
		child.changeSettings().Members++
		m = child.arriving(command.Member{Since: child.head.Seq, At: t.now})
		if progress != nil {
			m.Since = progress.Since
		}
	} else if leaves {
		child.changeSettings().Members--
		t.keepCleared(child, user, was)
		m = command.Member{Since: child.head.Seq, At: t.now}
	}
	m.Role, m.Muted, m.Banned = inParent.Role, inParent.Muted, inParent.Banned
	t.setMember(child, user, m)
	if m.Role != was.Role {
		t.queueFollowUp(&outboxItem{
			Room: child.key, User: user, Role: m.Role, Seq: m.First(), At: m.At, Quiet: !joins && !leaves,
		})
	} else if m.Role != "" {
		t.changeRow(child, user)
	}
	if joins && progress != nil {
		t.mark(child, user).N = t.countUpTo(child, m.Since)
		t.revealImported(child, user, inParent.At)
	}
}

// revealImported lets a new member of a child that hides its history read what was imported into it from the time after
// they joined the parent. Their mark stays, and so does the entry at which delivery begins.
func (t *tx) revealImported(child *draft, user string, joinedAt int64) {
	m, h := t.member(child, user), &child.head
	if !m.IsHidden || joinedAt == 0 {
		return
	}
	imported := int(h.Index(m.Since + 1))
	first := sort.Search(imported, func(i int) bool {
		e := t.entry(child, h.At(uint64(i)))
		return e != nil && e.TS > joinedAt
	})
	if first < imported {
		m.Since = h.At(uint64(first)) - 1
		t.setMember(child, user, m)
	}
}

// IsFilling reports whether a child has yet to get some users of its parent.
func (s *Store) IsFilling(k RoomKey) (bool, error) {
	b, err := s.read(fillingKey(k))
	return b != nil, err
}

// FillingRooms returns at most limit rooms of each namespace that need another FillChild.
func (s *Store) FillingRooms(limit int) ([]RoomKey, error) { return s.roomsWith(prefixFilling, limit) }

// roomsWith returns at most limit rooms of each namespace that have a record of a kind.
func (s *Store) roomsWith(prefix byte, limit int) (rooms []RoomKey, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		return scanEachNamespace(r, []byte{prefix}, limit, func(k []byte) error {
			room, err := roomOfKey(k)
			rooms = append(rooms, room)
			return err
		})
	})
	return rooms, err
}
