package delivery

import (
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// An MQTT 5 client may announce a Maximum Packet Size. A larger PUBLISH is left out, as if it had been delivered (MQTT 5,
// 3.1.2.11.4). Entries that are left out are reported as a gap on me/sync, those that follow each other as one. The first
// packet that is left out on a connection is explained on me/error.

// fits reports whether a PUBLISH is within the client's Maximum Packet Size.
func (c *Subscriber) fits(f *frame.Frame) bool {
	return c.MaxPacket == 0 || len(f.Bytes) <= int(c.MaxPacket)
}

// sendEntry sends an entry to the client of a cursor. f is its encoding, with dup and the subscription identifiers ids.
func (w *worker) sendEntry(cur *cursor, f *frame.Frame, e *storage.Entry, dup bool, ids []uint32) {
	c := cur.client
	if c.fits(f) {
		if cur.hasLeftOut() {
			w.declareLeftOut(cur)
		}
		w.send(c, f, cur, e.Seq)
		return
	}
	// The user properties only repeat parts of the payload.
	p := frame.Publish{Topic: entryTopic(cur.room.key, e.Type), Payload: e.JSON, Dup: dup, IDs: ids, Expiry: w.secondsLeft(e), Text: true}
	if f.PacketID > 0 {
		p.QoS = 1
	}
	if short := p.Encode(nil, c.Version); c.fits(&short) {
		w.declareLeftOut(cur)
		w.send(c, &short, cur, e.Seq)
		return
	}
	if cur.detail().leftOut == 0 {
		cur.change().leftOut = e.Seq
	}
	w.explainSize(c, f)
}

// declareLeftOut reports the entries before cur.next that were too large for the client as a gap, if there are any.
func (w *worker) declareLeftOut(cur *cursor) {
	from := cur.detail().leftOut
	if from == 0 {
		return
	}
	cur.change().leftOut = 0
	if from >= cur.next { // a replay has moved the cursor back since
		return
	}
	w.sendSync(cur, from, cur.next-1, true, false)
	if cur.detail().from > 0 {
		cur.change().from = cur.next
	}
}

// explainSize reports once on me/error that the client's Maximum Packet Size makes the broker leave out packets.
func (w *worker) explainSize(c *Subscriber, f *frame.Frame) {
	if c.sizeNoted || c.wants(topic.MeError) == nil {
		return
	}
	c.sizeNoted = true
	w.sendError(c, problem.Event{Op: problem.OpSession, Topic: f.Topic(), Problem: problem.New(problem.TooLarge,
		"A message of %d bytes was left out, because this client takes packets of at most %d (Maximum Packet Size). "+
			"Raise it, or read such messages over HTTP.", len(f.Bytes), c.MaxPacket)})
}
