//go:build !linux || portable

package transport

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"
)

// This file replaces the files for Linux on other systems. It serves each connection as an anyStream, which is enough
// for development. Linux runs it with the build tag "portable", for tests.

// plainPort has nothing to add to the listening socket.
type plainPort struct{}

func (plainPort) open(*net.TCPListener) error { return nil }
func (plainPort) close()                      {}

// socketOptions enables keep-alives, which detect a vanished peer within two minutes.
func (l *Listener) socketOptions() net.ListenConfig {
	return net.ListenConfig{KeepAliveConfig: net.KeepAliveConfig{
		Enable: true, Idle: time.Minute, Interval: 15 * time.Second, Count: 4,
	}}
}

// tune limits the send buffer, which not every system copies from the listening socket.
func (l *Listener) tune(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok && l.cfg.SendBuffer > 0 {
		_ = tcp.SetWriteBuffer(l.cfg.SendBuffer) // fails only if the client has left
	}
}

// servePlain is Serve without TLS.
func (l *Listener) servePlain(handle Handler) { l.serveNet(handle) }

// pollers is never used: only Linux has them.
type pollers struct{ traffic func() uint64 }

func (*pollers) close() {}

// parking is empty: connections are never parked.
type parking struct{}

func (*Conn) parkFor(Handler) bool    { return false }
func (*Conn) idle(*PacketReader) bool { return false }
func (*Conn) isParked() bool          { return false }
func (*Conn) isInterrupted() bool     { return false }
func (*Conn) awaitBytes()             {}

// AwaitFirst returns false, since connections cannot be parked.
func (*Conn) AwaitFirst(func(head []byte, start func())) bool { return false }

// Left reports whether the connection is closed here. On TCP, only a read notices that the client has closed it.
func (c *Conn) Left() bool {
	c.wmu.Lock()
	defer c.wmu.Unlock()
	return c.fdClosed || isClosedByPeer(c.tcp)
}

func isClosedByPeer(s stream) bool { return s.(anyStream).isClosedByPeer() }

func hasLeft(conn net.Conn) bool { return anyStream{conn}.isClosedByPeer() }

func (h *host) takeConn(conn net.Conn, remote netip.AddrPort) (*Conn, error) {
	return newConn(h, anyStream{conn}, remote), nil
}

func (c *Conn) readStream(p []byte) (int, error) {
	n, err := c.tcp.Read(p)
	c.host.bytes.received(n)
	return n, err
}

func (c *Conn) readLazily(r *PacketReader) (int, error) { return c.readAny(r) }
func (c *Conn) sendWait() error                         { return c.writeAny() }

func (c *Conn) sendTwo(header, b []byte) (int, syscall.Errno) {
	return c.tcp.(anyStream).sendTwo(header, b)
}

func (c *Conn) sendWire(uintptr) (n, asked int, errno syscall.Errno) {
	return c.tcp.(anyStream).sendQueue(&c.wire)
}

// send is never called: only a Batch uses it.
func send(uintptr, []byte) (int, syscall.Errno) { return 0, syscall.ENOSYS }

// ring is never created: only Linux has a system call for many sends.
type ring struct{}

func newRing(int) (*ring, error) { return nil, errors.ErrUnsupported }

func (*ring) probe() error                { return errors.ErrUnsupported }
func (*ring) close() error                { return nil }
func (*ring) add(uintptr, []byte, uint64) {}
func (*ring) submit(func(uint64, int, syscall.Errno)) (left int, errno syscall.Errno) {
	return 0, syscall.ENOSYS
}
