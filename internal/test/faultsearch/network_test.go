package faultsearch

import (
	"context"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

// userTimeout is how long TCP repeats lost bytes, as cluster/link sets it. A shorter loss is only a delay.
const userTimeout = 10 * time.Second

// listen opens a port until the process ends.
func (p *process) listen(bind string) (net.Listener, error) {
	l, err := sim.Listen(bind)
	if err == nil {
		context.AfterFunc(p.ctx, func() { _ = l.Close() })
	}
	return l, err
}

// dial connects to another host, under the rules of the world.
func (p *process) dial(ctx context.Context, kind, address string) (net.Conn, error) {
	w, id := p.w, rand.Uint64()
	to := w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return h.address == address })]
	there, back := event{kind: sends, host: p.host, to: to, conn: id}, event{kind: sends, host: to, to: p.host, conn: id}
	if !clock.Sleep(ctx, w.delayOf(there)) || !clock.Sleep(ctx, w.delayOf(back)) {
		return nil, os.ErrDeadlineExceeded
	}
	peer := to.current.Load()
	if p.hasEnded() || peer == nil || w.delayOf(event{kind: dials, host: p.host, to: to}) > 0 {
		return nil, syscall.ECONNREFUSED
	}
	c, err := sim.Dial(ctx, kind, address)
	if err == nil {
		p.attach(c, there)
		peer.attach(sim.OtherEnd(c), back)
	}
	return c, err
}

// attach makes each write to one end of a connection an event. The end closes with the process.
func (p *process) attach(end net.Conn, e event) {
	context.AfterFunc(p.ctx, func() { _ = end.Close() })
	sim.DelayWrites(end, func(size int) time.Duration {
		e.size = size
		if delay := p.w.delayOf(e); delay < userTimeout && !p.hasEnded() {
			return delay
		}
		time.AfterFunc(userTimeout, func() { _, _ = end.Close(), sim.OtherEnd(end).Close() })
		return 2 * userTimeout
	})
}
