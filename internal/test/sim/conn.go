package sim

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	bufferSize = 256 << 10 // bytes that one direction of a connection holds before a write waits
	keptSize   = 16 << 10  // an empty buffer above this size is freed, since tests measure the heap of nodes
)

// pipe is one direction of a connection.
type pipe struct {
	mu      sync.Mutex
	changed sync.Cond
	bytes   bytes.Buffer
	size    int
	delay   func(size int) time.Duration // It returns how long a write travels, unless it is nil.
	arrival time.Time                    // The newest write can be read from then on.
	delayed int                          // newest bytes of the buffer, which cannot be read yet
	ended   bool                         // the writer has closed its side
	deaf    bool                         // the reader has closed its side
	broken  bool                         // a write followed that, so further writes fail
	largest int                          // A larger write is lost, unless this is 0.
	lossy   bool                         // A write was lost, so all later bytes are lost too.
	read    deadline
	write   deadline
}

// deadline ends the waits of one side of a pipe.
type deadline struct {
	at    time.Time
	timer *time.Timer
}

func (d *deadline) hasPassed() bool { return !d.at.IsZero() && !time.Now().Before(d.at) }

func newPipe() *pipe {
	p := &pipe{size: bufferSize}
	p.changed.L = &p.mu
	return p
}

// change calls f under the lock, and wakes reader and writer.
func (p *pipe) change(f func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	p.changed.Broadcast()
	return nil
}

func (p *pipe) setDeadline(d *deadline, at time.Time) error {
	return p.change(func() {
		if d.timer != nil {
			d.timer.Stop()
		}
		if *d = (deadline{at: at}); !at.IsZero() && !d.hasPassed() {
			d.timer = time.AfterFunc(time.Until(at), func() { _ = p.change(func() {}) })
		}
	})
}

// putLocked takes as much of b as fits. As with TCP, the first write after the reader has left succeeds.
func (p *pipe) putLocked(b []byte) (int, error) {
	switch {
	case p.ended:
		return 0, net.ErrClosed
	case p.broken:
		return 0, socketError("write", syscall.EPIPE)
	case p.write.hasPassed():
		return 0, timeout("write")
	case p.lossy, p.largest > 0 && len(b) > p.largest:
		p.lossy = true
		return len(b), nil
	case p.deaf:
		p.broken = true
		return min(len(b), p.size), nil
	}
	n := max(min(len(b), p.size-p.bytes.Len()), 0)
	if n > 0 {
		p.bytes.Write(b[:n])
		p.changed.Broadcast()
	}
	if n > 0 && p.delay != nil {
		p.delayLocked(n)
	}
	return n, nil
}

// delayLocked hides the newest n bytes while they travel. They never overtake earlier bytes.
func (p *pipe) delayLocked(n int) {
	if delay := max(p.delay(n), time.Until(p.arrival)); delay > 0 {
		p.arrival = time.Now().Add(delay)
		p.delayed += n
		time.AfterFunc(delay, func() { _ = p.change(func() { p.delayed -= n }) })
	}
}

func timeout(op string) error { return &net.OpError{Op: op, Net: "tcp", Err: os.ErrDeadlineExceeded} }

// conn is one end of a connection in memory. Bytes arrive at once, unless DelayWrites or SetRoundTrip was called.
type conn struct {
	in, out       *pipe
	local, remote netip.AddrPort
}

func connect(from, to netip.AddrPort) (client, server *conn) {
	up, down := newPipe(), newPipe()
	return &conn{in: down, out: up, local: from, remote: to}, &conn{in: up, out: down, local: to, remote: from}
}

func (c *conn) Read(b []byte) (int, error) {
	p := c.in
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		switch {
		case p.deaf:
			return 0, net.ErrClosed
		case p.read.hasPassed():
			return 0, timeout("read")
		case p.bytes.Len() > p.delayed:
			p.changed.Broadcast()
			n, _ := p.bytes.Read(b[:min(len(b), p.bytes.Len()-p.delayed)]) // fails only if the buffer is empty
			if p.bytes.Len() == 0 && p.bytes.Cap() > keptSize {
				p.bytes = bytes.Buffer{}
			}
			return n, nil
		case p.ended && p.delayed == 0 && !p.lossy:
			return 0, io.EOF
		}
		p.changed.Wait()
	}
}

func (c *conn) Write(b []byte) (written int, err error) {
	p := c.out
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		n, err := p.putLocked(b[written:])
		if written += n; err != nil || written == len(b) {
			return written, err
		}
		if n == 0 {
			p.changed.Wait()
		}
	}
}

// TryWrite writes what fits without waiting. With it the broker sends as it does on Linux.
func (c *conn) TryWrite(b []byte) (int, error) {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	return c.out.putLocked(b)
}

// IsClosedByPeer reports whether the next read would return the end of the stream.
func (c *conn) IsClosedByPeer() bool {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	return c.in.ended && c.in.bytes.Len() == 0
}

// SetReadBuffer sets how many bytes may wait for this end.
func (c *conn) SetReadBuffer(size int) error { return c.in.change(func() { c.in.size = size }) }

// SetRoundTrip delays further bytes of a connection in memory by half of roundTrip in each direction.
func SetRoundTrip(c net.Conn, roundTrip time.Duration) {
	for _, end := range []net.Conn{c, OtherEnd(c)} {
		DelayWrites(end, func(int) time.Duration { return roundTrip / 2 })
	}
}

// DelayWrites lets delay decide how long each further write of c travels. delay must neither wait nor use c.
func DelayWrites(c net.Conn, delay func(size int) time.Duration) {
	p := c.(*conn).out
	_ = p.change(func() { p.delay = delay })
}

// OtherEnd returns the other end of a connection in memory.
func OtherEnd(c net.Conn) net.Conn {
	end := c.(*conn)
	return &conn{in: end.out, out: end.in, local: end.remote, remote: end.local}
}

// LimitWrites loses the first write of c above largest bytes, and all its later bytes. 0 lifts the limit, and ends a
// stream that has lost bytes.
func LimitWrites(c net.Conn, largest int) {
	p := c.(*conn).out
	_ = p.change(func() {
		p.largest = largest
		if largest == 0 && p.lossy {
			p.lossy, p.ended = false, true
		}
	})
}

// CloseWrite ends the stream that the other end reads.
func (c *conn) CloseWrite() error { return c.out.change(func() { c.out.ended = true }) }

func (c *conn) Close() error {
	_ = c.CloseWrite()
	_ = c.SetDeadline(time.Time{})
	return c.in.change(func() { c.in.deaf, c.in.bytes = true, bytes.Buffer{} })
}

func (c *conn) LocalAddr() net.Addr                { return net.TCPAddrFromAddrPort(c.local) }
func (c *conn) RemoteAddr() net.Addr               { return net.TCPAddrFromAddrPort(c.remote) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.in.setDeadline(&c.in.read, t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.out.setDeadline(&c.out.write, t) }

func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}
