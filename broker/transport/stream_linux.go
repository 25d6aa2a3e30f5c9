//go:build !portable

package transport

import (
	"net"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"
)

// takeConn returns a Conn for a connection whose handshakes are complete. It moves a TCP socket from package net to a
// poller of h, and closes conn, so that the runtime's poller no longer wakes up for that socket.
func (h *host) takeConn(conn net.Conn, remote netip.AddrPort) (*Conn, error) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return newConn(h, anyStream{conn}, remote), nil
	}
	defer func() { _ = tcp.Close() }()
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil, err
	}
	var fd int
	var errno error
	if err := raw.Control(func(s uintptr) { fd, errno = unix.FcntlInt(s, unix.F_DUPFD_CLOEXEC, 0) }); err != nil {
		return nil, err
	}
	if errno != nil {
		return nil, os.NewSyscallError("dup", errno)
	}
	d, err := h.pollers.watch(fd)
	if err != nil {
		return nil, err
	}
	return h.newParkable(d, remote), nil
}

// newParkable returns a Conn that owns d.
func (h *host) newParkable(d *descriptor, remote netip.AddrPort) *Conn {
	c := newConn(h, d, remote)
	c.desc, d.owner = d, c
	return c
}
