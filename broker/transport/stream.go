package transport

import (
	"io"
	"time"
)

// stream is a TCP connection as a Conn uses it. On Linux, a socket is a descriptor of this package. All other
// connections are an anyStream.
type stream interface {
	io.ReadCloser
	CloseWrite() error
	SetLinger(seconds int) error
	SetReadDeadline(t time.Time) error

	// number returns the file descriptor, which is valid until Close, or noDescriptor.
	number() uintptr
}
