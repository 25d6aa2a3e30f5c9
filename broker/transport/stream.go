package transport

import (
	"io"
	"time"
)

// stream is a TCP connection as a Conn uses it. Plain MQTT uses a descriptor of this package. TLS and WebSocket use a
// connection of package net, because their layers need a net.Conn. All other connections use an anyStream.
type stream interface {
	io.ReadCloser
	CloseWrite() error
	SetLinger(seconds int) error
	SetReadDeadline(t time.Time) error

	// number returns the file descriptor, which is valid until Close, or noDescriptor.
	number() uintptr
}
