package storage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// A managed room is a room that admins and service keys govern. It has no owner, and its members can change neither its
// settings nor its members. Private ones exist from level 5 on. Public ones exist from level 6 on, and their members
// are their staff.

// MaxPutMembers limits the members that a RoomPut lists, and those that it replaces.
const MaxPutMembers = 100

func (t *tx) roomPut(c *command.RoomPut) command.Result {
	d := t.room(c.Room)
	attributes, r := t.checkRoomPut(d, c)
	if r.Outcome != command.Done {
		return r
	}
	outbox := t.meta.Outbox
	r.Created = !d.exists()
	isChanged := t.putProfiles(c)
	if r.Created {
		t.makeManagedRoom(d, c, attributes)
	} else {
		pos := t.meta.Pos
		isChanged = t.putRoomSettings(d, c, attributes) || isChanged
		t.putMembers(d, c)
		t.putModeration(c)
		isChanged = isChanged || t.meta.Pos != pos
	}
	if t.meta.Outbox > outbox {
		r.Outbox = t.meta.Outbox
	}
	r.Present, r.Seq = !r.Created && !isChanged, d.head.Seq
	return r.WithIndex(t.index)
}

// checkRoomPut returns the attributes of the room after the command, or the refusal of any part of it.
func (t *tx) checkRoomPut(d *draft, c *command.RoomPut) ([]command.Attribute, command.Result) {
	switch {
	case !c.By.Admin:
		return nil, command.Result{Outcome: command.Forbidden, Detail: "only admins and service keys can manage rooms"}
	case d.settings.isBeingDeleted():
		return nil, stillBeingDeleted(c.Room)
	case d.exists() && !d.settings.IsManaged:
		return nil, refused("room: %q exists and is not managed; delete it, or choose another id", c.Room.Room)
	case t.isBeingImported(d):
		return nil, refused("room: the import of %q has not finished; finish it, or delete the room", c.Room.Room)
	case len(c.Members) > MaxPutMembers, c.SetsMembers && d.exists() && d.settings.Members > MaxPutMembers:
		detail := fmt.Sprintf("members can list and replace at most %d users; use room.invite and mod.kick", MaxPutMembers)
		return nil, command.Result{Outcome: command.Limit, Detail: detail}
	}
	if r := cmp.Or(t.checkPutSettings(d, c), t.checkPutFamily(d, c)); r.Outcome != command.Done {
		return nil, r
	}
	newUsers := int64(0)
	for _, m := range c.Members {
		rec := t.user(UserKey{NS: c.Room.NS, User: m.User})
		if r := checkPutMember(c, m, rec); r.Outcome != command.Done {
			r.Detail = fmt.Sprintf("members: %q: %s", m.User, r.Detail)
			return nil, r
		}
		if (m.Name != "" || m.Picture != "") && !rec.exists() {
			newUsers++
		}
	}
	if r := t.checkUsers(c.Room.NS, newUsers); r.Outcome != command.Done {
		return nil, r
	}
	if d.exists() {
		return t.attributesAfter(d, c.Attributes)
	}
	return mergeAttributes("room", nil, c.Attributes)
}

// kindAfter returns the kind of a managed room after the command.
func kindAfter(d *draft, c *command.RoomPut) command.RoomKind {
	switch {
	case d.exists():
		return d.settings.Kind
	case c.Kind != nil:
		return *c.Kind
	}
	return command.Private
}

func keepsItsKind(d *draft) command.Result {
	return refused("kind: this managed room stays %s; for another kind, create another room", d.settings.Kind)
}

func (t *tx) checkPutSettings(d *draft, c *command.RoomPut) command.Result {
	switch kind := kindAfter(d, c); {
	case kind != command.Public && kind != command.Private:
		return refused("kind: a managed room is public or private")
	case c.Kind != nil && *c.Kind != kind:
		return keepsItsKind(d)
	case c.Guest != nil && !c.Guest.Known():
		return refused("guest: it must be none, read or write")
	case c.Guest != nil && *c.Guest > command.GuestNone && kind != command.Public:
		return refused("guest: only a public room admits guests; create the room with the kind public")
	case c.HideHistory != nil && *c.HideHistory && kind != command.Private:
		return refused("history: only a private room can hide its history from new members")
	case c.Slow != nil && (*c.Slow < 0 || *c.Slow > maxSeconds):
		return refused("slow_mode: it must not be negative or too large")
	case c.MinLevel != nil && *c.MinLevel < 0:
		return refused("min_level: it must not be negative")
	case c.MentionAll != nil && !c.MentionAll.Known():
		return unknownMentionAll()
	}
	return command.Result{}
}

// checkPutFamily checks what a room's parent or children forbid.
func (t *tx) checkPutFamily(d *draft, c *command.RoomPut) command.Result {
	st := &settings{Parent: c.Parent}
	if d.exists() {
		st = d.settings
	}
	switch {
	case c.Parent != "" && c.Parent != st.Parent:
		return refused("parent: it is fixed at the creation; for another parent, create another room")
	case st.Parent != "" && c.SetsMembers:
		return refused("members: a child has those of its parent %q; leave them out", st.Parent)
	case st.Parent != "" && differs(c.IsQuiet, true):
		return refused("quiet: a child is always quiet")
	case len(st.Children) > 0 && c.SetsMembers:
		return refused("members: the room has children; use room.invite and mod.kick with users")
	case d.exists():
		return command.Result{}
	}
	return t.checkParent(d, kindAfter(d, c), c.Parent)
}

func (t *tx) isBeingImported(d *draft) bool {
	if !d.exists() {
		return false
	}
	p := findRecord[Imported](t, importKey(d.key))
	return p != nil && p.Room != nil && p.MadePos == d.settings.MadePos
}

// checkPutMember checks a listed member. rec is the record of that user, and may be nil.
func checkPutMember(c *command.RoomPut, m command.PutMember, rec *userRecord) command.Result {
	switch {
	case m.Role != "" && m.Role != command.RoleOperator && m.Role != command.RoleMember:
		return refused("role must be operator or member")
	case rec == nil:
		return command.Result{}
	case rec.Deleted != "":
		return command.Result{Outcome: command.NotFound, Detail: "the user was deleted; take them off the list"}
	}
	_, r := mergeAttributes("user", rec.Attributes, profileChange(c, m).Set)
	return r
}

func profileChange(c *command.RoomPut, m command.PutMember) *command.PutUser {
	change := &command.PutUser{Key: UserKey{NS: c.Room.NS, User: m.User}, By: c.By}
	if m.Name != "" {
		change.Name, change.Fold = &m.Name, m.Fold
	}
	if m.Picture != "" {
		change.Set = []command.Attribute{{Name: AttributeAvatar, Value: command.AppendString(nil, m.Picture)}}
	}
	return change
}

// putProfiles stores the names and pictures of the members, and reports whether one has changed.
func (t *tx) putProfiles(c *command.RoomPut) (isChanged bool) {
	for _, m := range c.Members {
		if m.Name != "" || m.Picture != "" {
			isChanged = !t.putUser(profileChange(c, m)).Present || isChanged
		}
	}
	return isChanged
}

// makeManagedRoom creates the room. As in a direct room, its users are members from its first entry on.
func (t *tx) makeManagedRoom(d *draft, c *command.RoomPut, attributes []command.Attribute) {
	name, guest := "", command.GuestDefault
	setIfGiven(&name, c.Name)
	setIfGiven(&guest, c.Guest)
	if d.settings == nil {
		t.assumeNoMembers(d, c.Members)
	}
	t.makeRoom(d, "", kindAfter(d, c), name, guest, attributes...)
	st := d.changeSettings()
	setIfGiven(&st.Frozen, c.Frozen)
	setIfGiven(&st.Slow, c.Slow)
	setIfGiven(&st.MaxLength, c.MaxLength)
	setIfGiven(&st.NoFiles, c.NoFiles)
	setIfGiven(&st.MinLevel, c.MinLevel)
	setIfGiven(&st.NoRepeats, c.NoRepeats)
	setIfGiven(&st.IsQuiet, c.IsQuiet)
	setIfGiven(&st.MentionAll, c.MentionAll)
	if c.HideHistory != nil && *c.HideHistory {
		st.HistoryFrom = d.head.Seq + 1
	}
	var users []string
	for _, m := range c.Members {
		if !slices.Contains(users, m.User) {
			users = append(users, m.User)
			t.setMember(d, m.User, command.Member{Role: cmp.Or(m.Role, command.RoleMember), Since: d.head.Seq, At: t.now})
		}
	}
	// Only now, so that setMember does not search the store for the pair.
	st.IsManaged, st.StateBy, st.Members = true, command.StateByOperators, uint64(len(users))
	d.setPair(users)
	for _, user := range users {
		t.queueMembership(d.key, user, t.member(d, user), nil)
	}
	if c.Parent != "" {
		t.adopt(d, c.Parent)
	}
}

// assumeNoMembers saves two reads of the store for each user of a room that has never existed.
func (t *tx) assumeNoMembers(d *draft, users []command.PutMember) {
	d.members = map[string]command.Member{}
	for _, m := range users {
		d.members[m.User] = command.Member{}
		t.draftMarks[markOf{d, m.User}] = &draftMark{user: m.User}
	}
}

// putRoomSettings changes the settings that RoomSet has too, and reports whether there was a change.
func (t *tx) putRoomSettings(d *draft, c *command.RoomPut, attributes []command.Attribute) (isChanged bool) {
	st := d.settings
	isChanged = differs(c.Name, st.Name) || !equalAttributes(attributes, st.Attributes) ||
		differs(c.Guest, st.GuestMay()) || differs(c.HideHistory, st.HistoryFrom > 0) ||
		differs(c.MaxLength, st.MaxLength) || differs(c.NoFiles, st.NoFiles) ||
		differs(c.MentionAll, st.MentionAll) || differs(c.IsQuiet, st.IsQuiet)
	if isChanged {
		setIfGiven(&d.changeSettings().IsQuiet, c.IsQuiet)
		t.roomSet(&command.RoomSet{
			Room: c.Room, By: c.By, Name: c.Name, Attributes: c.Attributes, Guest: c.Guest, HideHistory: c.HideHistory,
			MaxLength: c.MaxLength, NoFiles: c.NoFiles, MentionAll: c.MentionAll,
		})
	}
	return isChanged
}

func differs[T comparable](given *T, stored T) bool { return given != nil && *given != stored }

// putModeration changes the settings of moderators as a moderator does. Each change appends an entry.
func (t *tx) putModeration(c *command.RoomPut) {
	if c.MinLevel != nil {
		t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: command.ActMinLevel, Level: *c.MinLevel})
	}
	if c.NoRepeats != nil {
		t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: command.RepeatsAct(*c.NoRepeats)})
	}
	if c.Slow != nil {
		t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: command.ActSlow, Seconds: *c.Slow})
	}
	if c.Frozen != nil {
		act := command.ActUnfreeze
		if *c.Frozen {
			act = command.ActFreeze
		}
		t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: act})
	}
}

// putMembers removes and adds members, and sets their roles, as a moderator does. Each change appends an entry. It adds
// no banned user.
func (t *tx) putMembers(d *draft, c *command.RoomPut) {
	if !c.SetsMembers {
		return
	}
	listed := map[string]bool{}
	staying := uint64(0)
	for _, m := range c.Members {
		if !listed[m.User] && t.member(d, m.User).Role != "" {
			staying++
		}
		listed[m.User] = true
	}
	if staying < d.settings.Members {
		for _, user := range t.membersOf(d) {
			if !listed[user] {
				t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: command.ActKick, User: user})
			}
		}
	}
	var takeOver []string
	for _, m := range c.Members {
		r := t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: command.ActInvite, User: m.User})
		if isAdded := r.Outcome == command.Done && !r.Present; isAdded && m.IsUnread {
			takeOver = append(takeOver, m.User)
		}
		if m.Role != "" {
			t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: command.ActRole, User: m.User, Role: m.Role})
		}
	}
	t.handOver(d, takeOver)
}

// membersOf returns the members of a small room, in byte order.
func (t *tx) membersOf(d *draft) []string {
	return slices.DeleteFunc(t.usersIn(d), func(user string) bool { return t.member(d, user).Role == "" })
}

// updatePair records after a change of members whether a managed room has two. Callers of setMember count the member
// before or after it, so the count can be off by one.
func (t *tx) updatePair(d *draft) {
	var members []string
	if d.settings.Members <= 3 && d.settings.mayBePair() {
		members = t.membersOf(d)
	}
	t.setPairOf(d, members)
}

// mayBePair reports whether a managed room is one-to-one while it has two members.
func (st *settings) mayBePair() bool {
	return st.Kind == command.Private && st.Parent == "" && len(st.Children) == 0
}

func (d *draft) setPair(members []string) {
	var pair []string
	if len(members) == 2 && d.settings.mayBePair() {
		pair = slices.Sorted(slices.Values(members))
	}
	if !slices.Equal(pair, d.settings.Pair) {
		d.changeSettings().Pair, d.described = pair, true
	}
}

// governsAsService reports whether the actor is a service key in a managed room. It needs no membership there; its
// node has checked the scope of the call.
func (d *draft) governsAsService(by command.Actor) bool {
	return d.settings.IsManaged && by.IsService()
}

// IsPublicManaged reports whether the room is one for an audience: its members are the staff, and all others viewers.
func (st *settings) IsPublicManaged() bool { return st.IsManaged && st.Kind == command.Public }

func governedByBackend(remedy string) command.Result {
	return command.Result{Outcome: command.Forbidden, Detail: "the app's backend manages this room; " + remedy}
}

// IsOneToOne reports whether the room is a direct room, or a private managed room with two members.
func (st *settings) IsOneToOne() bool { return st.Kind == command.Direct || st.Pair != nil }

// PeerOf returns the peer of a user in a one-to-one room. In other rooms, and for other users, it is "".
func (r *Room) PeerOf(user string) string { return r.peerOf(r.Key, user) }

// peerOf is PeerOf for a direct room that may not exist yet, in which st is nil.
func (st *settings) peerOf(k RoomKey, user string) string {
	a, b, isPair := directPair(k.Room)
	if st != nil && st.Pair != nil && !st.Deleted {
		a, b, isPair = st.Pair[0], st.Pair[1], true
	}
	if !isPair || (user != a && user != b) {
		return ""
	}
	return otherUser(a, b, user)
}
