package broker

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	drainSteps = 50 // clients leave in so many portions, one each drainPause, to spread the load on other nodes
	drainPause = 200 * time.Millisecond
	drainGrace = 5 * time.Second // for the answers to packets that a client has sent
)

// checkCapacity refuses a CONNECT while the node drains, has too many connections or is short of memory. The refusal
// names another server if there is one.
func (b *Broker) checkCapacity(conn *transport.Conn) *refusal {
	b.mu.Lock()
	draining, n := b.draining != nil, len(b.clients)
	b.mu.Unlock()
	most := b.limits().Connections
	isFull := most > 0 && n >= most
	isShort := n > 0 && b.Pressure() >= memory.Low // Without clients, no departure could end the refusals.
	if !draining && !isFull && !isShort {
		return nil
	}
	r := &refusal{v5: frame.ReasonServerBusy, v3: frame.V3Unavailable, delayed: true, why: "the node is shutting down for maintenance"}
	switch {
	case draining:
	case isFull:
		r.why, r.limit = "the node has reached its limit of connections", limit.Connections
	default:
		r.why, r.forMemory = shortOfMemory, true
		b.memory.refused.Add(1)
	}
	if r.reference = b.cfg.Elsewhere(conn.Transport()); r.reference != "" {
		r.v5 = frame.ReasonUseAnother
		r.delayed = false
		r.why += "; use another one"
	} else {
		r.why += "; try again later"
	}
	return r
}

// checkShare refuses a CONNECT while its namespace has too many connections.
func (b *Broker) checkShare(ns string) *refusal {
	most := b.limits().ConnectionsPerNamespace
	if most <= 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.namespaces.Of(ns) < most {
		return nil
	}
	return &refusal{
		v5: problem.Limit.ConnackReason(), v3: frame.V3Unavailable, delayed: true, limit: limit.ConnectionsPerNamespace,
		why: "the namespace has reached its limit of connections on this node; try again later",
	}
}

// Drain starts or ends draining. While it is on, the node accepts no clients and disconnects its own, a few at a time.
// Drain does not block.
func (b *Broker) Drain(on bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if on == (b.draining != nil) || b.stopped {
		return
	}
	if !on {
		b.draining()
		b.draining = nil
		return
	}
	ctx, cancel := context.WithCancel(b.ctx)
	b.draining = cancel
	b.running.Go(func() { b.drain(ctx) })
}

// Draining reports whether the node is draining.
func (b *Broker) Draining() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.draining != nil
}

// drain disconnects clients, a few at a time, until ctx ends.
func (b *Broker) drain(ctx context.Context) {
	t := time.NewTicker(drainPause)
	defer t.Stop()
	portion := max((b.Connections()+drainSteps-1)/drainSteps, 1)
	for {
		var some []*client
		b.mu.Lock()
		for c := range b.clients {
			if len(some) < portion && c.shutdown.Load() == nil {
				some = append(some, c)
			}
		}
		b.mu.Unlock()
		for _, c := range some {
			c.shutDown(b.shutdownOf(b.graceOf(c), c))
		}
		select {
		case <-t.C:
		case <-ctx.Done():
			return
		}
	}
}

// shutdownOf returns how to disconnect a client when the node stops or drains.
func (b *Broker) shutdownOf(ctx context.Context, c *client) *shutdown {
	if b.Draining() {
		if to := b.cfg.Elsewhere(c.Conn.Transport()); to != "" {
			return &shutdown{ctx, frame.ReasonUseAnother, to}
		}
	}
	return &shutdown{ctx, frame.ReasonShuttingDown, ""}
}

// graceOf returns the context in which a client that is sent away still gets its answers.
func (b *Broker) graceOf(c *client) context.Context {
	grace, cancel := context.WithTimeout(b.ctx, drainGrace)
	context.AfterFunc(c.Context, cancel)
	return grace
}

// SetBehind notifies the subscribers of me/node whether the node is behind. It reports whether that has changed.
func (b *Broker) SetBehind(isBehind bool) (hasChanged bool) { return b.pool.SetBehind(isBehind) }

// Movable has the connections of one moment. So a client that returns to this node is not moved again.
type Movable struct{ clients []*client }

// Movable returns the present connections, in no order.
func (b *Broker) Movable() *Movable {
	b.mu.Lock()
	defer b.mu.Unlock()
	return &Movable{slices.Collect(maps.Keys(b.clients))}
}

// Move disconnects up to n clients as a drain does. A client stays if there is no server reference for its transport.
func (m *Movable) Move(n int, referenceOf func(transport string) string) {
	for n > 0 && len(m.clients) > 0 {
		c := m.clients[0]
		m.clients[0], m.clients = nil, m.clients[1:]
		if to := referenceOf(c.Conn.Transport()); to != "" && c.Context.Err() == nil && c.shutdown.Load() == nil {
			c.shutDown(&shutdown{c.b.graceOf(c), frame.ReasonUseAnother, to})
			n--
		}
	}
}
