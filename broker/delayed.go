package broker

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// A publish above a rate limit is delayed, not refused: an MQTT 3.1.1 client takes every PUBACK for success and deletes
// the message. A goroutine handles the delayed publishes of a client in order, at the permitted rate. Meanwhile the
// reader continues, so that pings are answered. Delayed publishes are unanswered, so limits.in_flight and
// limits.in_flight_bytes bound them. Above these limits the client is not read, and TCP slows it down.
// Publishes that wait for space in the log (turn.go) use the same queue.

const (
	minDelay        = 10 * time.Millisecond // a limit of many clients can give all of them a much shorter time
	maxDelay        = time.Second           // a reload may raise the limit
	publicationSize = 512                   // memory of a publication without its topic and payload
	delayedShare    = 4                     // delayed publishes may use a quarter of limits.pending_bytes
)

// publication is a PUBLISH between the reader and its effect.
type publication struct {
	publish.Packet
	answer        *delivery.Answer
	qos           byte
	correlation   []byte                // for the answer to a call
	responseTopic string                // the same
	plain         *command.PlainPublish // nil = the rules of chat decide
	plainQuota    *quota.Quota
	size          int              // bytes counted against the quotas
	refusal       *problem.Problem // why it is refused, nil = not refused so far

	ofUser, ofAddress bool // counted against the quota of the user, and of the address
	delayed           bool
	attempts          int       // attempts that a limit prevented
	limit             limit.Key // limit that prevented the last one
}

// memory returns how much memory a delayed publish takes.
func (p *publication) memory() int64 {
	n := len(p.Payload) + len(p.Topic) + publicationSize
	if p.plain != nil {
		n += len(p.plain.Properties)
	}
	return int64(n)
}

// delayed has the delayed publishes of a client. While its goroutine runs, the goroutine handles all publishes of the
// client. It then owns the fields of the client that decide uses.
type delayed struct {
	ctx      context.Context
	stop     context.CancelFunc // ends the goroutine; the rest stays in the queue
	done     chan struct{}      // closed when the goroutine has ended
	progress chan struct{}      // gets a value after each publish
	memory   atomic.Int64       // of the publishes

	isThrottled atomic.Bool // a rate limit has delayed one of the publishes, not only a full log
	hasQoS0     atomic.Bool // the client will not repeat one of them
	turnLeft    int         // publishes that may still pass in the current turn; owned by the goroutine
	turnItems   int         // publishes of the whole turn, 0 = no turn; owned by the goroutine

	mu    sync.Mutex
	queue []publication
	ended bool // the goroutine takes nothing more
}

func (c *client) newDelayed() *delayed {
	ctx, stop := context.WithCancel(c.Context)
	d := &delayed{ctx: ctx, stop: stop, done: make(chan struct{}), progress: make(chan struct{}, 1)}
	c.delayed.Store(d)
	if c.shutdown.Load() != nil { // shutDown may not have seen d
		stop()
	}
	return d
}

// isThrottled reports whether a rate limit delays publishes of the client.
func (c *client) isThrottled() bool {
	d := c.delayed.Load()
	return d != nil && d.isThrottled.Load()
}

// countDelayed adds n bytes to the memory of the client's and the node's delayed publishes.
func (c *client) countDelayed(d *delayed, n int64) {
	d.memory.Add(n)
	c.b.delayedBytes.Add(n)
}

// handle carries out a publish, or delays it while a rate limit or a full log does not permit it.
func (c *client) handle(p *publication) {
	if d := c.delayed.Load(); d != nil && c.enqueue(d, p) {
		return
	}
	if c.needsTurn(p) {
		c.delay(*p, 0)
	} else if wait := c.attempt(p); wait > 0 {
		c.delay(*p, wait)
	}
}

// enqueue adds a publish behind the delayed ones. It returns false when none is left.
func (c *client) enqueue(d *delayed, p *publication) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case !d.ended:
		c.countDelayed(d, p.memory())
	case len(d.queue) == 0:
		return false
	default: // the connection is about to end
		c.Answers.Withhold(p.answer)
	}
	if d.isThrottled.Load() {
		c.markDelayed(p)
		c.Answers.PauseTimeout(p.answer)
	} else {
		c.Answers.StartTimeout(p.answer, 0) // Its wait for the log still counts in madang_publish_seconds.
	}
	if p.qos == 0 {
		d.hasQoS0.Store(true)
	}
	d.queue = append(d.queue, *p)
	return true
}

// delay starts the goroutine for delayed publishes. p is the first of them.
func (c *client) delay(p publication, wait time.Duration) {
	d := c.newDelayed()
	d.isThrottled.Store(wait > 0)
	d.hasQoS0.Store(p.qos == 0)
	c.countDelayed(d, p.memory())
	c.running.Go(func() { c.handleDelayed(d, p, wait) })
}

// handleDelayed carries out p and all publishes in the queue, each as soon as the limits permit it.
func (c *client) handleDelayed(d *delayed, p publication, wait time.Duration) {
	defer close(d.done)
	defer d.stop()
	defer c.endTurn(d)
	defer func() {
		if v := recover(); v != nil {
			c.b.panics.Record(c.b.log, "a delayed publish caused a panic; the connection is closed", v)
			c.abandon(d, p)
			c.Disconnect(frame.ReasonImplementation)
		}
	}()
	for {
		if !c.pause(d, wait) || !c.awaitTurn(d, &p) {
			c.abandon(d, p)
			return
		}
		c.LastRead.Store(c.b.now()) // the client is not idle while the broker has publishes of it
		c.Answers.StartTimeout(p.answer, c.b.now())
		if wait = c.attempt(&p); wait > 0 {
			d.isThrottled.Store(true)
			continue
		}
		c.countDelayed(d, -p.memory())
		wakeup.Send(d.progress)
		d.mu.Lock()
		if d.ended = len(d.queue) == 0; d.ended {
			d.mu.Unlock()
			c.delayed.CompareAndSwap(d, nil)
			return
		}
		p = d.queue[0]
		d.queue[0] = publication{}
		d.queue = d.queue[1:]
		d.mu.Unlock()
	}
}

// pause waits for a time, and then until the before-send hook has space. It returns false if d ends first.
func (c *client) pause(d *delayed, wait time.Duration) bool {
	ctx := d.ctx
	if wait > 0 {
		c.endTurn(d)
		t := time.NewTimer(wait)
		defer t.Stop()
		select {
		case <-t.C:
		case <-ctx.Done():
		}
	}
	if space := c.hookSpace(); space != nil {
		c.endTurn(d)
		select {
		case <-space:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// abandon leaves the delayed publishes, of which p is the first, without an answer, because the connection ends.
func (c *client) abandon(d *delayed, p publication) {
	c.endTurn(d)
	d.mu.Lock()
	d.queue = slices.Insert(d.queue, 0, p)
	d.ended = true
	for i := range d.queue {
		c.countDelayed(d, -d.queue[i].memory())
		c.Answers.Withhold(d.queue[i].answer)
	}
	d.mu.Unlock()
	if s := c.shutdown.Load(); s != nil { // the reader may be waiting for one of these answers
		c.leave(s)
	}
}

// stopDelayed ends the handling of delayed publishes. It waits for the one in progress.
func (c *client) stopDelayed() {
	if d := c.delayed.Load(); d != nil {
		d.stop()
		<-d.done
	}
}

// mustFinish reports whether the delayed publishes outlast the connection. They do after a DISCONNECT. Messages at
// QoS 0 that only wait for the log also do, because a sensor may close its socket immediately after sending.
func (c *client) mustFinish(d *delayed) bool {
	return d != nil && (c.sentDisconnect.Load() || (d.hasQoS0.Load() && !d.isThrottled.Load()))
}

// finishDelayed carries out what a client had sent before it left. It ends early when another connection of the device
// begins, or the node stops.
func (c *client) finishDelayed() {
	d := c.delayed.Load()
	if !c.mustFinish(d) {
		return
	}
	defer c.pauseReading()()
	c.Close()
	<-d.done
}

// inherit takes over publishes that the device had sent on an earlier connection before it left, and that are still
// delayed. It leaves out those above QoS 0: they were not acknowledged, so the client may repeat them. The
// earlier connection must have ended.
func (c *client) inherit(old *client) {
	rest := old.delayed.Load()
	if !old.mustFinish(rest) {
		return
	}
	d := c.delayed.Load()
	if d == nil {
		d = c.newDelayed()
	}
	d.hasQoS0.Store(true)
	d.isThrottled.Store(rest.isThrottled.Load())
	for _, p := range rest.queue {
		if p.qos == 0 {
			d.queue = append(d.queue, p)
		}
	}
}

// startInherited starts to handle what inherit took over.
func (c *client) startInherited() {
	d := c.delayed.Load()
	if d == nil {
		return
	}
	if len(d.queue) == 0 {
		c.delayed.Store(nil)
		return
	}
	for i := range d.queue {
		p := &d.queue[i]
		p.answer = &delivery.Answer{Size: p.answer.Size, Topic: p.Topic}
		c.Answers.Push(p.answer, 1<<16, 0)
		c.countDelayed(d, p.memory())
	}
	first := d.queue[0]
	d.queue = d.queue[1:]
	c.running.Go(func() { c.handleDelayed(d, first, 0) })
}

// mayDelayMore reports whether there is memory for more delayed publishes of the client. A client without any is always
// read, so that a flood of others does not affect it.
func (c *client) mayDelayMore() bool {
	d := c.delayed.Load()
	if d == nil {
		return true
	}
	l := c.b.limits()
	return (l.InFlightBytes <= 0 || d.memory.Load() < l.InFlightBytes) &&
		(l.PendingBytes <= 0 || c.b.delayedBytes.Load() < l.PendingBytes/delayedShare)
}

// awaitMemory waits until there is memory for more delayed publishes, or the client has none left.
func (c *client) awaitMemory() {
	if c.mayDelayMore() {
		return
	}
	d := c.delayed.Load()
	if d == nil {
		return
	}
	if most := c.b.limits().PendingBytes / delayedShare; most > 0 && c.b.delayedBytes.Load() >= most {
		c.b.cfg.Refusals.Add(limit.PendingBytes)
	} else {
		c.b.cfg.Refusals.Add(limit.InFlightBytes)
	}
	defer c.pauseReading()()
	for !c.mayDelayMore() && !c.flood.due.Load() {
		select {
		case <-d.progress:
		case <-d.done:
			return
		}
	}
}

// attempt carries out a publish. If a rate limit does not permit it yet, attempt returns how long to wait.
func (c *client) attempt(p *publication) (wait time.Duration) {
	exceeded := c.takeQuota(p)
	if exceeded == nil {
		if exceeded = c.decide(p); exceeded == nil {
			if isPiece(p.Topic) {
				c.wasPieceRefused = p.refusal != nil
			}
			c.countUseless(p)
			return 0
		}
	}
	c.noteThrottled(exceeded.Limit)
	if exceeded.Limit != p.limit {
		c.b.count(exceeded)
		p.limit = exceeded.Limit
	}
	c.markDelayed(p)
	p.attempts++ // wait longer each time: others may use the same limit
	c.Answers.PauseTimeout(p.answer)
	return min(max(exceeded.RetryAfter, minDelay)*time.Duration(p.attempts), maxDelay)
}

// takeQuota counts a publish against the quotas of its user and address, each once. It returns the limit that does not
// permit it yet, nil for none.
func (c *client) takeQuota(p *publication) (exceeded *problem.Problem) {
	spend := (*quota.Quota).Spend
	if isPiece(p.Topic) && !c.wasPieceRefused {
		spend = (*quota.Quota).SpendBytes
	}
	if !p.ofUser {
		q := c.quota
		if p.plain != nil {
			q = p.plainQuota
		} else if id := c.Identity(); id.Guest && c.b.cfg.Table.IsReadTopic(p.Topic) {
			q = c.b.cfg.Quotas.Acquire(quota.Reader(id))
			defer q.Done()
		}
		if exceeded = spend(q, p.size); exceeded != nil {
			return exceeded
		}
		p.ofUser = true
	}
	if !p.ofAddress { // second: a client above its own quota uses nothing of its address's quota
		if exceeded = spend(c.address, p.size); exceeded != nil {
			return exceeded
		}
		p.ofAddress = true
	}
	return nil
}

// leave answers what was read, and disconnects the client because the node stops or drains.
func (c *client) leave(s *shutdown) {
	c.Answers.Wait(s.ctx)
	c.DisconnectWith(s.reason, s.reference, "")
}

// newPublication returns a publish with its reserved answer. size is what counts against the quotas.
func newPublication(a *delivery.Answer, pk *packets.Packet, size int) publication {
	p := publication{
		Packet: publish.Packet{
			Topic: pk.TopicName, Payload: pk.Payload, Dup: pk.FixedHeader.Dup, PacketID: pk.PacketID, Expiry: pk.Properties.MessageExpiryInterval,
		},
		answer: a, qos: pk.FixedHeader.Qos, correlation: pk.Properties.CorrelationData, responseTopic: pk.Properties.ResponseTopic, size: size,
	}
	if len(pk.Properties.User) > 0 {
		p.CID = userProperty(pk.Properties.User, "cid")
	}
	return p
}
