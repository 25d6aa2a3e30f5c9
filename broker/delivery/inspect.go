package delivery

import (
	"fmt"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/limit"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/clock"
)

// expiringNotice is how long before its token expires a client gets a notice on me/error.
const expiringNotice = 60 * time.Second

// sliceInspected is how many clients are inspected in one round of the worker. They take well below a millisecond.
const sliceInspected = 256

// inspect starts the periodic checks of all clients: keep-alive, publishes without an outcome, stalled sockets and
// expiring tokens. It runs once a second.
func (w *worker) inspect() {
	w.inspected = 0
	w.recheckBans()
}

// inspectSome checks the next clients. A client whose index in the list changes meanwhile may be left out until the
// next second.
func (w *worker) inspectSome() {
	end := min(w.inspected+sliceInspected, len(w.clients))
	for ; w.inspected < end; w.inspected++ {
		if c := w.clients[w.inspected]; !c.detached && c.reason.Load() == 0 {
			w.inspectOne(c)
		}
	}
}

func (w *worker) inspectOne(c *Subscriber) {
	now, l := w.p.cfg.Clock.Now(), w.p.limits.Load()
	// MQTT 5, 3.1.2.10: one and a half times the keep-alive.
	if c.KeepAlive > 0 && !c.ReadPaused.Load() && now-c.LastRead.Load() > (c.KeepAlive*3/2).Milliseconds() {
		c.Disconnect(frame.ReasonKeepAlive)
		return
	}
	if since := c.Answers.oldest(); since != 0 && l.AckWait > 0 && now-since > l.AckWait.Milliseconds() {
		w.p.Stats.Unknown.Add(1)
		w.p.cfg.Refusals.Add(limit.AckWait)
		why := fmt.Sprintf("a publish had no outcome for %v; send it again (%s)", l.AckWait, limit.AckWait)
		c.DisconnectWith(frame.ReasonServerBusy, "", why)
		return
	}
	if l.Stalled > 0 && c.Conn.StalledFor() > l.Stalled {
		w.p.Stats.Stalled.Add(1)
		w.p.cfg.Refusals.Add(limit.Stalled)
		c.reason.CompareAndSwap(0, frame.ReasonQuota+1)
		_ = c.Conn.Close()
		return
	}
	if c.plain != nil {
		c.plain.Tick()
	}
	w.inspectToken(c)
}

func (w *worker) inspectToken(c *Subscriber) {
	id := c.Identity()
	if id.Expires.IsZero() {
		return
	}
	switch left := clock.Until(id.Expires); {
	case left <= 0:
		c.Disconnect(frame.ReasonTokenExpired)
	case left > expiringNotice:
		c.expiring = false
	case !c.expiring && c.wants(topic.MeError) != nil: // without a subscription to me/error, check again later
		c.expiring = true
		w.sendError(c, problem.Event{Op: problem.OpSession, Problem: problem.New(problem.TokenExpiring, "").After(left)})
		w.touch(c)
	}
}
