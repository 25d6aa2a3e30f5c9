package transport

import (
	"io"
	"net"
	"syscall"
	"time"
)

// stream is a TCP connection as a Conn uses it. Plain MQTT uses a descriptor of this package. TLS and WebSocket use a
// connection of package net, because their layers need a net.Conn.
type stream interface {
	io.ReadCloser
	CloseWrite() error
	SetLinger(seconds int) error
	SetReadDeadline(t time.Time) error

	// number returns the file descriptor, which is valid until Close.
	number() uintptr
	// writeWhen calls f at once, and again each time the socket has room, until f returns true. Meanwhile the
	// descriptor stays open.
	writeWhen(f func(fd uintptr) bool) error
}

// netStream is a stream that uses a connection of package net and the poller of the runtime.
type netStream struct {
	*net.TCPConn
	raw syscall.RawConn
	fd  uintptr
}

func newNetStream(tcp *net.TCPConn) (*netStream, error) {
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil, err
	}
	s := &netStream{TCPConn: tcp, raw: raw}
	return s, raw.Control(func(fd uintptr) { s.fd = fd })
}

func (s *netStream) number() uintptr                         { return s.fd }
func (s *netStream) writeWhen(f func(fd uintptr) bool) error { return s.raw.Write(f) }

var _ stream = (*netStream)(nil)
