//go:build !portable

package transport

import (
	"net"
	"syscall"
)

// pollable is a stream with a file descriptor.
type pollable interface {
	stream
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

// newStream returns the stream for an accepted connection.
func newStream(conn net.Conn) (stream, error) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return anyStream{conn}, nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil, err
	}
	s := &netStream{TCPConn: tcp, raw: raw}
	return s, raw.Control(func(fd uintptr) { s.fd = fd })
}

func (s *netStream) number() uintptr                         { return s.fd }
func (s *netStream) writeWhen(f func(fd uintptr) bool) error { return s.raw.Write(f) }

var _ pollable = (*netStream)(nil)
