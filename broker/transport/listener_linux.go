//go:build !portable

package transport

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// plainPort accepts the connections of a Listener that speaks MQTT over plain TCP. They are parked while they are idle.
type plainPort struct {
	// file is a second descriptor of the listening socket: package net does not allow waiting on its own one.
	file *os.File
	raw  syscall.RawConn // of file
}

func (p *plainPort) open(l *net.TCPListener) (err error) {
	if p.file, err = l.File(); err != nil {
		return err
	}
	if p.raw, err = p.file.SyscallConn(); err != nil {
		_ = p.file.Close()
	}
	return err
}

func (p *plainPort) close() { _ = p.file.Close() } // a nil file only returns an error

// servePlain is Serve without TLS.
func (l *Listener) servePlain(handle Handler) {
	l.accept(func() error {
		d, peer, err := l.acceptDescriptor()
		if err == nil {
			l.running.Add(1)
			go l.serve(d, peer, handle)
			runtime.Gosched() // connected clients get their turn before the next accept
		}
		return err
	})
}

// acceptDescriptor accepts a connection that is watched by a poller of the listener.
func (l *Listener) acceptDescriptor() (*descriptor, netip.AddrPort, error) {
	var (
		fd    int
		peer  unix.Sockaddr
		errno error
	)
	err := l.plain.raw.Read(func(s uintptr) bool {
		for {
			fd, peer, errno = unix.Accept4(int(s), unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
			switch errno {
			case unix.EINTR, unix.ECONNABORTED: // the client has already closed the connection
			default:
				return errno != unix.EAGAIN
			}
		}
	})
	if err != nil { // Read returns an unexported error of the runtime for a closed file.
		return nil, netip.AddrPort{}, net.ErrClosed
	}
	if errno != nil {
		return nil, netip.AddrPort{}, os.NewSyscallError("accept4", errno)
	}
	l.accepted.Add(1)
	d, err := l.host.pollers.watch(fd)
	return d, sockaddr(peer), err
}

// sockaddr converts a. The result has no zone, also for link-local addresses, since no caller needs one.
func sockaddr(a unix.Sockaddr) netip.AddrPort {
	switch a := a.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port))
	case *unix.SockaddrInet6:
		return unmapped(netip.AddrPortFrom(netip.AddrFrom16(a.Addr), uint16(a.Port)))
	}
	return netip.AddrPort{}
}

// unsentBytes limits the unsent bytes that the kernel buffers for a connection; bytes in flight do not count. It is
// enough until a worker serves the connection again. More bytes would wait in kernel memory for a slow client. Newer
// live values could not replace them there, and no memory limit would count them. They wait in the log instead.
const unsentBytes = 32 << 10

// socketOptions sets the options once on the listening socket, from which every connection inherits them.
func (l *Listener) socketOptions() net.ListenConfig {
	return net.ListenConfig{KeepAlive: -1, Control: l.setOptions}
}

// tune does nothing: an accepted connection has the options of the listening socket.
func (*Listener) tune(net.Conn) {}

// setOptions enables keep-alives, which detect a vanished peer within two minutes, and limits the kernel's buffers.
func (l *Listener) setOptions(_, _ string, c syscall.RawConn) error {
	var err error
	set := func(fd, level, opt, value int) {
		if err == nil {
			err = unix.SetsockoptInt(fd, level, opt, value)
		}
	}
	ctlErr := c.Control(func(fd uintptr) {
		set(int(fd), unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1)
		set(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, 60)
		set(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, 15)
		set(int(fd), unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 4)
		set(int(fd), unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
		set(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, unsentBytes)
		if l.cfg.SendBuffer > 0 {
			set(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUF, l.cfg.SendBuffer)
		}
	})
	return errors.Join(ctlErr, err)
}

// serve starts a connection over plain TCP.
func (l *Listener) serve(d *descriptor, peer netip.AddrPort, handle Handler) {
	l.active.Add(1)
	remote, key, err := l.admit(d, peer)
	if err != nil {
		_ = d.Close()
		l.endConn()
		return
	}
	c := l.host.newParkable(d, remote)
	c.client, c.free, c.end = key, func() { l.limit.release(key) }, l.endConn
	c.run(handle)
}
