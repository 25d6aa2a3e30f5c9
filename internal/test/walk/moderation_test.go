package walk

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage/command"
)

// writeCalls are the calls that a mute or a freeze forbids.
var writeCalls = strings.Fields(`message.post message.stream stream.start stream.end state.set publish publish.bulk
	files.upload files.append files.put mod.announce`)

// bounds enclose a time of the cluster's clock, which the walk cannot know exactly.
type bounds struct{ earliest, latest time.Time }

// timeAfter returns the bounds of the time that is a duration after the cluster has applied the call.
func (c *call) timeAfter(d time.Duration) bounds {
	return bounds{c.began.Add(d - clockTolerance), time.Now().Add(d + clockTolerance)}
}

// restrictionEnd returns when the mute or ban of a call expires.
func (c *call) restrictionEnd() bounds {
	const forever = 1e6
	return c.timeAfter(time.Duration(cmp.Or(c.params.number("seconds"), forever)) * time.Second)
}

func canBeRestricted(it *item) bool { return it.isBearer() && !it.isAdmin() }

// chooseWriter mostly aims a mute at somebody who can write now: a member, a viewer or a guest.
func chooseWriter(c *call) {
	if it := pick(c, c.usable(canBeRestricted)...); it != nil && !c.oneIn(4) {
		c.user = it.user
	}
	c.drawParams("user reason?")
}

func chooseMutedUser(c *call) {
	if r := c.space().rooms[c.room]; r != nil {
		c.user = cmp.Or(pick(c, sortedKeys(r.mutedUntil)...), c.user)
	}
	c.drawParams("user reason?")
}

func recordMute(c *call) {
	recordBulkDeletion(c)
	r, end := c.roomNamed(c.room), c.restrictionEnd()
	if old := r.mutedUntil[c.user]; c.caller.login.kind != serviceKey && old.latest.After(end.earliest) {
		end = bounds{later(end.earliest, old.earliest), later(end.latest, old.latest)}
	}
	r.mutedUntil[c.user] = end
	c.tryWriters()
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

func recordUnmute(c *call) {
	if r := c.roomNamed(c.room); r.mutedUntil[c.user] != (bounds{}) {
		delete(r.mutedUntil, c.user)
		c.tryWriters()
	}
}

func recordFreeze(c *call) {
	if r, isFrozen := c.roomNamed(c.room), c.name == "mod.freeze"; r.isFrozen != isFrozen {
		r.isFrozen = isFrozen
		c.tryWriters()
	}
}

func recordSlowMode(c *call) {
	c.roomNamed(c.room).setSlowMode(c.params.number("seconds"))
	c.tryWriters()
}

func recordMinLevel(c *call) {
	c.roomNamed(c.room).hasMinLevel = c.params.number("level") > 0
	c.tryWriters()
}

// recordNoRepeats also lets somebody send a text twice, since all other texts of the walk differ.
func recordNoRepeats(c *call) {
	c.roomNamed(c.room).hasNoRepeats = c.params["on"] != false
	place := *c
	place.caller = pick(c, c.usable(canBeRestricted)...)
	if place.caller == nil {
		return
	}
	g := generators["message.post"]
	g.params, g.prepare = "room", func(c *call) { c.params["data"] = object{"text": fmt.Sprint(repeatedText, c.step)} }
	stored := 0
	g.then = func(c *call) {
		recordMessage(c)
		stored++
	}
	place.followUp("message.post", g)
	place.followUp("message.post", g)
	if _, member := c.stored(c.room, place.caller.user); stored == 2 && c.params["on"] != false && !isModerator(member) {
		c.violate("message.post succeeds in spite of no_repeats", "%s in %s", place.caller, c.room)
	}
}

const repeatedText = "again "

// recordClear also waits for the single deletions, so that subscribers agree with the history.
func recordClear(c *call) {
	id := c.roomNamed(c.room).id
	c.endTexts(messageDeleted, func(t text) bool { return t.roomID == id && time.Now().Before(t.clearableUntil) })
	sim.Sleep(c.t, 3*time.Second)
}

func isModerator(m command.Member) bool {
	return m.Role == command.RoleOwner || m.Role == command.RoleOperator
}

func (r *room) setSlowMode(seconds uint64) {
	r.slowMode = time.Duration(seconds) * time.Second
	if seconds == 0 {
		clear(r.lastTurn)
	}
}

// codePattern also finds the refusal of the one item of publish.bulk, which returns the status 200 all the same.
var codePattern = regexp.MustCompile(`"code":"(\w+)"`)

// checkModeration checks a call against the mutes and the moderators' settings of its room, and records its turn in
// slow mode. Unlike for other rights, a refusal must have a reason too, so that each restriction expires and is lifted.
func (c *call) checkModeration() {
	refusal := ""
	if found := codePattern.FindStringSubmatch(c.response.body); found != nil && (!c.isOK() || c.name == "publish.bulk") {
		refusal = found[1]
	}
	isWrite := slices.Contains(writeCalls, c.name)
	if !isWrite && refusal == "" {
		return
	}
	r := cmp.Or(c.space().rooms[c.room], &room{})
	_, member := c.stored(c.room, c.caller.user)
	isStaff := c.caller.isAdmin() || isModerator(member)
	hasSlowMode := r.slowMode > 0 && !isStaff
	writer := c.caller.user
	if c.caller.kind == guestToken && r.isPublic && r.isManaged {
		writer = "all guests"
	}
	hasWritten := isWrite && c.isOK() && refusal == ""
	turn, hasTakenTurn := r.lastTurn[writer], hasWritten && c.takesTurn(r)

	for _, rule := range []struct {
		name, code string
		applies    bool
		covers     bool // the call has succeeded, and is of a kind that the rule forbids
		until      bounds
	}{
		{"a mute", "muted", !c.caller.isAdmin(), hasWritten, r.mutedUntil[c.caller.user]},
		{"a freeze", "room_frozen", r.isFrozen && !isStaff, hasWritten, c.timeAfter(time.Hour)},
		{"min_level", "level_too_low", r.hasMinLevel && !isStaff, hasWritten, c.timeAfter(time.Hour)},
		{"no_repeats", "repeated", r.hasNoRepeats && !isStaff, false, c.timeAfter(time.Hour)},
		{
			"slow mode", "slow_mode", hasSlowMode, hasTakenTurn,
			bounds{turn.earliest.Add(r.slowMode), turn.latest.Add(r.slowMode)},
		},
	} {
		switch mayHold := rule.applies && c.began.Before(rule.until.latest); {
		case rule.covers && rule.applies && time.Now().Before(rule.until.earliest):
			c.violate(c.name+" succeeds in spite of "+rule.name, "%s in %s", c.caller, c.room)
		case refusal == rule.code && !mayHold:
			c.violate(c.name+" is refused for "+rule.name+" that does not hold", "%s in %s", c.caller, c.room)
		}
	}
	if hasSlowMode && isWrite && refusal != "slow_mode" { // even a refused stream can have begun
		turn.latest = c.timeAfter(0).latest
		if hasTakenTurn {
			turn = c.timeAfter(0)
		}
		r.lastTurn[writer] = turn
	}
}

// takesTurn reports whether a write certainly counts as a message in slow mode.
func (c *call) takesTurn(r *room) bool {
	switch c.name {
	case "message.post":
		return c.params["type"] == nil || (c.params["type"] == "edit" && r.isPublic && r.isManaged && !c.message.isStream)
	case "publish", "publish.bulk":
		return strings.Contains(c.params.text("topic")+c.body, "/send")
	}
	return c.name == "message.stream" || c.name == "stream.start"
}

// tryWriters lets the user of a call and one other write in its room, twice in slow mode. Nobody deletes a message,
// because a delivery is judged by the model before and after the whole step.
func (c *call) tryWriters() {
	place := *c
	tokens := c.usable(func(it *item) bool { return canBeRestricted(it) && c.exclusion(it, c.room) == "" })
	for _, place.caller = range []*item{
		pick(c, filter(tokens, func(it *item) bool { return it.user == c.user })...), pick(c, tokens...),
	} {
		if place.caller == nil {
			continue
		}
		name := pick(c, "message.post", "message.post", "publish", pick(c, writeCalls...))
		g := generators[name]
		if name == "message.post" {
			g.params, g.prepare = "room data", nil
		}
		tries := 1
		if r := c.space().rooms[c.room]; r != nil && r.slowMode > 0 {
			tries = 2
		}
		for range tries {
			place.followUp(name, g)
			c.checkArrivals() // before a text of this step expires
		}
	}
}

// tryRestrictedRoom lets users write in a room with a restriction, which may have expired since.
func (s scene) tryRestrictedRoom() {
	place := s.newCall("", generator{})
	if r := s.space().rooms[place.room]; r != nil && r.isRestricted() {
		place.user = cmp.Or(pick(s, sortedKeys(r.mutedUntil)...), place.user)
		place.tryWriters()
	}
}

func (r *room) isRestricted() bool {
	return len(r.mutedUntil) > 0 || r.isFrozen || r.slowMode > 0 || r.hasMinLevel
}
