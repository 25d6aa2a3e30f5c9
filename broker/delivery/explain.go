package delivery

import (
	"strconv"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// explain sends the outcome of a publish on me/ack or me/error, if the client subscribed to that topic.
func (w *worker) explain(c *Subscriber, a *Answer) {
	switch {
	case a.Refusal != nil:
		w.p.Stats.Refused.Add(1)
		c.Counts.Refused.Add(1)
		w.p.count(a.Refusal)
		e := problem.Event{Op: problem.OpPublish, Topic: a.Topic, CID: a.CID, MID: a.PacketID, Problem: a.Refusal}
		c.RecordRefusal(e)
		if (c.Version != frame.V5 || a.Kind == 0) && c.wants(topic.MeError) == nil {
			c.LogUnseen(e)
		}
		w.sendError(c, e)
	case a.Refusal == nil && a.Room != "":
		if c.wants(topic.MeAck) == nil {
			return
		}
		b := []byte{'{'}
		if a.CID != "" {
			b = append(problem.AppendString(append(b, `"cid":`...), a.CID), ',')
		}
		if a.PacketID != 0 {
			b = append(strconv.AppendUint(append(b, `"mid":`...), uint64(a.PacketID), 10), ',')
		}
		b = problem.AppendString(append(b, `"room":`...), a.Room)
		b = strconv.AppendUint(append(b, `,"seq":`...), a.result.Seq, 10)
		b = strconv.AppendInt(append(b, `,"ts":`...), a.result.TS, 10)
		if a.result.Duplicate {
			b = append(b, `,"duplicate":true`...)
		}
		w.sendMe(c, topic.MeAck, append(b, '}'))
	}
}

// sendError sends an event on me/error if the client subscribed to it. If the event is too large for the client, the
// title of its code replaces the sentence about this case.
func (w *worker) sendError(c *Subscriber, e problem.Event) {
	if c.wants(topic.MeError) == nil || w.sendMe(c, topic.MeError, e.Append(nil)) != tooLarge {
		return
	}
	short := *e.Problem
	short.Detail = ""
	e.Problem = &short
	w.sendMe(c, topic.MeError, e.Append(nil))
}

// sending is what became of a message on a topic under me.
type sending byte

const (
	sent       sending = iota // or the client has no subscription to the topic
	windowFull                // at QoS 1: try again after a PUBACK
	tooLarge                  // above the client's Maximum Packet Size
)

// sendMe sends a message on a topic under me, if the client subscribed to it.
func (w *worker) sendMe(c *Subscriber, name string, payload []byte) sending {
	return w.publishMe(c, name, frame.Publish{Payload: payload, MayCompress: name == topic.MeChanges})
}

// publishMe is sendMe for a packet with a QoS or properties. It sets the topic of p.
func (w *worker) publishMe(c *Subscriber, name string, p frame.Publish) sending {
	s := c.wants(name)
	if s == nil {
		return sent
	}
	p.Topic, p.QoS, p.Text, p.IDs = topic.MeTopic(c.Session.NS, name), min(p.QoS, s.qos), true, s.ids
	f := w.encodeOnce(&p, c)
	switch {
	case !c.fits(&f):
		if name != topic.MeError {
			w.explainSize(c, &f)
		}
		return tooLarge
	case p.QoS > 0 && c.isWindowFull():
		return windowFull
	}
	w.send(c, &f, nil, 0)
	return sent
}

// sendSync sends the client's position in a room on me/sync: when a cursor reaches the head, and before a gap.
func (w *worker) sendSync(cur *cursor, from, to uint64, gap, live bool) {
	if cur.client.wants(topic.MeSync) == nil {
		return
	}
	first := uint64(1)
	if st := cur.room.state(); st != nil {
		first = max(st.Head.First, cur.visibleFrom)
	}
	b := problem.AppendString([]byte(`{"room":`), cur.room.key.Room)
	b = strconv.AppendUint(append(b, `,"from":`...), from, 10)
	b = strconv.AppendUint(append(b, `,"to":`...), to, 10)
	b = strconv.AppendUint(append(b, `,"skipped":{"expired":`...), cur.detail().expired, 10)
	b = strconv.AppendUint(append(b, `,"collapsed":`...), cur.detail().collapsed, 10)
	b = append(b, `},"gap":`...)
	b = strconv.AppendBool(b, gap)
	b = strconv.AppendUint(append(b, `,"first":`...), first, 10)
	b = strconv.AppendBool(append(b, `,"live":`...), live)
	w.sendMe(cur.client, topic.MeSync, append(b, '}'))
	cur.change().expired, cur.change().collapsed = 0, 0
	if gap {
		w.noteGap(cur, from)
	}
}
