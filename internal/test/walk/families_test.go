package walk

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

// familyNames are further names for parents and children, because the shared names are mostly taken.
var familyNames = []string{"hall", "annex", "porch"}

// memberCalls change the members, roles, mutes or bans of a room, so a child must refuse them.
var memberCalls = strings.Fields("room.invite mod.kick mod.role mod.mute mod.unmute mod.ban mod.unban")

// shareMembers gives a child the maps of its parent, so that the model records each change for both.
func (r *room) shareMembers(parent *room) {
	r.members, r.bannedUntil, r.mutedUntil = parent.members, parent.bannedUntil, parent.mutedUntil
}

func (s scene) roomsThat(matches func(*room) bool) []string {
	return filter(sortedKeys(s.space().rooms), func(name string) bool { return matches(s.space().rooms[name]) })
}

func isChild(r *room) bool { return r.parent != "" }

func (s scene) childrenOf(name string) []string {
	return s.roomsThat(func(r *room) bool { return r.parent == name })
}

// addRelative creates a child, or else a room that can be its parent.
func (s scene) addRelative() {
	place := call{scene: s, caller: s.operatorToken(), user: pick(s, userNames...), message: message{seq: 1}}
	isFree := func(name string) bool { return s.space().rooms[name] == nil }
	place.room = pick(s, filter(slices.Concat(roomNames, familyNames), isFree)...)
	if place.room == "" {
		return
	}
	parent := pick(s, s.roomsThat(func(r *room) bool { return r.isManaged && !r.isPublic && !isChild(r) })...)
	place.followUp("room.put", generator{params: "room history mention_all?", then: recordPut, prepare: func(c *call) {
		if parent != "" {
			c.params["parent"] = parent
		} else {
			c.params["quiet"], c.params["members"] = !c.oneIn(3), []object{{"user": c.user}, {"user": userNames[2]}}
		}
	}})
}

// checkRefusedLink checks that a child among the rooms of a password link stops the call before it creates the user.
func checkRefusedLink(c *call) {
	r := c.space().rooms[c.room]
	if r != nil && isChild(r) && strings.Contains(c.response.body, "The user was created") {
		c.violate("password.link creates a user for a child", "%s", c.response.body)
	}
}

// The calls of tryFamily, by their room.
var (
	callsInParent = strings.Fields(`room.invite room.invite room.invite room.invite mod.kick mod.kick mod.ban mod.ban
		mod.unban mod.unban mod.mute mod.mute mod.unmute mod.role mod.role user.delete room.delete room.put message.post`)
	callsInChild = strings.Fields(`message.post message.post message.post message.post message.post message.annotate
		message.annotate room.invite mod.kick room.join room.leave room.put room.set room.clear room.hold room.export
		room.export room.delete password.link search`)
)

// tryFamily makes a call in a child or in its parent. After a change in the parent, users try to write in the child.
func (s scene) tryFamily() {
	child := pick(s, s.roomsThat(isChild)...)
	if child == "" || s.oneIn(12) {
		s.addRelative()
		return
	}
	room, name := child, pick(s, callsInChild...)
	if s.oneIn(2) {
		room, name = s.space().rooms[child].parent, pick(s, callsInParent...)
	}
	g := generators[name]
	c := s.newCall(name, g)
	c.room = room
	c.message = cmp.Or(c.someMessage(), message{seq: 1})
	c.drawCaller(g.by)
	if name == "room.put" {
		g.prepare = nil // It would choose another room.
	}
	c.run(g)
	if c.isOK() && slices.Contains(memberCalls, name) {
		sim.Settle()
		c.checkArrivals()
		place := *c
		place.room = child
		place.tryWriters()
		place.tryFormerMember()
	}
}

// tryFormerMember lets the user of a call read and write in a room that is closed to them.
func (c *call) tryFormerMember() {
	isExcluded := func(it *item) bool { return it.isBearer() && it.user == c.user && c.exclusion(it, c.room) != "" }
	c.caller = pick(c, c.usable(isExcluded)...)
	if c.caller != nil {
		c.readRoom(c.caller, c.room)
		c.followUp("message.post", generator{params: "room data", then: recordMessage})
	}
}

// recordGroupSettings records the parent, quiet and mention_all of room.put and room.set.
func recordGroupSettings(c *call) {
	r := c.roomNamed(c.room)
	r.mentionAll = cmp.Or(c.params.text("mention_all"), r.mentionAll)
	wasQuiet := r.isQuiet
	if isQuiet, isGiven := c.params["quiet"].(bool); isGiven {
		r.isQuiet = isQuiet
	}
	if name := c.params.text("parent"); name != "" {
		parent := c.space().rooms[name]
		if parent == nil || !parent.isManaged || parent.isPublic || isChild(parent) {
			c.violate("a room gets a parent that cannot be one", "%s of %s", name, c.room)
			return
		}
		r.parent, r.isQuiet = name, true
		r.shareMembers(parent)
	}
	if r.isQuiet && !wasQuiet {
		sim.Settle()
		stored, _ := c.stored(c.room, "")
		r.quietAfter = stored.Head.Seq
	}
	if c.params["members"] != nil && (isChild(r) || len(c.childrenOf(c.room)) > 0) {
		c.violate("room.put replaces the members of a parent or a child", "%s", c.room)
	}
}

// chooseUsers often gives a list of users instead of one, rarely also for a caller who is no admin.
func chooseUsers(c *call) {
	if !c.oneIn(2) || (!c.caller.isAdmin() && !c.oneIn(4)) {
		return
	}
	delete(c.params, "user")
	users := append(c.someUsers(), c.user) // It can name a user twice.
	c.params["users"] = users
	for mark, t := range c.written {
		t.addressees = users
		c.written[mark] = t
	}
}

// affectedUsers returns the users for whom an invitation or a kick has taken effect.
func (c *call) affectedUsers() []string {
	users, isBulk := c.params["users"].([]string)
	if !isBulk {
		return []string{c.user}
	}
	if !c.caller.isAdmin() {
		c.violate(c.name+" takes users without an admin", "%s", c.caller)
	}
	return filter(users, func(user string) bool {
		return !slices.ContainsFunc(c.result().list("refused"), func(r object) bool { return r["user"] == user })
	})
}

// checkBulk checks that a call for many users has reached each one that it has not refused, and that it is idempotent.
func (c *call) checkBulk() {
	if c.params["users"] == nil {
		return
	}
	sim.Settle()
	for _, user := range c.affectedUsers() {
		_, member := c.stored(c.room, user)
		if (member.Role != "") != (c.name == "room.invite") && c.result()["pending"] != true {
			c.violate(c.name+" leaves a user out without a refusal", "%s in %s", user, c.room)
		}
	}
	retry := c.request(c.caller.secret, c.row().Method+" "+c.row().Path, c.params)
	if retry.isOK() && retry.result()["changed"] != false {
		c.violate("a retry of "+c.name+" changes something", "%s", retry.body)
	}
}

// checkNewMember checks that each room of a family that hides its history hides all its messages from a new member.
func (c *call) checkNewMember(user string) {
	sim.Settle()
	for _, name := range append(c.childrenOf(c.room), c.room) {
		stored, member := c.stored(name, user)
		messages := c.roomNamed(name).messages
		if stored == nil || stored.HistoryFrom == 0 || member.Role == "" || len(messages) == 0 {
			continue
		}
		if newest := messages[len(messages)-1].seq; stored.FirstVisible(member, false) <= newest {
			c.violate("a new member sees hidden history", "%s sees %d of %s", user, newest, name)
		}
		c.counts.add("a new member with hidden history", response{status: http.StatusOK})
	}
}

// rightsIn describes the members of a room, and the roles, mutes and bans of the shared names.
func (s scene) rightsIn(room string) string {
	members, err := s.nodes[0].Store().Members(storage.RoomKey{NS: s.ns, Room: room}, "", 100)
	s.must(err)
	users := slices.Clone(userNames)
	for _, m := range members {
		users = append(users, m.User)
	}
	var rights []string
	for _, user := range users {
		r, m := s.stored(room, user)
		if r == nil {
			return room + " does not exist"
		}
		rights = append(rights, fmt.Sprint(user, " ", m.Role, " ", m.Muted, " ", m.Banned, " of ", r.Members))
	}
	return strings.Join(rights, ", ")
}

func (s scene) compareWithParent(child, parent string) {
	s.expectAgreement("a child and its parent", func() (string, string) {
		return child + ": " + s.rightsIn(child), child + ": " + s.rightsIn(parent)
	})
}

func (s scene) checkFamilies() {
	if !s.isServed() || s.spaces[s.ns] == nil {
		return
	}
	for _, name := range s.roomsThat(isChild) {
		s.compareWithParent(name, s.space().rooms[name].parent)
	}
}

// checkQuiet checks that no change of members has appended an entry since a room became quiet.
func (s scene) checkQuiet(room string) {
	r := s.space().rooms[room]
	if r == nil || !r.isQuiet {
		return
	}
	params := object{"room": room, "view": "log", "after": r.quietAfter, "limit": 200}
	for _, entry := range s.read(s.operatorToken(), "history", params).result().list("messages") {
		isOfMembers := slices.Contains(strings.Fields("joined left invited removed role"), entry.child("data").text("event"))
		if entry["type"] == "system" && isOfMembers {
			s.violate("a quiet room announces a change of its members", "%s", encode(entry))
		}
	}
}

// excludeFromParent removes or bans a member of a parent, which a restore without --readmit must repeat.
func (s scene) excludeFromParent() {
	child := s.space().rooms[pick(s, s.roomsThat(isChild)...)]
	if child == nil || len(child.members) == 0 {
		return
	}
	place := call{scene: s, caller: s.operatorToken(), room: child.parent, user: pick(s, sortedKeys(child.members)...)}
	name := pick(s, "mod.kick", "mod.ban")
	place.followUp(name, generator{params: "room user", then: generators[name].then})
	s.lastCall = nil // Its cluster stops in this step.
}
