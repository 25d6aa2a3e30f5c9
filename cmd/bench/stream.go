//go:build linux

package bench

import (
	"net"
	"sync"
	"time"
)

// closeTimeout limits the time for sending the last bytes of a stream.
const closeTimeout = 2 * time.Second

// stream is the byte stream of a connection over TLS or WebSocket. One goroutine reads and one writes, so send never
// blocks. Its lock is taken after the loop's lock, never before it.
type stream struct {
	conn net.Conn

	mu     sync.Mutex
	more   sync.Cond // signals a change of out or closed
	out    []byte
	closed bool
	cutter *time.Timer // closes the socket some time after close
}

// attach assigns an open stream to c and sends the CONNECT. The loop then owns c. The caller holds mu.
func (l *loop) attach(c *conn, nc net.Conn) {
	s := &stream{conn: nc}
	s.more.L = &s.mu
	c.loop, c.fd, c.stream = l, -1, s
	c.greet()
	l.streams.Go(func() { s.write(c) })
	l.streams.Go(func() { s.read(c) })
}

func (s *stream) read(c *conn) {
	l := c.loop
	b := make([]byte, 64<<10)
	for over, timed := false, false; !over; {
		n, err := s.conn.Read(b)
		l.locked(func() {
			l.tick()
			if n > 0 && !c.neverReads {
				c.feed(b[:n])
			}
			if err != nil {
				c.fail(closedBy(err))
			}
			over, timed = c.state == ended || c.neverReads, l.timed
		})
		if over || !timed {
			l.wake()
		}
	}
}

func (s *stream) write(c *conn) {
	defer s.conn.Close()
	var b []byte
	for {
		s.mu.Lock()
		for len(s.out) == 0 && !s.closed {
			s.more.Wait()
		}
		b, s.out = s.out, b[:0]
		if len(b) == 0 {
			s.cutter.Stop()
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		if _, err := s.conn.Write(b); err != nil {
			_ = s.conn.Close() // the reader reports the end, and may know the reason
			c.loop.locked(func() {
				if c.neverReads { // no goroutine reads
					c.fail(closedBy(err))
				}
			})
			return
		}
	}
}

func (s *stream) send(b []byte) {
	s.mu.Lock()
	s.out = append(s.out, b...)
	s.mu.Unlock()
	s.more.Signal()
}

func (s *stream) backlog() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.out)
}

// close closes the stream when all bytes have been sent, or after a short time. It sets no deadline, because only the
// writer may set the deadline of a WebSocket.
func (s *stream) close() {
	s.mu.Lock()
	s.closed = true
	s.cutter = time.AfterFunc(closeTimeout, func() { _ = s.conn.Close() })
	s.mu.Unlock()
	s.more.Signal()
}
