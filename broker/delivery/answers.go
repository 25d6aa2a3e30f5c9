package delivery

import (
	"context"
	"sync"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// Answer is one answer that a client waits for. Answers are sent in the order of the packets they answer (MQTT 5, 4.6).
type Answer struct {
	Kind     byte // first byte of the packet to write; 0 = a QoS 0 publish, which has no answer
	PacketID uint16
	Ready    bool  // set it only before Push; see Subscriber.SetAnswer
	Since    int64 // coarse ms from which limits.ack_wait counts, 0 = not yet; after Push see StartTimeout

	// Fields of a publish.
	Size  int64 // bytes counted against the client's limit
	Topic string
	CID   string
	Room  string
	Hash  [16]byte

	ReadAt time.Duration // Pool.Elapsed when the publish was read; 0 = it is not timed

	OnRefusal *command.PlainComplete // to commit before a refusal is sent, nil = nothing

	Refusal  *problem.Problem
	result   command.Result
	failed   bool // see Fail
	withheld bool // see Withhold

	Raw     []byte   // a complete packet to write instead (SUBACK, UNSUBACK)
	Request *Request // a SUBSCRIBE whose delivery begins once the answer is queued to the socket
}

// Answers is the ordered queue of a client's answers, and the table of its QoS 2 publishes that wait for PUBREL. It is
// safe for concurrent use.
//
// The reader pushes answers, the log's callback makes them ready, and the worker takes ready ones from the front.
type Answers struct {
	mu     sync.Mutex
	room   *sync.Cond // signalled when the queue shrinks or the connection ends; nil until a goroutine waits
	queue  []*Answer
	bytes  int64
	closed bool
	// The worker has taken an answer from the queue, and may not have passed it to the socket yet.
	isWriting bool

	qos2 map[uint16]*received
}

// received is a QoS 2 publish between its PUBLISH and its PUBREL (MQTT 5, 4.3.3).
type received struct {
	answered bool // PUBREC was queued
	answer   *Answer
}

func (q *Answers) waitLocked() {
	if q.room == nil {
		q.room = sync.NewCond(&q.mu)
	}
	q.room.Wait()
}

func (q *Answers) wakeLocked() {
	if q.room != nil {
		q.room.Broadcast()
	}
}

// Push appends an answer. It waits while the client has more publishes in flight than the limits allow. It returns
// false when the connection ended meanwhile.
func (q *Answers) Push(a *Answer, maxCount int, maxBytes int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.closed && len(q.queue) > 0 && (len(q.queue) >= maxCount || maxBytes > 0 && q.bytes+a.Size > maxBytes) {
		q.waitLocked()
	}
	if q.closed {
		return false
	}
	q.queue = append(q.queue, a)
	q.bytes += a.Size
	return true
}

func (q *Answers) count() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.queue)
}

// Full reports whether Push would wait.
func (q *Answers) Full(size int64, maxCount int, maxBytes int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.queue) > 0 && (len(q.queue) >= maxCount || maxBytes > 0 && q.bytes+size > maxBytes)
}

// makeReady makes an answer ready. f sets its fields under the lock.
func (q *Answers) makeReady(a *Answer, f func(*Answer)) {
	q.mu.Lock()
	f(a)
	a.Ready = true
	if q.closed {
		q.wakeLocked()
	}
	q.mu.Unlock()
}

// removeOnly removes an answer and returns true if no other is in the queue.
func (q *Answers) removeOnly(a *Answer) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || len(q.queue) != 1 || q.queue[0] != a {
		return false
	}
	q.queue, q.bytes = nil, 0
	q.wakeLocked()
	return true
}

// PauseTimeout stops limits.ack_wait for the answer to a publish that the broker delays.
// The publish is no longer timed, since its delay says nothing about the node.
func (q *Answers) PauseTimeout(a *Answer) {
	q.mu.Lock()
	defer q.mu.Unlock()
	a.Since, a.ReadAt = 0, 0
}

// StartTimeout sets the time from which limits.ack_wait counts for an answer.
func (q *Answers) StartTimeout(a *Answer, since int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	a.Since = since
}

// Withhold marks an answer that is never sent, because the message is not in the log and the client would take any
// answer for success. The client waits for it until the connection ends.
func (q *Answers) Withhold(a *Answer) {
	q.mu.Lock()
	defer q.mu.Unlock()
	a.withheld = true
	q.wakeLocked()
}

// next takes the front answer if it is ready. The worker calls it until it returns nil, so each call also means that the
// previous answer has been passed to the socket. A QoS 2 publish stays in the table until its PUBREL.
func (q *Answers) next() *Answer {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.queue) == 0 || !q.queue[0].Ready || q.closed {
		if q.isWriting {
			q.isWriting = false
			q.wakeLocked()
		}
		return nil
	}
	q.isWriting = true
	a := q.queue[0]
	q.queue[0] = nil
	q.queue = q.queue[1:]
	if len(q.queue) == 0 {
		q.queue = nil
	}
	q.bytes -= a.Size
	if a.Kind == frame.TypePubrec {
		if r := q.qos2[a.PacketID]; r != nil && r.answer == a {
			r.answered = true
		}
	}
	q.wakeLocked()
	return a
}

// oldest returns the time from which limits.ack_wait counts for the front answer. It returns 0 when that answer is ready
// or delayed, or when the queue is empty.
func (q *Answers) oldest() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.queue) == 0 || q.queue[0].Ready {
		return 0
	}
	return q.queue[0].Since
}

// wake makes goroutines that wait for the queue check their context.
func (q *Answers) wake() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.wakeLocked()
}

// Wait waits until every answer has been passed to the socket, ctx ends, or the connection ends. It does not wait
// for answers that are never sent, nor for those behind them.
func (q *Answers) Wait(ctx context.Context) {
	stop := context.AfterFunc(ctx, q.wake)
	defer stop()
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.closed && (q.isWriting || len(q.queue) > 0 && !q.queue[0].withheld) && ctx.Err() == nil {
		q.waitLocked()
	}
}

// Close ends the queue: nothing is pushed or written from then on.
func (q *Answers) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.wakeLocked()
}

// Drain waits, after Close, until the outcome of every answer is known. It returns the publishes that the client may
// repeat. These are in the log, but their answer was not passed to the socket (QoS 1), or their PUBREL did not come
// (QoS 2). When ctx ends first, publishes without a known outcome are left out.
func (q *Answers) Drain(ctx context.Context) []command.Unacknowledged {
	stop := context.AfterFunc(ctx, q.wake)
	defer stop()
	q.mu.Lock()
	defer q.mu.Unlock()
	var out []command.Unacknowledged
	for _, a := range q.queue {
		for !a.Ready && !a.withheld && ctx.Err() == nil {
			q.waitLocked()
		}
		if a.Kind == frame.TypePuback {
			out = appendUnfinished(out, a)
		}
	}
	for _, r := range q.qos2 {
		out = appendUnfinished(out, r.answer)
	}
	return out
}

func appendUnfinished(out []command.Unacknowledged, a *Answer) []command.Unacknowledged {
	if a.Hash == [16]byte{} || a.Refusal != nil || a.failed || a.result.Seq == 0 {
		return out
	}
	return append(out, command.Unacknowledged{PacketID: a.PacketID, Hash: a.Hash, Room: a.Room, Seq: a.result.Seq, TS: a.result.TS})
}

// Received looks up a QoS 2 publish whose packet id may be in use. known means that it waits for its PUBREL, and repeat
// that its PUBREC was sent and must be sent again.
func (q *Answers) Received(pid uint16) (known, repeat bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	r := q.qos2[pid]
	return r != nil, r != nil && r.answered
}

// Unreleased returns how many QoS 2 publishes wait for their PUBREL.
func (q *Answers) Unreleased() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.qos2)
}

// Expect adds a QoS 2 publish to the table.
func (q *Answers) Expect(pid uint16, a *Answer) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.qos2 == nil {
		q.qos2 = map[uint16]*received{}
	}
	q.qos2[pid] = &received{answer: a}
}

// Release removes a QoS 2 publish from the table, at its PUBREL or when its PUBREC refused it.
// It returns the topic of the publish.
func (q *Answers) Release(pid uint16) (topic string, known bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	r := q.qos2[pid]
	if r == nil {
		return "", false
	}
	delete(q.qos2, pid)
	return r.answer.Topic, true
}

// answer writes the answers that are ready, in order. Messages on me/ack and me/error go before the answer they
// explain.
func (w *worker) answer(c *Subscriber) {
	for {
		a := c.Answers.next()
		if a == nil {
			return
		}
		if a.failed { // no answer: the outcome belongs to another connection, or is unknown
			c.TakenOver.Store(true)
			c.Disconnect(frame.ReasonServerBusy)
			return
		}
		w.explain(c, a)
		w.write(c, a)
		if a.ReadAt != 0 {
			w.p.Stats.PublishTimes.Observe(w.p.Elapsed() - a.ReadAt)
		}
		if a.Request != nil {
			w.finishSubscribe(c, a.Request, a.result.Pos())
		}
		w.touch(c)
	}
}

func (w *worker) write(c *Subscriber, a *Answer) {
	switch a.Kind {
	case frame.TypePuback, frame.TypePubrec:
		reason, why := byte(0), ""
		if a.Refusal != nil {
			reason = a.Refusal.Reason()
			if c.ProblemInfo {
				why = a.Refusal.Sentence()
			}
			if a.Kind == frame.TypePubrec && c.Version == frame.V5 {
				c.Answers.Release(a.PacketID) // MQTT 5, 4.3.3: a PUBREC of 0x80 or more ends the exchange
			}
		}
		seq := a.result.Seq
		if a.Refusal != nil || !c.ProblemInfo {
			seq = 0
		}
		w.scratch = frame.AppendAck(w.scratch[:0], a.Kind, a.PacketID, c.Version, reason, why, seq, c.MaxPacket)
		w.queueControl(c, w.scratch)
	case frame.TypePubcomp:
		w.scratch = frame.AppendAck(w.scratch[:0], a.Kind, a.PacketID, c.Version, 0, "", 0, c.MaxPacket)
		w.queueControl(c, w.scratch)
	case frame.TypeSubscribe, frame.TypeUnsubscribe:
		if a.Refusal == nil {
			w.queueControl(c, a.Raw)
		}
	}
}
