package delivery

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Subscriber is the delivery side of a connection. The connection's reader uses its exported fields and methods. The
// rest belongs to the worker.
//
// Set the first fields, then call Pool.Init, Attach once the CONNACK is queued, and Detach when the connection ends.
type Subscriber struct {
	// Fixed before Attach.
	Conn           *transport.Conn
	Session        storage.SessionID // its Client is the client id, from the client or assigned
	Version        byte              // 3 (MQIsdp), 4 or 5
	ProblemInfo    bool              // the client accepts reason strings and user properties in answers
	ReceiveMaximum uint16            // of the client; limits.window may be lower
	MaxPacket      uint32            // the client's Maximum Packet Size, 0 = none
	LastSeen       int64             // log time until which an earlier connection without a stored session lasted, 0 = none is known
	Epoch          uint64            // of the stored session
	KeepAlive      time.Duration
	Online         *presence.Device
	Context        context.Context // ends with the connection
	Cancel         context.CancelFunc
	GuestSession   *command.Owner // the plain session of a guest, which also stores its filters and positions in chat; nil = none
	Stored         bool           // the session outlives the connection

	// Safe for concurrent use.
	ReadPaused  atomic.Bool                   // the broker paused reading; the client is not idle
	TakenOver   atomic.Bool                   // a newer connection owns the session, or the outcome of a command is unknown
	reason      atomic.Uint32                 // first reason code for closing, plus 1; 0 = none
	pauses      atomic.Int32                  // calls of Pause without their Resume
	queued      atomic.Bool                   // in the inbox of the worker
	greeted     atomic.Bool                   // has its CONNACK
	readsJoined atomic.Bool                   // it has had a filter on its joined rooms
	ID          atomic.Pointer[auth.Identity] // a new token or new rights replace it
	LastRead    atomic.Int64                  // when the last packet came, in coarse ms
	Tap         atomic.Pointer[Tap]           // nil = no trace
	expiry      tokenNotice
	Counts      Counts
	Answers     Answers
	pubacks     pubacks
	hiding      hiding
	w           *worker

	// Owned by the worker.
	index        int // in worker.clients
	detached     bool
	touched      bool  // has bytes queued in this round
	gathering    bool  // is in worker.gathered
	ticking      bool  // see needsTick
	sizeNoted    bool  // me/error has named the client's Maximum Packet Size
	hasDropped   bool  // behind has cursors that were dropped; serve removes them
	isLagWatched bool  // in worker.lagWatched
	joining      int32 // filters whose rooms are being looked up
	counted      int64 // bytes of its queue in Pool.queuedBytes
	subs         []*Subscription
	wildcards    *wildcardCoverage // nil until a room needs it
	me           map[string]*meFilters
	cursors      small.Map[*room, *cursor]
	behind       []*cursor
	withPending  []*cursor // cursors with values to send
	window       window
	resuming     *storage.Session // set until every room of a stored session has its cursor
	joinPos      uint64           // position at which the oldest of the joining filters began
	joinRead     *joinRead        // the newest read of its joined rooms, while other SUBSCRIBEs may share it
	subscribing  *Request         // the newest SUBSCRIBE whose SUBACK is not queued yet
	allRoomsFrom uint64           // position since which a $all/ filter covers every room on this connection
	resumedPos   uint64           // highest stored position of the session and its filters; older entries need a lag
	sentPos      uint64           // an earlier connection was sent entries up to this position at most,
	sentUntil    int64            // or up to this log time, if its node was lost
	backlog      uint64
	focus        map[string]bool
	notice       *problem.Event // a refusal before the client could subscribe to me/error
	followed     followed
	rowSync      *listSync // nil = me/rooms does not deliver
	listSync     *listSync // nil = me/changes does not deliver
	settings     sentSettings
	knowsBehind  bool           // It is the last state that was sent on me/node.
	plain        *plain.Session // nil = it has not used plain topics
}

// KeepsPosition reports whether the log stores the client's filters and positions in chat.
func (c *Subscriber) KeepsPosition() bool { return c.Stored || c.GuestSession != nil }

// Owner returns the session that stores them, and its epoch.
func (c *Subscriber) Owner() command.Owner {
	if c.GuestSession != nil {
		return *c.GuestSession
	}
	return command.Owner{Session: c.Session, Epoch: c.Epoch}
}

// Init gives a subscriber its worker. Its methods may be used from then on.
func (p *Pool) Init(c *Subscriber) {
	c.w = p.workerOf(c.Session)
	c.window = newWindow(min(int(c.ReceiveMaximum), p.limits.Load().Window))
}

// Attach begins delivery, with the filters and positions of the stored session sess (nil = none). backlog is how many
// entries of a room the client gets at most when it is behind, 0 for all. notice (nil = none) is sent when the client subscribes
// to me/error.
func (c *Subscriber) Attach(sess *storage.Session, backlog uint64, notice *problem.Event) {
	c.greeted.Store(true)
	c.RecheckHiding()
	c.w.post(func() {
		c.backlog, c.notice = backlog, notice
		c.w.adopt(c, sess)
	})
}

// Detach ends delivery and returns the position of the session. It waits for the worker.
func (c *Subscriber) Detach(how presence.Ending) (left Position) {
	w := c.w
	dispatched := w.p.dispatchedPos.Load() // the worker has processed everything up to this position before the call runs
	w.call(func() {
		if c.KeepsPosition() {
			c.takeAcks() // the last PUBACKs may have come right before the end
			left = w.position(c, dispatched)
		}
		if c.plain != nil {
			c.plain.Close()
		}
		if how != presence.Closed {
			w.p.cfg.Presence.Interrupt(c.Online)
		}
		for _, cur := range c.cursors.All() {
			w.drop(cur)
		}
		c.detached = true
		w.p.queuedBytes.Add(-c.counted)
		c.behind, c.withPending = nil, nil
		c.setSubs(nil)
		w.forget(c)
		w.leaveUnusedIndexes(c)
	})
	return left
}

// Identity returns the current identity of the client.
func (c *Subscriber) Identity() auth.Identity { return *c.ID.Load() }

// Reason returns the first reason for which the broker has disconnected the client. disconnected is false if it has
// not.
func (c *Subscriber) Reason() (reason byte, disconnected bool) {
	if r := c.reason.Load(); r != 0 {
		return byte(r - 1), true
	}
	return 0, false
}

// Pause makes the client's socket count as full, so that it gets nothing but answers. It is safe for concurrent use.
func (c *Subscriber) Pause() { c.pauses.Add(1) }

func (c *Subscriber) isPaused() bool { return c.pauses.Load() > 0 }

// Resume undoes one Pause, after all that the worker has been given so far.
func (c *Subscriber) Resume() {
	c.w.post(func() {
		c.pauses.Add(-1)
		c.Wake()
	})
}

// Wake asks the worker to serve the client. It is safe for concurrent use.
func (c *Subscriber) Wake() {
	if !c.queued.Swap(true) {
		c.w.enqueue(c)
	}
}

// Acked records a PUBACK.
func (c *Subscriber) Acked(id uint16) {
	c.Acknowledged(plain.Ack{Type: frame.TypePuback, PacketID: id})
}

// Acknowledged records a PUBACK, PUBREC or PUBCOMP.
func (c *Subscriber) Acknowledged(a plain.Ack) {
	if c.pubacks.add(a) || a.Urgent() {
		c.Wake()
	}
}

// SetAnswer makes an answer ready, with the log's result or a refusal. It does not block.
func (c *Subscriber) SetAnswer(a *Answer, r command.Result, bad *problem.Problem) {
	if bad == nil && a.Kind == 0 && a.Room == "" && c.Answers.removeOnly(a) {
		return // nothing is sent for it, as for most typing and marks
	}
	c.Answers.makeReady(a, func(a *Answer) { a.result, a.Refusal = r, bad })
	c.Wake()
}

// Fail ends the connection instead of an answer: a newer connection owns the session, or the outcome is unknown. The
// answers before this one are still sent. It does not block.
func (c *Subscriber) Fail(a *Answer) {
	c.Answers.makeReady(a, func(a *Answer) { a.failed = true })
	c.Wake()
}

// takeAcks removes acknowledged deliveries from the window. The worker calls it.
func (c *Subscriber) takeAcks() {
	for _, a := range c.pubacks.take() {
		switch {
		case a.PacketID >= plain.FirstID && c.plain != nil:
			c.plain.Acked(a)
		case a.Type == frame.TypePuback:
			c.window.ack(a.PacketID)
		}
	}
}

// fitWindow applies the current limits.window. The worker calls it.
func (c *Subscriber) fitWindow() {
	c.window.setLimit(min(int(c.ReceiveMaximum), c.w.p.limits.Load().Window))
}

// isWindowFull reports whether the window of unacknowledged deliveries is full. If so, the next PUBACK makes the worker
// serve the client again. The worker calls it.
func (c *Subscriber) isWindowFull() bool {
	c.fitWindow()
	for c.window.full() {
		c.takeAcks()
		if c.window.full() && c.pubacks.want() {
			c.w.p.cfg.Refusals.Add(limit.Window)
			c.w.watchLag(c)
			return true
		}
	}
	return false
}

// Disconnect ends the connection. A v5 client gets a DISCONNECT with the reason, unless it has no CONNACK yet (MQTT 5,
// 3.14). It does not block and is safe for concurrent use.
func (c *Subscriber) Disconnect(reason byte) { c.DisconnectWith(reason, "", frame.ReasonText(reason)) }

// DisconnectWith is Disconnect with a server reference, where the client may connect instead, and a reason string. If
// the packet is too large for the client, the reason string is left out, then the reference.
func (c *Subscriber) DisconnectWith(reason byte, reference, why string) {
	if !c.reason.CompareAndSwap(0, uint32(reason)+1) {
		return
	}
	if c.Version == frame.V5 && c.greeted.Load() {
		pk := frame.Disconnect(reason, reference, why)
		for _, shorter := range [...]string{reference, ""} {
			if c.MaxPacket > 0 && len(pk) > int(c.MaxPacket) {
				pk = frame.Disconnect(reason, shorter, "")
			}
		}
		c.traceSent(pk)
		c.Conn.QueueLast(pk)
	}
	c.Conn.CloseAfterFlush(DisconnectGrace)
	c.Cancel()
	c.Answers.Close()
}

// DisconnectGrace is the time in which a DISCONNECT must be sent.
const DisconnectGrace = 500 * time.Millisecond

// RecheckRooms checks again which rooms the client may read, if its identity has other roles or scopes than old.
func (c *Subscriber) RecheckRooms(old *auth.Identity) {
	if id := c.ID.Load(); id.Admin == old.Admin && id.Auditor == old.Auditor && id.Scopes == old.Scopes {
		return
	}
	c.w.post(func() {
		c.w.restartListSync(c)
		for r := range c.cursors.All() {
			if cur := c.w.reattach(c, r.key); cur != nil { // the user may have lost a role that gave access
				c.w.setAccess(cur, cur.room.swept+1)
			}
		}
	})
}

// Pong sends a PINGRESP.
func (c *Subscriber) Pong() {
	c.w.post(func() {
		if !c.detached {
			c.w.queueControl(c, []byte{frame.TypePingresp, 0})
			c.w.touch(c)
		}
	})
}

// AwaitWorker waits until the worker has done all that it was asked so far, or the connection ends.
func (c *Subscriber) AwaitWorker() {
	done := make(chan struct{})
	c.w.post(func() { close(done) })
	select {
	case <-done:
	case <-c.Context.Done():
	}
}

// Notify sends an event on me/error if the client subscribed to it. It does not block.
func (c *Subscriber) Notify(e problem.Event) {
	c.w.post(func() {
		if !c.detached {
			c.w.sendError(c, e)
		}
	})
}

// Reply sends an answer at the QoS of its call. At QoS 1 it waits for a free slot in the window as long as the
// connection lasts. It returns false, and sends nothing, when the answer is above the client's Maximum Packet Size.
func (c *Subscriber) Reply(answer frame.Publish) (fits bool) {
	for {
		outcome := make(chan sending, 1)
		c.w.post(func() {
			if c.detached {
				outcome <- sent
				return
			}
			c.w.answer(c) // the PUBACK of the call goes first, since the connection may end after the reply
			outcome <- c.w.publishMe(c, topic.MeReply, answer)
		})
		if o := <-outcome; o != windowFull {
			return o == sent
		}
		select {
		case <-c.Context.Done():
			return true
		case <-time.After(clock.CoarseTick): // the window is full: wait for PUBACKs, or for the end of the connection
		}
	}
}

// SendSignal sends a payload on me/signal. It returns false, and sends nothing, if the client has no subscription to it
// or its socket is full. It waits for the worker.
func (c *Subscriber) SendSignal(payload []byte) (done bool) {
	c.w.call(func() {
		done = !c.detached && c.wants(topic.MeSignal) != nil && c.w.hasRoom(c) &&
			c.w.sendMe(c, topic.MeSignal, payload) == sent
	})
	return done
}

// Prefer changes how much backlog the client gets and which rooms come first, and returns the values in force. A nil
// argument changes nothing.
func (c *Subscriber) Prefer(backlog *uint64, focus []string) (uint64, []string) {
	inForce, first := uint64(0), []string{}
	done := make(chan struct{})
	c.w.post(func() {
		if backlog != nil {
			c.backlog = *backlog
		}
		if focus != nil {
			c.focus = map[string]bool{}
			for _, r := range focus {
				c.focus[r] = true
			}
			slices.SortStableFunc(c.behind, func(a, b *cursor) int { return c.rank(a) - c.rank(b) })
		}
		for r := range c.focus {
			first = append(first, r)
		}
		slices.Sort(first)
		inForce = c.backlog
		close(done)
		if !c.detached {
			c.w.serve(c)
		}
	})
	<-done
	return inForce, first
}

// rank orders cursors that are behind: rooms in focus first, then direct rooms and the user's own logs, then all other
// rooms.
func (c *Subscriber) rank(cur *cursor) int {
	switch name := cur.room.key.Room; {
	case c.focus[name]:
		return 0
	case topic.IsDirect(name), !cur.room.key.IsRoom():
		return 1
	}
	return 2
}
