// Package gate has the queues for thousands of clients that connect or disconnect at once.
//
//	Connects  CONNECTs that wait to be handled
//	Repeats   logins that are refused again and again
//	Releases  ended connections that wait to release their session
package gate

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Connects is the queue of CONNECTs. It is safe for concurrent use.
//
// When a node is lost, all its clients connect to the other nodes at once. A CONNECT is the most expensive packet: it
// checks credentials and waits for the log. So a fixed number of CONNECTs is handled at a time, which leaves processor
// time to connected clients. The other CONNECTs wait in the queue, which costs only memory. When the queue is full, a
// CONNECT is refused.
type Connects struct {
	Refused, Delayed atomic.Uint64 // CONNECTs refused by the queue; refusals sent after a delay

	patience time.Duration // longest wait: clients give up soon after it, and the work would be wasted
	waited   atomic.Int64  // ns that the last CONNECT waited
	delaying atomic.Int64  // refusals being delayed

	mu        sync.Mutex
	atOnce    int         // CONNECTs handled at once; 0 = no limit, and no queue
	longest   int         // length of the queue; 0 = no limit
	open      bool        // the node may serve
	handled   int         // CONNECTs being handled
	queue     []*waiting  // oldest first
	abandoned int         // entries of queue that gave up
	timer     *time.Timer // for the first entry; nil = the queue is empty
}

// waiting is an entry of the queue.
type waiting struct {
	answer    func(error) // called without mu: nil = the turn has come, else the reason of the refusal
	since     time.Time
	abandoned bool // gave up; guarded by mu
}

// Reasons why a CONNECT does not get its turn.
var (
	ErrFull = errors.New("the queue of connecting clients is full")
	ErrLate = errors.New("the CONNECT waited too long for its turn")
)

// NewConnects makes a queue in which a CONNECT waits for patience at most. It is closed until Open; see SetLimits for
// the other parameters.
func NewConnects(patience time.Duration, atOnce, longest int) *Connects {
	return &Connects{patience: patience, atOnce: atOnce, longest: longest}
}

// SetLimits changes how many CONNECTs are handled at once, and the length of the queue. Zero means no limit. Waiting
// CONNECTs stay, even if the queue is now too long. If more may be handled at once, the first of them get their turn now.
func (c *Connects) SetLimits(atOnce, longest int) {
	c.mu.Lock()
	c.atOnce, c.longest = atOnce, longest
	var next []*waiting
	if c.open {
		next = c.advanceLocked()
	}
	c.mu.Unlock()
	answer(next, nil)
}

// Ask calls f once. Its argument is nil when the turn has come; Leave ends the turn. It is ErrFull at once when the
// queue is full, and ErrLate when the turn does not come in time. f must not block.
func (c *Connects) Ask(f func(error)) {
	if w, err := c.add(f); w == nil {
		f(err)
	}
}

// Enter is Ask, but it blocks. It also returns ErrLate when ctx has ended.
func (c *Connects) Enter(ctx context.Context) error {
	answered := make(chan error, 1)
	w, err := c.add(func(err error) { answered <- err })
	if w == nil {
		return err
	}
	select {
	case err := <-answered:
		return err
	case <-ctx.Done():
	}
	if c.abandon(w) {
		return ErrLate
	}
	return <-answered
}

// add adds an entry to the queue. A nil entry means that the turn has come at once or, with an error, that the queue
// is full.
func (c *Connects) add(f func(error)) (*waiting, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := len(c.queue) - c.abandoned
	switch {
	case c.open && n == 0 && (c.atOnce <= 0 || c.handled < c.atOnce):
		c.handled++
		c.waited.Store(0)
		return nil, nil
	case c.longest > 0 && n >= c.longest:
		c.Refused.Add(1)
		return nil, ErrFull
	}
	w := &waiting{answer: f, since: clock.Now()}
	c.queue = append(c.queue, w)
	if c.timer == nil {
		c.timer = time.AfterFunc(c.patience, c.expire)
	}
	return w, nil
}

// abandon removes an entry from the queue. It returns false when the entry has been or will be answered.
func (c *Connects) abandon(w *waiting) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.queue, w) {
		return false
	}
	c.waited.Store(int64(clock.Since(w.since)))
	c.Refused.Add(1)
	w.abandoned = true
	c.abandoned++
	if c.abandoned > len(c.queue)/2 {
		c.queue = slices.DeleteFunc(c.queue, func(w *waiting) bool { return w.abandoned })
		c.abandoned = 0
	}
	return true
}

// Leave ends a turn and gives it to the next in the queue.
func (c *Connects) Leave() {
	c.mu.Lock()
	c.handled--
	next := c.advanceLocked()
	c.mu.Unlock()
	answer(next, nil)
}

// lendTime is how long Lend keeps a turn.
const lendTime = 100 * time.Millisecond

// Lend calls f, which waits for a hook, during a turn. If f is slow, the next CONNECT gets the turn, so that a hook that
// hangs does not block the queue. The caller then continues above the limit, and still calls Leave.
func (c *Connects) Lend(f func()) {
	timer := time.AfterFunc(lendTime, c.Leave)
	f()
	if !timer.Stop() {
		c.mu.Lock()
		c.handled++
		c.mu.Unlock()
	}
}

// Open begins to give turns: the node may serve.
func (c *Connects) Open() {
	c.mu.Lock()
	c.open = true
	next := c.advanceLocked()
	c.mu.Unlock()
	answer(next, nil)
}

// advanceLocked returns the entries whose turn it is now. The caller answers them after releasing mu.
func (c *Connects) advanceLocked() (next []*waiting) {
	for len(c.queue) > 0 && (c.atOnce <= 0 || c.handled < c.atOnce) {
		if w := c.popLocked(); w != nil {
			c.handled++
			next = append(next, w)
		}
	}
	return next
}

// popLocked takes the first entry from the queue. It returns nil when that entry gave up.
func (c *Connects) popLocked() *waiting {
	w := c.queue[0]
	c.queue[0] = nil
	c.queue = c.queue[1:]
	if w.abandoned {
		c.abandoned--
		return nil
	}
	c.waited.Store(int64(clock.Since(w.since)))
	return w
}

// expire refuses the entries that have waited too long. They are the first, since all may wait equally long.
func (c *Connects) expire() {
	var late []*waiting
	c.mu.Lock()
	c.timer = nil
	for len(c.queue) > 0 {
		if left := c.patience - clock.Since(c.queue[0].since); left > 0 {
			c.timer = time.AfterFunc(left, c.expire)
			break
		}
		if w := c.popLocked(); w != nil {
			c.Refused.Add(1)
			late = append(late, w)
		}
	}
	c.mu.Unlock()
	answer(late, ErrLate)
}

// Stop refuses all entries of the queue: the broker stops.
func (c *Connects) Stop() {
	var all []*waiting
	c.mu.Lock()
	for len(c.queue) > 0 {
		if w := c.popLocked(); w != nil {
			all = append(all, w)
		}
	}
	c.mu.Unlock()
	answer(all, ErrLate)
}

func answer(all []*waiting, err error) {
	for _, w := range all {
		w.answer(err)
	}
}

// IsOpen reports whether Open was called.
func (c *Connects) IsOpen() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open
}

// Waiting returns the length of the queue and whether it is full.
func (c *Connects) Waiting() (n int, full bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n = len(c.queue) - c.abandoned
	return n, c.longest > 0 && n >= c.longest
}

// RetryAfter returns how long a refused client should wait: as long as the last CONNECT did, at least a second.
func (c *Connects) RetryAfter() time.Duration {
	return max(time.Duration(c.waited.Load()), time.Second)
}

const (
	refusalDelay = time.Second // a library without back-off reconnects at once
	delayedMost  = 5_000       // refusals delayed at a time; further ones are sent at once
)

// DelayRefusal waits before the refusal of a CONNECT is sent, or until ctx ends. So a client that reconnects at once
// costs only one attempt a second.
func (c *Connects) DelayRefusal(ctx context.Context) {
	defer c.delaying.Add(-1)
	if c.delaying.Add(1) > delayedMost {
		return
	}
	c.Delayed.Add(1)
	t := time.NewTimer(refusalDelay)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}
