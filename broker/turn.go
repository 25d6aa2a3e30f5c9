package broker

import (
	"cmp"
	"time"

	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// While the log is full, a publish that would enter it joins the client's delayed publishes and waits for a turn. The
// reader continues, so pings are answered. Calls and live values pass unless an earlier publish of the same connection
// is waiting.

// turnSize is how many waiting publishes of a client pass in one turn. Their acknowledgements then share a write to the
// socket, which a saturated node needs to keep its throughput.
//
// The reader does not pause at a full turn. Clients whose pings wait open second connections, and those handshakes cost
// a third of the throughput.
const turnSize = 16

// needsTurn reports whether a publish must wait for space in the log.
func (c *client) needsTurn(p *publication) bool {
	if c.b.cfg.Writers.IsOpen() || p.refusal != nil {
		return false
	}
	if p.plain != nil {
		return true
	}
	switch t, _ := topic.ParsePublish(p.Topic); t.Kind {
	case topic.Send, topic.UserSend, topic.Broadcast, topic.State:
		return true
	default:
		return false
	}
}

// awaitTurn waits until a delayed publish may enter the log. It returns false if the handling of d ends first.
//
// limits.ack_wait starts again as long as other publishes get turns, because closing the connection would lose messages
// at QoS 0 and add a reconnect to the load. If the log is stuck, it closes the connection as usual.
func (c *client) awaitTurn(d *delayed, p *publication) bool {
	if d.turnLeft > 0 {
		d.turnLeft--
		return true
	}
	c.endTurn(d)
	if !c.needsTurn(p) {
		return true
	}
	d.mu.Lock()
	items := min(1+len(d.queue), turnSize)
	d.mu.Unlock()
	gate := c.b.cfg.Writers
	interval := cmp.Or(c.b.limits().AckWait, time.Minute) / 4
	c.b.cfg.Refusals.Add(limit.PendingBytes)
	c.Answers.StartTimeout(p.answer, c.b.now())
	hasTurn := gate.Await(d.ctx, turns.Wait[storage.UserKey]{
		Owner: c.writer(), Items: items, LastUse: c.lastWrite.Load(), Interval: interval,
		Continue: func() bool {
			c.LastRead.Store(c.b.now())
			if gate.Stalled() < interval {
				c.Answers.StartTimeout(p.answer, c.b.now())
			}
			return true
		},
	})
	if hasTurn {
		d.turnItems, d.turnLeft = items, items-1
	}
	return hasTurn
}

// endTurn returns what is left of the current turn, if there is one. Call it before any wait.
func (c *client) endTurn(d *delayed) {
	if d.turnItems > 0 {
		c.b.cfg.Writers.Added(d.turnItems)
		d.turnItems, d.turnLeft = 0, 0
	}
}

// writer returns who takes turns: the user with all their connections, or all guests of an address.
func (c *client) writer() storage.UserKey {
	if c.Identity().Guest {
		return storage.UserKey{User: c.Conn.RemoteAddr().Addr().String()}
	}
	return storage.UserKey{NS: c.Session.NS, User: c.Session.User}
}
