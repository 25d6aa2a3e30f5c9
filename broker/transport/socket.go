package transport

import (
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/broker/gate"
)

// socket is an accepted TCP connection as tls.Conn and net/http use it. Before attach it is an ordinary blocking
// connection. After attach it belongs to a Conn, which reads for it and queues its writes.
type socket struct {
	net.Conn
	bytes   *byteCounts
	remote  netip.AddrPort
	conn    atomic.Pointer[Conn]
	release func() // releases the connection under the listener's limits; may be nil
	closed  atomic.Bool

	handshake *handshake                 // It is nil outside the TLS handshake.
	start     atomic.Pointer[gate.Start] // The first MQTT connection on the socket takes it.
	isPolling atomic.Bool                // See SetPolling.
}

// attach passes the socket to c. No read or write may be in progress.
func (s *socket) attach(c *Conn) {
	c.Start, c.free = s.start.Swap(nil), func() { _ = s.Close() }
	s.conn.Store(c)
	s.Conn = nil // c has the stream; this frees what package net keeps for it
}

// Write may block before attach, but never after it.
func (s *socket) Write(p []byte) (int, error) {
	if c := s.conn.Load(); c != nil {
		return c.seal(p)
	}
	if s.handshake != nil {
		s.handshake.endTurn()
	}
	n, err := s.Conn.Write(p)
	s.bytes.sent(n)
	return n, err
}

func (s *socket) Read(p []byte) (int, error) {
	if c := s.conn.Load(); c != nil {
		return c.readStream(p)
	}
	if s.handshake != nil {
		return s.handshake.read(p, s.receive)
	}
	return s.receive(p)
}

func (s *socket) receive(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	s.bytes.received(n)
	return n, err
}

// ReadFrom lets net/http send a file with sendfile. It must not be called after attach.
func (s *socket) ReadFrom(r io.Reader) (int64, error) {
	n, err := io.Copy(s.Conn, r)
	s.bytes.sent(int(n))
	return n, err
}

// CloseWrite ends the sending half. net/http calls it so that its last answer arrives before a reset.
func (s *socket) CloseWrite() error { return anyStream{s.Conn}.CloseWrite() }

// RemoteAddr returns the address of the client. Behind a proxy it comes from the PROXY header.
func (s *socket) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(s.remote) }

// SetWriteDeadline does nothing after attach: tls.Conn sets a deadline when it closes, which would stop the queue.
func (s *socket) SetWriteDeadline(t time.Time) error {
	if s.conn.Load() != nil {
		return nil
	}
	return s.Conn.SetWriteDeadline(t)
}

// Close closes the connection and releases it under the listener's limits, once.
func (s *socket) Close() (err error) {
	if s.closed.Swap(true) {
		return net.ErrClosed
	}
	if s.conn.Load() == nil { // A Conn closes its own stream.
		err = s.Conn.Close()
	}
	if s.release != nil {
		s.release()
	}
	return err
}

var _ net.Conn = (*socket)(nil)
