package transport

import (
	"errors"
	"net"
	"net/netip"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
)

const (
	minBackoff = 5 * time.Millisecond
	maxBackoff = time.Second
	logEvery   = 10 * time.Second
	// acceptBatch limits the new connections that wait in Go's run queue, ahead of the pings of connected clients. With a
	// smaller batch, running handshakes would slow the accepts, and a crowd would wait in the kernel's queue instead,
	// where a backend's connection cannot pass it.
	acceptBatch = 128
	// busyBatchTime is the least time for a batch while handshakes keep all processors busy. Go then polls the network
	// only every 10 ms, for at most 128 sockets, and reports each new socket once. Accepts use half of that capacity.
	// If they exceeded it, the socket of a ping would be reported after those of the whole crowd.
	busyBatchTime = 20 * time.Millisecond
)

// accept calls next, which accepts one connection, until the listener is closed. next must not block for long with
// that connection. No other error ends the loop. Without free descriptors or memory it waits 5 ms, later up to 1 s,
// and tries again; the kernel keeps the clients in its queue meanwhile.
func (l *Listener) accept(next func() error) {
	retry := backoff.New(minBackoff, maxBackoff)
	arriving := yielder{traffic: l.cfg.Traffic}
	batchBegan := clock.Now()
	for attempt := 1; ; attempt++ {
		if attempt%acceptBatch == 0 {
			runtime.Gosched()
			if l.isBusyWithHandshakes() {
				l.sleep(busyBatchTime - clock.Since(batchBegan))
			}
			batchBegan = clock.Now()
		}
		l.sleep(arriving.pause(0))
		err := next()
		if err == nil {
			retry.Reset()
			continue
		}
		if errors.Is(err, net.ErrClosed) {
			return
		}
		l.acceptErrors.Add(1)
		wait := retry.Next()
		if n, ok := l.acceptGate.pass(); ok {
			l.log.Error("cannot accept connections, trying again", "listener", l.cfg.Name, "err", err, "wait", wait,
				"since_last", n)
		}
		l.sleep(wait)
	}
}

// isBusyWithHandshakes reports whether the handshake of a new connection would have to wait for its turn.
func (l *Listener) isBusyWithHandshakes() bool {
	if l.cert == nil || l.cfg.Admission == nil {
		return false
	}
	waiting, _ := l.cfg.Admission.Waiting()
	return waiting > 0
}

// sleep waits for d, or until the listener is closed.
func (l *Listener) sleep(d time.Duration) {
	if d <= 0 {
		return
	}
	select {
	case <-time.After(d):
	case <-l.done:
	}
}

// acceptNet accepts a connection that uses net and the poller of the Go runtime.
func (l *Listener) acceptNet() (*socket, error) {
	tcp, err := l.tcp.Accept()
	if err != nil {
		return nil, err
	}
	l.tune(tcp)
	l.accepted.Add(1)
	s := &socket{Conn: tcp, bytes: &l.host.bytes}
	if a, ok := tcp.RemoteAddr().(*net.TCPAddr); ok {
		s.remote = unmapped(a.AddrPort())
	}
	return s, nil
}

func unmapped(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }

// logGate allows one log line every ten seconds.
type logGate struct {
	last atomic.Pointer[time.Time] // of the last line; nil before the first
	held atomic.Int64
}

// pass reports whether to log now, and returns the number of events since the last line.
func (g *logGate) pass() (events int64, ok bool) {
	g.held.Add(1)
	last := g.last.Load()
	if last != nil && clock.Since(*last) < logEvery || !g.last.CompareAndSwap(last, new(clock.Now())) {
		return 0, false
	}
	return g.held.Swap(0), true
}
