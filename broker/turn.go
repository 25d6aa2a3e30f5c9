package broker

import (
	"cmp"
	"context"
	"time"

	"github.com/madang-chat/madang/hooks/limit"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/storage"
)

// While the log is full, a publish that would enter it joins the client's delayed publishes and waits for a turn. The
// reader continues, so pings are answered. Calls and live values pass unless an earlier publish of the same connection
// is waiting.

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

// awaitTurn waits until a delayed publish may enter the log. It returns false if ctx ends first.
//
// limits.ack_wait starts again as long as other publishes get turns, because closing the connection would lose messages
// at QoS 0 and add a reconnect to the load. If the log is stuck, it closes the connection as usual.
func (c *client) awaitTurn(ctx context.Context, p *publication) bool {
	gate := c.b.cfg.Writers
	interval := cmp.Or(c.b.limits().AckWait, time.Minute) / 4
	c.b.cfg.Refusals.Add(limit.PendingBytes)
	c.Answers.StartTimeout(p.answer, c.b.now())
	return gate.Await(ctx, turns.Wait[storage.UserKey]{
		Owner: c.writer(), LastTurn: c.lastWrite.Load(), Interval: interval,
		Continue: func() bool {
			c.LastRead.Store(c.b.now())
			if gate.Stalled() < interval {
				c.Answers.StartTimeout(p.answer, c.b.now())
			}
			return true
		},
	})
}

// writer returns who takes turns: the user with all their connections, or all guests of an address.
func (c *client) writer() storage.UserKey {
	if c.Identity().Guest {
		return storage.UserKey{User: c.Conn.RemoteAddr().Addr().String()}
	}
	return storage.UserKey{NS: c.Session.NS, User: c.Session.User}
}
