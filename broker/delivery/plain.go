package delivery

import (
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Package plain decides which messages of plain topics a client gets. This file gives it the client's worker, socket
// and window.

// UsePlain runs f on the worker with the client's session in plain topics, and waits for it. The first call opens the
// session. rights returns the current rights of the client.
func (c *Subscriber) UsePlain(client plain.Client, rights func() *acl.Rights, f func(*plain.Session)) {
	c.w.call(func() {
		if c.detached {
			return
		}
		if c.plain == nil {
			c.plain = c.w.plain.Open(&plainConn{c, rights}, client)
		}
		c.needsTick()
		f(c.plain)
	})
}

// SendPlain sends a message that is not in the log to this client alone, if one of its plain filters matches.
func (c *Subscriber) SendPlain(m *storage.PlainMessage) {
	c.w.post(func() {
		if c.plain != nil {
			c.plain.Send(m)
		}
	})
}

// ReadsSys reports whether a client has a filter on $SYS.
func (p *Pool) ReadsSys() bool { return p.sysFilters.Load() > 0 }

// SendSys sends the values of $SYS to their subscribers.
func (p *Pool) SendSys(values []*storage.PlainMessage) {
	for _, w := range p.workers {
		w.post(func() { w.plain.SendAll(values) })
	}
}

// sliceTicked is how many plain sessions get their tick in one chore. They take about a tenth of a millisecond.
const sliceTicked = 64

// needsTick gives the client's plain session a tick each second, until it has nothing left to save.
func (c *Subscriber) needsTick() {
	if !c.ticking {
		c.ticking, c.w.ticking = true, append(c.w.ticking, c)
	}
}

// tickPlain lets plain sessions save their progress. Of those in which nothing happens, a few have their turn each second.
func (w *worker) tickPlain() {
	w.seconds++
	for i := w.seconds % plain.IdleSaveEvery; i < len(w.clients); i += plain.IdleSaveEvery {
		if c := w.clients[i]; c.plain != nil {
			c.plain.SaveIfMoved()
			c.needsTick()
		}
	}
	for some := range slices.Chunk(w.ticking, sliceTicked) {
		w.postChore(func() {
			for _, c := range some {
				if c.ticking = false; !c.detached && c.reason.Load() == 0 && c.plain.Tick() {
					c.needsTick()
				}
			}
		})
	}
	w.ticking = nil
}

// plainConn implements plain.Conn.
type plainConn struct {
	*Subscriber

	rights func() *acl.Rights
}

func (c *plainConn) Rights() *acl.Rights { return c.rights() }
func (c *plainConn) HasRoom() bool       { return c.reason.Load() == 0 && c.w.hasRoom(c.Subscriber) }
func (c *plainConn) TakeAcks()           { c.takeAcks() }
func (c *plainConn) FreeSlot()           { c.window.plain-- }

func (c *plainConn) TakeSlot() bool {
	if c.isWindowFull() {
		return false
	}
	c.window.plain++
	return true
}

func (c *plainConn) AwaitAck() {
	if !c.pubacks.want() {
		c.Wake()
	}
}

func (c *plainConn) CountPublish(payloadBytes int) { c.w.countSent(c.Subscriber, 1, 0, payloadBytes) }
func (c *plainConn) CountControl()                 { c.w.sent.add(1, 0, 0, 0) }

func (c *plainConn) Queue(frames []byte) {
	c.Subscriber.Queue(frames, false)
	c.w.sent.add(0, 0, len(frames), 0)
	c.w.touch(c.Subscriber)
	c.needsTick()
}

func (c *plainConn) TooLarge(topic string, bytes int) {
	c.LogUnseen(problem.Event{Op: problem.OpSubscribe, Topic: topic, Problem: problem.New(problem.TooLarge,
		"The subscriber's Maximum Packet Size is %d bytes; this packet has %d.", c.MaxPacket, bytes)})
}

func (c *plainConn) Fail(err error) {
	c.w.p.log.Error("read messages of plain topics", "user", c.Session.NS+"/"+c.Session.User, "device", c.Session.Client, "err", err)
	c.Disconnect(frame.ReasonImplementation)
}

func (c *plainConn) NotifyLoss() {
	c.Notify(problem.Event{Op: problem.OpSession, Problem: problem.New(problem.Limit, plain.LossText)})
}

func (c *plainConn) Lost() {
	c.w.p.log.Warn("a client is disconnected because it reads plain topics too slowly, and has lost messages",
		"user", c.Session.NS+"/"+c.Session.User, "device", c.Session.Client)
	c.DisconnectWith(frame.ReasonQuota, "", plain.LossText)
}

func (c *plainConn) Fenced() {
	if !c.Stored { // otherwise the session is that of chat too, and the broker ends the connection
		c.Disconnect(frame.ReasonTakenOver)
	}
}
