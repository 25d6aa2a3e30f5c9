package transport

import (
	"errors"
	"net"
	"syscall"
)

// noDescriptor is the number of a stream that makes no system calls of its own.
const noDescriptor = ^uintptr(0)

// maxWrite limits one blocking write, so that StalledFor notices a slow client that still reads.
const maxWrite = 16 << 10

// anyStream is a stream that needs only a net.Conn. It serves all connections outside Linux, and those of
// ListenerConfig.Listen. An idle connection keeps a goroutine.
type anyStream struct{ net.Conn }

// nonBlocking is a connection that can report its state without waiting, as a socket on Linux does. Package net has no
// such methods. Without them every send reports a full socket, and the background goroutine of the Conn writes the bytes.
type nonBlocking interface {
	// TryWrite writes as much of b as fits at once.
	TryWrite(b []byte) (int, error)
	// IsClosedByPeer reports whether the next read would return the end of the stream.
	IsClosedByPeer() bool
}

func (anyStream) number() uintptr { return noDescriptor }

// CloseWrite ends the sending half, if the connection can do that.
func (s anyStream) CloseWrite() error {
	if c, ok := s.Conn.(interface{ CloseWrite() error }); ok {
		return c.CloseWrite()
	}
	return errors.ErrUnsupported
}

// SetLinger sets what Close does with unsent bytes, if the connection can do that.
func (s anyStream) SetLinger(seconds int) error {
	if c, ok := s.Conn.(interface{ SetLinger(int) error }); ok {
		return c.SetLinger(seconds)
	}
	return errors.ErrUnsupported
}

func (s anyStream) isClosedByPeer() bool {
	c, ok := s.Conn.(nonBlocking)
	return ok && c.IsClosedByPeer()
}

// send writes what fits without waiting. If nothing fits, it returns EAGAIN.
func (s anyStream) send(b []byte) (int, syscall.Errno) {
	c, ok := s.Conn.(nonBlocking)
	if !ok {
		return 0, syscall.EAGAIN
	}
	switch n, err := c.TryWrite(b); {
	case err != nil:
		return 0, syscall.EPIPE
	case n == 0:
		return 0, syscall.EAGAIN
	default:
		return n, 0
	}
}

// sendTwo is send for two pieces of memory. header may be empty.
func (s anyStream) sendTwo(header, b []byte) (n int, errno syscall.Errno) {
	if len(header) > 0 {
		if n, errno = s.send(header); n < len(header) {
			return n, errno
		}
	}
	more, errno := s.send(b)
	return n + more, errno
}

// sendQueue is send for the first piece of q. It also returns the size of that piece.
func (s anyStream) sendQueue(q *queue) (n, asked int, errno syscall.Errno) {
	n, errno = s.send(q.head.b)
	return n, len(q.head.b), errno
}

// readAny is readLazily for an anyStream. It waits for bytes, and only then takes a buffer for r.
func (c *Conn) readAny(r *PacketReader) (int, error) {
	n, err := c.Read(r.small[:])
	if n == 0 {
		return 0, err
	}
	return copy(r.acquire(), r.small[:n]), nil
}

// writeAny is sendWait for an anyStream. It writes the front of wire, and waits until the connection has taken it.
func (c *Conn) writeAny() error {
	b := c.wire.head.b
	c.updateStall(false) // the socket may be full already
	n, err := c.tcp.(anyStream).Write(b[:min(len(b), maxWrite)])
	c.host.bytes.sent(n)
	c.wire.advance(n)
	c.queued.Add(-int64(n))
	c.updateStall(n > 0)
	return err
}

var _ stream = anyStream{}
