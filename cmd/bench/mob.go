//go:build linux

package bench

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

const (
	floodID    = 7        // packet id of all messages of a flood
	floodChunk = 64 << 10 // limit for unsent bytes of a flooding client
	stormStep  = 16       // connections that are closed or opened before received packets are handled
)

// mob contains the hostile clients of a run of Hostile. Sessions have the numbers from 0, floods follow.
type mob struct {
	*crowd
	o        *Hostile
	raging   bool
	began    int64 // start of the last storm or flood
	ended    int64 // when the last session was connected again
	sessions []*conn
	floods   []*conn
	cut      []*conn      // sessions whose connections must be closed; all are closed before the first reconnects
	again    []*conn      // closed connections that must be opened again
	back     atomic.Int64 // sessions that are connected again; read without mu, which a storm can hold for long
	present  int          // reconnected clients whose session the broker had kept
	refusals uint64
	why      string // reason of the first refusal
	flood    []byte
	acks     atomic.Uint64
}

// newMob connects the sessions. Their client numbers follow those of the readers and publishers.
func newMob(ctx context.Context, o *Hostile) (*mob, error) {
	target := o.Target // a copy, because each loop counts its own dials
	if o.At.Host != "" {
		target.Host, target.Port = o.At.Host, o.At.Port
	}
	c, err := newCrowd(ctx, &target, o.Progress)
	if err != nil {
		return nil, err
	}
	m := &mob{crowd: c, o: o}
	first := o.Readers + o.Publishers
	for i := range o.Sessions {
		n := first + i
		m.sessions = append(m.sessions, &conn{ev: m, login: o.login(n, false), number: i, sub: subscription{o.expand(o.SessionTopic, n), 1}})
	}
	for i := range o.Floods {
		n := o.Sessions + i
		m.floods = append(m.floods, &conn{ev: m, login: o.login(first+n, true), number: n, state: ended})
	}
	one := appendPublish(nil, o.Version, o.FloodTopic, []byte(o.FloodMessage), 1, floodID, false)
	for len(m.flood) < floodChunk {
		m.flood = append(m.flood, one...)
	}
	if err := m.connect(ctx, m.sessions, 0); err != nil {
		m.close()
		return nil, err
	}
	return m, nil
}

// start runs the hostile clients until stop has returned. If they fail, the returned context ends with the cause.
func (m *mob) start(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := m.run(ctx); err != nil {
			cancel(err)
		}
	}()
	return ctx, func() { cancel(nil); <-done }
}

func (m *mob) run(ctx context.Context) error {
	for ctx.Err() == nil {
		wait, err := longWait, error(nil)
		m.locked(func() {
			if err = m.step(); len(m.cut)+len(m.again) > 0 {
				wait = 0
			}
		})
		if err != nil {
			return err
		}
		if err := m.poll(wait); err != nil {
			return err
		}
	}
	return nil
}

// beginAttack starts a storm or flood: it closes all sessions and connects the floods.
func (m *mob) beginAttack() {
	m.locked(func() {
		m.raging, m.present, m.began = true, 0, m.tick()
		m.ended = m.began
		m.back.Store(0)
		m.cut = slices.Clone(m.sessions)
		for i, c := range m.floods {
			m.floods[i] = m.queueReconnect(c)
		}
	})
	m.wake()
}

// allBack reports whether all sessions are connected again. It takes no lock.
func (m *mob) allBack() bool { return m.back.Load() == int64(len(m.sessions)) }

// endAttack ends the floods, and returns how long the sessions needed to reconnect.
func (m *mob) endAttack() (took time.Duration) {
	m.locked(func() {
		m.raging, m.cut, m.again = false, nil, nil
		for _, c := range m.floods {
			c.close()
		}
		took = time.Duration(m.ended - m.began)
	})
	return took
}

// queueReconnect queues a new connection for the client of c.
func (m *mob) queueReconnect(c *conn) *conn {
	n := &conn{ev: m, login: c.login, sub: c.sub, number: c.number}
	m.again = append(m.again, n)
	return n
}

// step closes some of the connections in cut, or opens some of those in again, and sends messages of the floods.
func (m *mob) step() error {
	if m.endedWhy != nil {
		return m.endedWhy
	}
	if !m.raging {
		return nil
	}
	n := min(len(m.cut), stormStep)
	for _, c := range m.cut[:n] {
		c.close()
		m.sessions[c.number] = m.queueReconnect(c)
	}
	if m.cut = m.cut[n:]; len(m.cut) > 0 {
		return nil
	}
	again := m.again[:min(len(m.again), stormStep)]
	m.again = m.again[len(again):]
	for _, c := range again {
		if err := m.crowd.start(c, m.target); err != nil {
			return err
		}
		if i := c.number - len(m.sessions); i >= 0 {
			m.floods[i] = c
		} else {
			m.sessions[c.number] = c
		}
	}
	for _, c := range m.floods {
		if c.state == running && c.backlog() == 0 {
			c.send(m.flood)
		}
	}
	return nil
}

func (m *mob) acked(*conn, uint16, byte) { m.acks.Add(1) }

func (m *mob) up(c *conn) {
	m.crowd.up(c)
	if !m.raging || c.number >= len(m.sessions) {
		return
	}
	m.back.Add(1)
	m.ended = m.now
	if c.present {
		m.present++
	}
}

func (m *mob) down(c *conn, err error) {
	if !m.raging {
		m.crowd.down(c, err)
		return
	}
	m.refusals++
	if m.why == "" {
		m.why = err.Error()
	}
	m.queueReconnect(c)
}

// String returns the progress of a storm.
func (m *mob) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return fmt.Sprintf("%d of %d reconnected; %s", m.back.Load(), len(m.sessions), m.why)
}

// report adds the results of the hostile clients to rep.
func (m *mob) report(rep *Report) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if at := &m.o.At; at.Host != "" {
		rep.HostileAt = net.JoinHostPort(at.Host, fmt.Sprint(at.Port))
	}
	rep.Attempts, rep.AttemptsWhy, rep.FloodAcked, rep.SessionsPresent = m.refusals, m.why, m.acks.Load(), m.present
}

var _ events = (*mob)(nil)
