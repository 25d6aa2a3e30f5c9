//go:build linux

package bench

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"
)

// handshakes limits the connections that are opened at the same time. It keeps a broker busy but fits in any listen
// backlog.
const handshakes = 64

// connectPatience is how long the run waits for the next connection before it fails.
const connectPatience = 30 * time.Second

// crowd opens connections and counts their events. Each scenario embeds it.
type crowd struct {
	*loop
	target *Target
	say    func(string) // reports the progress
	before usage        // usage of the broker before the connections were opened
	conns  []*conn      // connections since the last call of leave

	ready      int         // connections that logged in and subscribed in the whole run
	rate       float64     // connections per second in the last connect
	ended      int         // connections that the broker ended
	endedWhy   error       // reason of the first
	refusedWhy string      // reason of the first refused PUBLISH
	byCode     [256]uint64 // refused messages by reason code in the whole run
	nextPing   int64

	parallel bool // open streams with dialStream; the scenario waits for dials before it calls close
	dials    sync.WaitGroup

	reconnect   bool    // replace lost connections; the scenario calls redial
	away        []*conn // lost connections to be replaced
	nextDial    int64
	interrupted int // lost connections that are being replaced
	reconnected int
}

func newCrowd(ctx context.Context, t *Target, progress func(string)) (*crowd, error) {
	if t.Version < 3 || t.Version > version5 {
		return nil, optionf("-V %d: must be 3, 4 (3.1.1) or 5", t.Version)
	}
	if progress == nil {
		progress = func(string) {}
	}
	if err := t.resolve(ctx); err != nil {
		return nil, err
	}
	before, err := measure(t.PIDs)
	if err != nil {
		return nil, err
	}
	l, err := newLoop()
	if err != nil {
		return nil, err
	}
	return &crowd{loop: l, target: t, say: progress, before: before}, nil
}

// close closes all connections, with a DISCONNECT if possible, and the loop.
func (c *crowd) close() {
	c.leave()
	c.loop.close()
}

// leave sends a DISCONNECT on all connections and closes them.
func (c *crowd) leave() {
	c.locked(func() {
		for _, n := range c.conns {
			n.disconnect()
		}
		c.conns = nil
	})
}

// poll is loop.poll, and also sends the pings that are due.
func (c *crowd) poll(wait time.Duration) error {
	err := c.loop.poll(wait)
	c.locked(c.keepAlive)
	return err
}

func (c *crowd) keepAlive() {
	if c.target.KeepAlive == 0 || c.now < c.nextPing {
		return
	}
	first := c.nextPing == 0
	c.nextPing = c.now + int64(c.target.KeepAlive)*int64(time.Second)/2
	if first {
		return // all connections are new
	}
	for _, n := range c.conns {
		n.ping()
	}
}

// until polls until done returns true. done is called under mu. If ctx ends first, until returns the cause.
func (c *crowd) until(ctx context.Context, done func() bool) error {
	for {
		var over bool
		c.locked(func() {
			c.tick()
			over = done()
		})
		if over {
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := c.poll(longWait); err != nil {
			return err
		}
	}
}

// connect opens the connections and waits until each is ready. It opens at most perSecond connections a second; 0 =
// as fast as the broker answers.
func (c *crowd) connect(ctx context.Context, conns []*conn, perSecond float64) error {
	o := c.opening(conns, perSecond)
	said := o.begin
	for {
		wait, err := o.step(ctx)
		if err != nil {
			return err
		}
		now := c.clock()
		if o.done == len(conns) {
			c.rate = per(float64(len(conns)), now-o.begin)
			return nil
		}
		if now-said > int64(time.Second) {
			said = now
			c.say(fmt.Sprintf("connected %d of %d", o.done, len(conns)))
		}
		if err := c.poll(wait); err != nil {
			return err
		}
	}
}

// opening is the state of connections that are being opened.
type opening struct {
	*crowd
	toOpen       []*conn
	rate         float64
	begin        int64
	before       int   // value of crowd.ready at the start
	started      int   // connections of toOpen that were started
	done         int   // connections of toOpen that are ready
	lastProgress int64 // when a connection was last started or became ready
}

func (c *crowd) opening(conns []*conn, perSecond float64) *opening {
	o := &opening{crowd: c, toOpen: conns, rate: perSecond, begin: c.clock()}
	o.lastProgress = o.begin
	c.locked(func() { o.before = c.ready })
	return o
}

// step starts the connections that may be started now, and returns how long to wait before the next call. It returns
// an error when a connection of the crowd has ended before all are ready.
func (o *opening) step(ctx context.Context) (time.Duration, error) {
	var ready int
	var why error
	o.locked(func() { ready, why = o.ready-o.before, o.endedWhy })
	now := o.clock()
	switch {
	case ctx.Err() != nil:
		return 0, context.Cause(ctx)
	case why != nil && ready < len(o.toOpen): // after that, the scenario counts lost connections
		return 0, fmt.Errorf("with %d of %d connected: %w", ready, len(o.toOpen), why)
	case ready != o.done:
		o.done, o.lastProgress = ready, now
	case o.started > o.done && now-o.lastProgress > int64(connectPatience):
		return 0, fmt.Errorf("the broker has answered %d of %d connections, and then none for %v", o.done, len(o.toOpen), connectPatience)
	}
	for ; o.started < len(o.toOpen) && o.started-o.done < handshakes; o.started++ {
		if o.rate > 0 {
			if due := o.begin + int64(float64(o.started)/o.rate*1e9); due > now {
				return min(time.Duration(due-now), longWait), nil
			}
		}
		if err := o.open(ctx, o.toOpen[o.started]); err != nil {
			if ctx.Err() != nil {
				err = context.Cause(ctx)
			}
			return 0, fmt.Errorf("connection %d of %d: %w", o.started+1, len(o.toOpen), err)
		}
		o.lastProgress = now
		if o.target.Dial != nil && !o.parallel { // Dial has blocked, so other work comes before the next connection
			o.started++
			return 0, nil
		}
	}
	return longWait, nil
}

func (c *crowd) open(ctx context.Context, n *conn) error {
	t := cmp.Or(n.target, c.target)
	if t.Dial == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.conns = append(c.conns, n)
		return c.start(n, t)
	}
	if c.parallel {
		c.dialStream(ctx, n, t)
		return nil
	}
	nc, err := t.Dial(ctx)
	if err != nil {
		return advise(err)
	}
	c.locked(func() {
		c.conns = append(c.conns, n)
		c.attach(n, nc)
	})
	return nil
}

// dialStream opens a stream in a goroutine of its own, and reports an error to the events of the connection.
func (c *crowd) dialStream(ctx context.Context, n *conn, t *Target) {
	c.dials.Go(func() {
		nc, err := t.Dial(ctx)
		c.locked(func() {
			if err != nil {
				n.ev.down(n, advise(err))
				return
			}
			c.conns = append(c.conns, n)
			c.attach(n, nc)
		})
	})
}

func (c *crowd) up(n *conn) {
	if n.again {
		n.again = false
		c.reconnected++
		return
	}
	c.ready++
}

func (c *crowd) message(*conn, *publication) {}

func (c *crowd) acked(*conn, uint16, byte) {}

func (c *crowd) down(n *conn, err error) {
	if n.again {
		c.interrupted-- // the loss of the previous connection has been counted
	}
	if c.reconnect && shouldReconnect(err) {
		c.interrupted++
		c.away = append(c.away, n)
	} else {
		c.ended++
	}
	if c.endedWhy == nil {
		c.endedWhy = err
	}
}

// refused counts a PUBLISH that the broker refused.
func (c *crowd) refused(code byte) {
	c.byCode[code]++
	if c.refusedWhy == "" {
		c.refusedWhy = reason(code)
	}
}

// fill adds the data of the connections to the report.
func (c *crowd) fill(r *Report) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r.Target, r.RSSBefore = c.target.Name, c.before.rss
	r.Connections, r.Disconnected, r.Reconnected = len(c.conns), c.ended+c.interrupted, c.reconnected
	if c.endedWhy != nil {
		r.DisconnectedWhy = c.endedWhy.Error()
	}
	r.RefusedWhy = c.refusedWhy
	for code, n := range c.byCode {
		if n > 0 {
			r.Refusals = append(r.Refusals, Refusal{Code: fmt.Sprintf("0x%02X", code), Count: n, Why: reason(byte(code))})
		}
	}
	r.Silent = c.target.Version < version5 && r.Lost != nil && *r.Lost > 0
}

// each returns the memory in KB that the broker has allocated per connection since the start.
func (c *crowd) each(rss int) float64 {
	if len(c.target.PIDs) == 0 {
		return 0
	}
	return float64(rss-c.before.rss) / 1024 / float64(len(c.conns))
}

var _ events = (*crowd)(nil)
