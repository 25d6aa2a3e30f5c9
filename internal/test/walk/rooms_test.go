package walk

import (
	"cmp"
	"slices"
	"time"
)

const (
	limitParams = "max_length=most? no_files=rarely? mention_all?"
	putParams   = "room name? kind? frozen=rarely? slow_mode=slow? min_level=level? no_repeats=bool? quiet=bool? " +
		limitParams
	setParams   = "room name kind? history? " + limitParams
	onUser      = "room user reason?"
	muteParams  = "room seconds=term " + deleteParam
	banParams   = "room user seconds=length reason? " + deleteParam
	deleteParam = "delete_messages=week?"
)

func (c *call) chooseFreeRoom() {
	free := filter(roomNames, func(name string) bool { return c.space().rooms[name] == nil })
	c.room = cmp.Or(pick(c, free...), roomNames[0])
	c.params["room"] = c.room
}

// admitGuests mostly lets guests write in a room that the call makes public.
func admitGuests(c *call) {
	if c.params["kind"] == "public" {
		c.params["guest"] = pick(c, "write", "write", "write", "read", "none")
	}
}

func chooseNewRoom(c *call) {
	c.chooseFreeRoom()
	admitGuests(c)
	c.params["members"] = filter(c.someUsers(), func(user string) bool { return user != c.caller.user })
}

func recordNewRoom(c *call) {
	r := c.roomNamed(c.room)
	r.creator, r.members[c.caller.user] = c.caller.user, true
	for _, user := range c.params["members"].([]string) {
		r.members[user] = true
	}
	recordKind(c)
}

// chooseManagedRoom mostly takes a managed room or a free name. Any other room must refuse the call.
func chooseManagedRoom(c *call) {
	if r := c.space().rooms[c.room]; (r == nil || !r.isManaged) && !c.oneIn(4) {
		c.chooseFreeRoom()
		if !c.oneIn(4) {
			c.params["kind"] = pick(c, "public", "private")
		}
	}
	admitGuests(c)
	if c.params["kind"] == "private" {
		c.drawParams("history?")
	}
	if c.oneIn(5) {
		return
	}
	members := []object{}
	for _, user := range c.someUsers() {
		member := object{"user": user, "unread": c.oneIn(2)}
		if c.oneIn(2) {
			member["role"] = pick(c, "operator", "member")
		}
		members = append(members, member)
	}
	c.params["members"] = members
}

func recordPut(c *call) {
	r := c.roomNamed(c.room)
	r.isManaged = true
	recordSet(c)
	if isFrozen, isGiven := c.params["frozen"].(bool); isGiven {
		r.isFrozen = isFrozen
	}
	if seconds, isGiven := c.params["slow_mode"].(uint64); isGiven {
		r.setSlowMode(seconds)
	}
	if level, isGiven := c.params["min_level"].(uint64); isGiven {
		r.hasMinLevel = level > 0
	}
	if isOn, isGiven := c.params["no_repeats"].(bool); isGiven {
		r.hasNoRepeats = isOn
	}
	listed, isGiven := c.params["members"].([]object)
	if !isGiven {
		return
	}
	clear(r.members)
	for _, member := range listed {
		if user := member["user"].(string); !time.Now().Before(r.bannedUntil[user]) {
			r.members[user] = true
		}
	}
}

func recordSet(c *call) {
	r := c.roomNamed(c.room)
	changesKind := c.params["kind"] != nil && r.isPublic != (c.params["kind"] == "public")
	if r.isManaged && changesKind && c.result()["created"] != true {
		c.violate("a managed room changes its kind", "%s", c.room)
	}
	if length, isGiven := c.params["max_length"].(uint64); isGiven {
		r.maxLength = length
	}
	if hasNoFiles, isGiven := c.params["no_files"].(bool); isGiven {
		r.hasNoFiles = hasNoFiles
	}
	recordKind(c)
	recordGroupSettings(c)
}

func recordKind(c *call) {
	if c.params["kind"] == nil {
		return
	}
	r := c.roomNamed(c.room)
	r.isPublic = c.params["kind"] == "public"
	c.changeTexts(func(_ string, t *text) {
		if t.roomID == r.id { // an owner has now decided who reads the imported texts
			t.isPrivateSource, t.isImported = false, false
		}
	})
}

func recordRoomDeletion(c *call) { c.forgetRoom(c.room) }

func (s scene) forgetRoom(name string) {
	if slices.Contains(s.heldRooms(), name) {
		s.violate("a room on hold is deleted", "%s/%s", s.ns, name)
	}
	if len(s.childrenOf(name)) > 0 {
		s.violate("a room with children is deleted", "%s/%s", s.ns, name)
		panic(endOfWalk{})
	}
	s.endTexts(roomDeleted, func(t text) bool { return t.room == name && !t.outlivesRoom })
	delete(s.space().rooms, name)
}

// recordJoining admits nobody to a private room: there the model has counted the user since the invitation.
func recordJoining(c *call) {
	if r := c.roomNamed(c.room); r.isPublic || c.caller.isAdmin() {
		r.members[c.caller.user] = true
	}
}

func recordLeaving(c *call) {
	if c.result().number("seq") > 0 { // otherwise the caller was no member, and may still be invited
		delete(c.roomNamed(c.room).members, c.caller.user)
	}
}

func recordInvitation(c *call) {
	r := c.roomNamed(c.room)
	for _, user := range c.affectedUsers() {
		if !r.members[user] && c.name == "room.invite" {
			c.checkNewMember(user)
		}
		r.members[user] = true
	}
	c.checkBulk()
}

func recordKick(c *call) {
	for _, user := range c.affectedUsers() {
		delete(c.roomNamed(c.room).members, user)
	}
	c.checkBulk()
}

func recordBan(c *call) {
	recordKick(c)
	recordBulkDeletion(c)
	c.roomNamed(c.room).bannedUntil[c.user] = c.restrictionEnd().earliest
}

// recordBulkDeletion ends the messages that the present owner of the name has written, if the moderator sees them.
// It covers the children of the room that are not on hold.
func recordBulkDeletion(c *call) {
	if c.params["delete_messages"] == nil {
		return
	}
	isHeld := func(name string) bool { return c.roomNamed(name).isHeld }
	held := filter(c.childrenOf(c.room), isHeld)
	if !slices.Equal(held, slices.Sorted(slices.Values(c.result().texts("held")))) {
		c.violate(c.name+" misreports the children on hold", "%v: %s", held, c.response.body)
	}
	covered := []int{c.roomNamed(c.room).id}
	for _, name := range slices.DeleteFunc(c.childrenOf(c.room), isHeld) {
		covered = append(covered, c.roomNamed(name).id)
	}
	writer := c.space().accounts[c.user].owner
	c.changeTexts(func(mark string, t *text) {
		isTheirs := slices.Contains(covered, t.roomID) && t.seq != 0 && writer != 0 && t.writer == writer
		if isTheirs && !t.isOld && t.endedBy == "" && !c.isHidden(c.caller, mark) {
			t.endedBy = messageDeleted
		}
	})
}

func recordUnban(c *call) { delete(c.roomNamed(c.room).bannedUntil, c.user) }

func readStateBack(c *call) { c.followUp("state.get", generator{params: "room key"}) }
