package walk

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

// heldKinds are the lines of an export that a hold keeps. Members, marks and reactions can still change.
var heldKinds = []string{"entry", "state", "file", "bytes", "annotation"}

// linesOf returns the lines of some kinds from an export.
func linesOf(export string, kinds ...string) []string {
	return filter(strings.Split(export, "\n"), func(line string) bool {
		return slices.ContainsFunc(kinds, func(kind string) bool { return strings.HasPrefix(line, `{"`+kind+`":`) })
	})
}

// headOf returns the first line of an export.
func headOf(export string) object {
	line, _, _ := strings.Cut(export, "\n")
	return decode(line)
}

func (s scene) exportOf(room string) string {
	return s.read(s.operatorToken(), "room.export", object{"room": room, "consistency": "strong"}).body
}

func (s scene) heldRooms() []string {
	return filter(sortedKeys(s.space().rooms), func(name string) bool { return s.space().rooms[name].isHeld })
}

// fillRoom mostly gives a room what a hold must keep: a state value, a file that may expire, and messages.
func fillRoom(c *call) {
	if c.caller.isAdmin() && !c.oneIn(3) {
		c.followUp("state.set", generator{params: "room key data=text"})
		c.followUp("files.upload", generators["files.upload"])
		c.tryWriters()
	}
}

func recordHold(c *call) { c.beginHold(c.room) }

func (s scene) beginHold(name string) {
	if r := s.roomNamed(name); !r.isHeld {
		r.isHeld = true
		r.heldLines = linesOf(s.exportOf(name), heldKinds...)
	}
}

func chooseHeldRoom(c *call) {
	c.room = cmp.Or(pick(c, c.heldRooms()...), c.room)
	c.params["room"] = c.room
}

func recordRelease(c *call) {
	r := c.roomNamed(c.room)
	r.isHeld, r.heldLines = false, nil
	for _, user := range sortedKeys(c.space().deletions) {
		c.continueDeletion(user)
	}
}

// callsOnHold would each take something from a room without a hold, except the release, which keeps holds short.
var callsOnHold = strings.Fields(`user.delete user.delete user.delete message.post mod.delete mod.clear mod.ban
	state.set state.set room.delete room.avatar.set room.avatar.remove reports.resolve
	retention.set message.annotate room.release room.release`)

// tryHeldRoom lets the operator try to remove a message of a room on hold, its writer, or what else the hold keeps.
func (s scene) tryHeldRoom() {
	place := call{scene: s, room: pick(s, s.heldRooms()...), caller: s.operatorToken(), user: pick(s, userNames...)}
	if place.room == "" {
		return
	}
	place.message = cmp.Or(place.someMessage(), message{seq: 1})
	if slices.Contains(userNames, place.message.writer) {
		place.user = place.message.writer
	}
	if s.ns == tenant && s.oneIn(10) {
		s.generate("cluster.namespace.set")
		return
	}
	name := pick(s, callsOnHold...)
	place.followUp(name, generators[name])
}

// checkHolds checks that each room on hold still exports all that it did when the hold began.
func (s scene) checkHolds() {
	if !s.isServed() || s.spaces[s.ns] == nil {
		return
	}
	for _, name := range s.heldRooms() {
		export := s.exportOf(name)
		if headOf(export).child("room")["held_at"] == nil {
			s.violate("a room has lost its hold", "%s/%s: %s", s.ns, name, oneLine(export))
		}
		lines := linesOf(export, heldKinds...)
		for _, line := range s.space().rooms[name].heldLines {
			isOfFile := len(linesOf(line, "file", "bytes")) > 0 || strings.Contains(line, `"files":`)
			if !slices.Contains(lines, line) && !(isOfFile && s.borrowsFiles) {
				s.violate("a room on hold has lost or changed a line", "%s/%s: %.400s\n%s", s.ns, name, line, export)
			}
		}
	}
}

func (s scene) compareHolds() {
	s.expectAgreement("holds.list and the holds", func() (string, string) {
		return fmt.Sprint(s.asOperator("GET /holds", nil).texts("rooms")), fmt.Sprint(s.heldRooms())
	})
}

// awaitDeletion waits until the deletion of a user has finished, or waits only for rooms on hold. It returns those.
func (s scene) awaitDeletion(user string) (skipped []string) {
	sim.Settle()
	s.expectAgreement("the rooms for which a deletion waits and the holds", func() (string, string) {
		removed, before := s.asOperator("GET /users/{user}", object{"user": user}).child("removed"), skipped
		skipped = removed.texts("held_rooms")
		held := filter(skipped, func(name string) bool { return slices.Contains(s.heldRooms(), name) })
		if removed["done_at"] != nil || (len(held) > 0 && slices.Equal(held, skipped) && slices.Equal(held, before)) {
			return "", ""
		}
		return fmt.Sprint(user, " ", encode(removed)), fmt.Sprint(s.heldRooms())
	})
	return skipped
}

func recordRules(c *call) {
	c.space().editWindow = c.params.number("edit_window")
	if c.space().editWindow == shortWindow {
		c.tryLateChange()
	}
}

const shortWindow = 2 // seconds

// tryLateChange lets a user write, and after the window change that message or destroy it with its room or account.
func (c *call) tryLateChange() {
	place := c.newCall("", generator{by: func(c *call, it *item) bool { return writers(c, it) && !it.isAdmin() }})
	place.followUp("message.post", generator{params: "room data", then: func(c *call) {
		recordMessage(c)
		sim.Sleep(c.t, shortWindow*time.Second+clockTolerance)
		c.checkArrivals()
		c.followUp("message.post", generator{params: "room type=change target=seq data", then: recordMessage})
		if !c.caller.isAdmin() {
			c.tryLateDestruction()
		}
	}})
}

// tryLateDestruction follows a message that is older than the window, and that its writer has just failed to change.
func (c *call) tryLateDestruction() {
	violate := func(c *call) { c.violate(c.name+" destroys a message after edit_window", "%s in %s", c.caller, c.room) }
	c.followUp("room.delete", generator{params: "room", then: violate})
	c.followUp("user.delete", generator{
		prepare: func(c *call) { c.params = object{"user": c.caller.user, "mode": "erase"} }, then: violate,
	})
}

// checkEditWindow checks an edit or a deletion that has succeeded, by the times in the log. A repeat adds no entry.
func (c *call) checkEditWindow() {
	window, seq := int64(c.space().editWindow), c.result().number("seq")
	if window == 0 || c.caller.isAdmin() || c.message.isOpen || seq <= c.message.seq {
		return
	}
	sim.Settle()
	key := storage.RoomKey{NS: c.ns, Room: c.room}
	log, err := c.node().Store().EntriesAsSent(key, c.message.seq, seq, math.MaxInt16, math.MaxInt)
	c.must(err)
	message, change := log[0], log[len(log)-1]
	isNew := change.TS >= c.began.UnixMilli()
	if isNew && message.User == c.caller.user && change.TS-message.TS > window*1000 {
		c.violate("an author changes a message after edit_window", "%s, %d of %s", c.caller, message.Seq, c.room)
	}
}
