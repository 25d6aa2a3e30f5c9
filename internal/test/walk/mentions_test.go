package walk

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// someMentions returns some users, and often the whole room.
func (w *world) someMentions() []string {
	if w.oneIn(2) {
		return w.someUsers()
	}
	return append(w.someUsers(), command.Everybody)
}

func (c *call) mentionsAll() bool {
	mentions, _ := c.params["mentions"].([]string)
	return slices.Contains(mentions, command.Everybody)
}

func hasRoomMention(m message) bool { return m.mentionsAll }

// tryRoomMention mentions a whole room, or edits or deletes a message that does.
func (s scene) tryRoomMention() {
	g := generator{by: writer, about: hasRoomMention, then: recordMessage}
	g.params = pick(s, "room type=change target=seq data", "room type=edit target=seq data mentions")
	if c := s.newCall("message.post", g); c.message.mentionsAll && s.oneIn(2) {
		c.run(g)
		return
	}
	mention := generator{params: "room data mentions=everybody collapse_key=key? ttl=seconds?", then: func(c *call) {
		recordMessage(c)
		if s.oneIn(3) { // A later step rarely finds the writer with a token and the right to change it.
			sim.Settle()
			c.checkArrivals()
			c.followUp("message.post", g)
		}
	}}
	s.newCall("message.post", mention).run(mention)
}

// checkRoomMention checks that the sender of a new message may mention the whole room, if the message does.
func (c *call) checkRoomMention() {
	if !c.mentionsAll() {
		return
	}
	_, member := c.stored(c.room, c.caller.user)
	isOpenToCaller := c.roomNamed(c.room).mentionAll != "operators" && members(c, c.caller)
	if c.params["thread"] != nil || !(c.caller.isAdmin() || isModerator(member) || isOpenToCaller) {
		c.violate("a message mentions the whole room without the right", "%s in %s", c.caller, c.room)
	}
}

// recordEditedMentions checks that an edit adds no mention of the whole room, and records that it has removed one.
func (c *call) recordEditedMentions() {
	c.changeMessage(func(m *message) {
		if c.mentionsAll() && !m.mentionsAll {
			c.violate("an edit adds a mention of the whole room", "%d of %s", m.seq, c.room)
		}
		if c.params["mentions"] != nil {
			m.mentionsAll = c.mentionsAll()
		}
	})
}

// compareMentions checks a member's count of mentions against the messages of their history that mention the whole
// room. The mentions by name come from the member's mark.
func (s scene) compareMentions(reader *item, room string) {
	if r := s.space().rooms[room]; reader == nil || r == nil || !r.hasHadRoomMention {
		return
	}
	key, store := storage.RoomKey{NS: s.ns, Room: room}, s.node().Store()
	s.expectAgreement("the history and the count of mentions", func() (string, string) {
		isOfRoom := func(row object) bool { return row["room"] == room && row["role"] != nil }
		rows := filter(s.read(reader, "rooms.list", nil).result().list("rooms"), isOfRoom)
		stored, _ := s.stored(room, reader.user)
		if len(rows) == 0 || stored == nil {
			return "", ""
		}
		mark, err := store.Mark(key, reader.user)
		s.must(err)
		count := mark.Mentions(stored, store.Now())
		for _, m := range s.history(reader, room) {
			seq, from := m.number("seq"), m.child("from").text("user")
			isBlocked, err := store.Blocked(s.ns, reader.user, from)
			s.must(err)
			isLeftAlone := from == reader.user || isBlocked || rows[0]["notify"] == "none"
			isUnread := seq > mark.Read && !mark.IsMentionedBy(seq, store.Now())
			if slices.Contains(m.texts("mentions"), command.Everybody) && isUnread && !isLeftAlone {
				count++
			}
		}
		return fmt.Sprint(reader, room, " ", count), fmt.Sprint(reader, room, " ", rows[0].number("mentions"))
	})
}

// countFeatures adds a call to the tally of each feature for large groups that it uses.
func (c *call) countFeatures() {
	r := cmp.Or(c.space().rooms[c.room], &room{})
	for feature, isUsed := range map[string]bool{
		"with users":        c.params["users"] != nil && c.name != "profiles",
		"with parent":       c.params["parent"] != nil,
		"with all~":         c.mentionsAll() && c.params["type"] == nil,
		"that changes all~": c.params["target"] != nil && c.params["type"] != "reaction" && c.message.mentionsAll,
		"in a child":        isChild(r) && slices.Contains([]string{"message.post", "room.hold", "room.export"}, c.name),
		"in a parent":       slices.Contains(memberCalls, c.name) && len(c.childrenOf(c.room)) > 0,
		"in a quiet room":   slices.Contains(memberCalls, c.name) && r.isQuiet && !isChild(r),
	} {
		if isUsed {
			c.counts.add(c.name+" "+feature, c.response)
		}
	}
}
