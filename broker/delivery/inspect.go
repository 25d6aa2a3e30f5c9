package delivery

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// expiringNotice is how long before its token expires a client gets a notice on me/error.
const expiringNotice = 60 * time.Second

// Inspect does the periodic checks of all subscribers: keep-alive, publishes without an outcome, stalled sockets and
// expiring tokens. Call it once a second. It runs in the caller's goroutine, so that no delivery waits for it.
func (p *Pool) Inspect() {
	for _, w := range p.workers {
		w.post(w.everySecond)
		w.clientsMu.Lock()
		clients := slices.Clone(w.clients)
		w.clientsMu.Unlock()
		for _, c := range clients {
			if c.reason.Load() == 0 {
				p.inspect(c)
			}
		}
	}
}

// everySecond does the periodic work that needs the worker.
func (w *worker) everySecond() {
	w.recheckBans()
	w.relistUnbanned()
	w.sleepQuietRooms()
	w.tickPlain()
	w.measureLags()
}

func (p *Pool) inspect(c *Subscriber) {
	now, l := p.cfg.Clock.Now(), p.limits.Load()
	// MQTT 5, 3.1.2.10: one and a half times the keep-alive.
	if c.KeepAlive > 0 && !c.ReadPaused.Load() && now-c.LastRead.Load() > (c.KeepAlive*3/2).Milliseconds() {
		c.Disconnect(frame.ReasonKeepAlive)
		return
	}
	if since := c.Answers.oldest(); since != 0 && l.AckWait > 0 && now-since > l.AckWait.Milliseconds() {
		p.Stats.Unknown.Add(1)
		p.cfg.Refusals.Add(limit.AckWait)
		why := fmt.Sprintf("a publish had no outcome for %v; send it again (%s)", l.AckWait, limit.AckWait)
		c.DisconnectWith(frame.ReasonServerBusy, "", why)
		return
	}
	if l.Stalled > 0 && c.Conn.StalledFor() > l.Stalled {
		p.Stats.Stalled.Add(1)
		p.cfg.Refusals.Add(limit.Stalled)
		c.reason.CompareAndSwap(0, frame.ReasonQuota+1)
		_ = c.Conn.Close()
		return
	}
	c.inspectToken()
}

// tokenNotice says when a client gets token_expiring. Each token gets one notice, also a renewal that does not move the end.
type tokenNotice struct {
	id      *auth.Identity                // at the last check; only Inspect uses it
	lead    time.Duration                 // before the expiry; only Inspect uses it
	pending atomic.Pointer[auth.Identity] // id, until its notice is sent
}

func (c *Subscriber) inspectToken() {
	id, n := c.ID.Load(), &c.expiry
	if id.Expires.IsZero() {
		return
	}
	left := clock.Until(id.Expires)
	if id != n.id {
		if n.lead = expiringNotice; n.id != nil {
			n.lead = min(n.lead, left/2) // otherwise a client with short tokens would renew without a pause
		}
		n.id = id
		n.pending.Store(id)
	}
	switch {
	case left <= 0:
		c.Disconnect(frame.ReasonTokenExpired)
	case left <= n.lead && n.pending.Load() != nil:
		c.w.post(func() { // without a subscription to me/error, the next check tries again
			if !c.detached && c.wants(topic.MeError) != nil && n.pending.CompareAndSwap(id, nil) {
				c.w.sendError(c, problem.Event{Op: problem.OpSession, Problem: problem.New(problem.TokenExpiring, "").After(left)})
			}
		})
	}
}
