package walk

import (
	"fmt"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

func exists(message) bool { return true }

func isOpen(m message) bool { return m.isOpen }

func hasFile(m message) bool { return m.file != "" }

func isReported(m message) bool { return m.isReported }

func (c *call) changeMessage(change func(*message)) {
	messages := c.roomNamed(c.room).messages
	for i := range messages {
		if messages[i].seq == c.message.seq {
			change(&messages[i])
		}
	}
}

func chooseMessage(c *call) {
	switch c.roll(10) {
	case 0:
		c.params["type"], c.params["target"] = "delete", c.message.seq
		c.params["data"] = object{}
	case 1:
		c.params["type"], c.params["target"] = "reaction", c.message.seq
		c.params["data"] = object{"emoji": "👍", "on": !c.oneIn(3)}
	case 2, 3:
		c.params["type"] = "edit"
		c.drawParams("target=seq data mentions?")
	case 4, 5:
		choosePlainBody(c)
	case 6:
		c.drawParams("data cid silent=true? collapse_key=key?")
	default:
		c.drawParams("data meta? mentions? reply_to=seq? thread=seq? ttl=seconds?")
	}
}

func choosePlainBody(c *call) { c.body, c.contentType = c.writeMessage(), "text/plain" }

func recordMessage(c *call) {
	c.sentSeq = c.result().number("seq")
	c.checkNumber()
	switch c.params["type"] {
	case "delete":
		recordMessageDeletion(c)
	case "edit":
		c.checkEditWindow()
		c.endAnnotations(edited)
		c.recordEditedMentions()
		recordStreamEnd(c)
	case nil:
		c.checkRoomMention()
		r := c.roomNamed(c.room)
		c.message = message{seq: c.sentSeq, ts: c.result().number("ts"), writer: c.caller.user, expiresAt: c.expiry()}
		c.message.mentionsAll, r.hasHadRoomMention = c.mentionsAll(), r.hasHadRoomMention || c.mentionsAll()
		r.messages = append(r.messages, c.message)
		c.bindTexts()
	}
}

// checkNumber checks that neither this cluster nor one before it has given the seq to another message.
func (c *call) checkNumber() {
	if c.sentSeq == 0 || c.params["type"] == "delete" || c.params["type"] == "reaction" { // a repeat adds no entry
		c.sentSeq = 0
		return
	}
	number := fmt.Sprint(c.space().id, "/", c.room, "/", c.sentSeq)
	if step, isTaken := c.numbers[number]; isTaken {
		c.violate("a number names two messages", "%d of %s was also given in step %d", c.sentSeq, c.room, step)
	}
	c.numbers[number] = c.step
}

// bindTexts lets the texts of the call end with its message.
func (c *call) bindTexts() {
	_, member := c.stored(c.room, c.caller.user)
	isViewer := c.caller.login.kind != serviceKey && !isModerator(member) && c.message.writer == c.caller.user
	for mark := range c.written {
		t := c.space().texts[mark]
		if isViewer && c.name == "message.post" {
			t.clearableUntil = c.timeAfter(time.Hour).earliest
		}
		t.seq, t.expiresAt, t.isOld = c.message.seq, c.message.expiresAt, c.message.isOld
		c.space().texts[mark] = t
	}
}

// recordDecision records the deletion with which a moderator has resolved a report.
func recordDecision(c *call) {
	if c.params["action"] == "delete" {
		recordMessageDeletion(c)
	}
}

func recordMessageDeletion(c *call) {
	c.checkEditWindow()
	r := c.roomNamed(c.room)
	if r.isHeld && !c.message.expiresAt.IsZero() { // A report about an expired message is resolved without a deletion.
		return
	}
	c.endTexts(messageDeleted, func(t text) bool { return t.roomID == r.id && t.seq == c.message.seq })
}

func choosePublish(c *call) {
	leaf := pick(c, "/send", "/send/note", "/state/topic", "/live/x/"+c.caller.user)
	c.params["topic"] = c.ns + "/rooms/" + c.room + leaf
	c.params["payload"] = c.writeMessage()
}

func chooseBulk(c *call) {
	choosePublish(c)
	c.body, c.contentType, c.params = encode([]object{c.params}), "application/json", nil
}

const streamParams = "room cid? reply_to=seq? ttl=seconds? mentions? thread=seq?"

func recordStream(c *call) {
	recordMessage(c)
	c.changeMessage(func(m *message) { m.isStream, m.isOpen = true, true })
	if !c.oneIn(4) {
		c.followUp("publish", piece)
	}
}

// piece generates the next piece of a stream. It starts at offset 0, since each step has another node.
var piece = generator{
	by: writer, about: isOpen,
	prepare: func(c *call) {
		c.message.streamed += c.writeMessage()
		c.params["topic"] = c.ns + "/rooms/" + c.room + "/stream"
		c.params["payload"] = encode(object{"seq": c.message.seq, "offset": 0, "text": c.message.streamed})
	},
	then: func(c *call) {
		c.bindTexts()
		c.changeMessage(func(m *message) { m.streamed = c.message.streamed })
	},
}

func (s scene) sendPiece() { s.newCall("publish", piece).run(piece) }

func chooseWholeText(c *call) { c.params["text"] = c.message.streamed + c.writeMessage() }

func recordStreamEnd(c *call) {
	c.bindTexts()
	c.changeMessage(func(m *message) { m.isOpen = false })
}

// recordEarlyPieces allows for the pieces that readers get before the filter or the hook refuses the whole text.
func recordEarlyPieces(c *call) {
	if c.result()["code"] == "filtered" || c.result()["detail"] == denialReason {
		c.recordTexts()
		sim.Settle()
		c.checkArrivals()
	}
}
