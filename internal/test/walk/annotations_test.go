package walk

import (
	"fmt"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// tallyDelay is the time after which subscribers have received a tally, with a margin.
const tallyDelay = 2 * time.Second

// chooseAnnotations mostly writes a text that has the readers and the end of its message. Otherwise it removes it.
func chooseAnnotations(c *call) {
	c.params["annotations"] = object{}
	if c.oneIn(8) {
		return
	}
	t := text{audience: roomReaders, seq: c.message.seq, expiresAt: c.message.expiresAt}
	if r := c.space().rooms[c.room]; r != nil {
		for _, mark := range slices.Backward(sortedKeys(c.space().texts)) {
			own := c.space().texts[mark]
			if own.roomID == r.id && own.seq == t.seq && !own.isAnnotation && own.endedBy != denied {
				t = own
			}
		}
	}
	t.isAnnotation = true
	mark := c.newMark()
	c.written[mark], c.params["annotations"] = t, object{"label": mark}
}

func recordAnnotations(c *call) {
	c.endAnnotations(reannotated)
	c.changeMessage(func(m *message) { m.wasAnnotated = true })
}

// endAnnotations ends the annotations that the message of a call had before the call.
func (c *call) endAnnotations(why cause) {
	id := c.roomNamed(c.room).id
	c.changeTexts(func(mark string, t *text) {
		if _, isNew := c.written[mark]; t.isAnnotation && t.roomID == id && t.seq == c.message.seq && !isNew {
			t.endedBy = why
		}
	})
}

// tryAnnotatedMessage edits or deletes a message with annotations, or annotates it again.
func (s scene) tryAnnotatedMessage() {
	name, g := "message.post", generator{params: "room type=change target=seq data", by: writer, then: recordMessage}
	if s.oneIn(3) {
		name, g = "message.annotate", generators["message.annotate"]
	}
	g.about = func(m message) bool { return m.wasAnnotated }
	if c := s.newCall(name, g); c.message.wasAnnotated {
		c.run(g)
	}
}

// compareTally checks that exactly those connected members whose history has new annotations have received them.
func (c *call) compareTally() {
	if len(c.written) == 0 || !c.message.expiresAt.IsZero() {
		return
	}
	mark := sortedKeys(c.written)[0]
	sim.Sleep(c.t, tallyDelay)
	c.checkArrivals()
	for _, conn := range slices.Clone(c.connections) {
		if conn.token.ns != c.ns || conn.rooms[c.room]["role"] == nil {
			continue
		}
		isShown := slices.Contains(marksIn(c.history(conn.token, c.room)), mark)
		if isDelivered := slices.Contains(conn.annotations, mark); isShown != isDelivered {
			c.violate("history and tally differ", "%s, %s: shown %t, delivered %t", conn.token, mark, isShown, isDelivered)
		}
		c.counts.add(fmt.Sprint("a reader to whom an annotation is shown: ", isShown), c.response)
	}
}

// annotateClearedMessage lets a connected member clear their history, and then annotates one of its messages.
func (s scene) annotateClearedMessage() {
	conn := pick(s, filter(s.connections, func(conn *connection) bool { return conn.token.ns == s.ns })...)
	if conn == nil {
		return
	}
	names := s.roomsThat(func(r *room) bool { return r.members[conn.token.user] && len(r.messages) > 0 })
	place := call{scene: s, caller: conn.token, room: pick(s, names...), user: conn.token.user}
	if place.room == "" {
		return
	}
	place.message = place.someMessage()
	place.followUp("room.clear", generator{params: "room seq"})
	place.caller = s.operatorToken()
	place.followUp("message.annotate", generators["message.annotate"])
}
