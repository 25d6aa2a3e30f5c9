//go:build !linux || portable

package transport

import (
	"errors"
	"net"
	"syscall"
	"time"
)

// This file replaces the files for Linux on other systems. It serves each connection with goroutines and package net,
// which is enough for development: an idle connection keeps a goroutine, and each send starts one. Linux runs it with
// the build tag "portable", for tests.

// maxWrite limits one blocking write, so that StalledFor notices a slow client that still reads.
const maxWrite = 16 << 10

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

// acceptTCP also limits the send buffer, which not every system copies from the listening socket.
func (l *Listener) acceptTCP() (*net.TCPConn, error) {
	tcp, err := l.tcp.AcceptTCP()
	if err == nil && l.cfg.SendBuffer > 0 {
		_ = tcp.SetWriteBuffer(l.cfg.SendBuffer) // fails only if the client has left
	}
	return tcp, err
}

// servePlain is Serve without TLS.
func (l *Listener) servePlain(handle Handler) error {
	l.serveNet(handle)
	return nil
}

// parking is empty: connections are never parked.
type parking struct{}

func (*Conn) parkFor(Handler) bool    { return false }
func (*Conn) idle(*PacketReader) bool { return false }

// AwaitFirst returns false, since connections cannot be parked.
func (*Conn) AwaitFirst(func(head []byte, start func())) bool { return false }

// Left reports whether the connection is closed here. Only a read notices that the client has closed it.
func (c *Conn) Left() bool {
	c.wmu.Lock()
	defer c.wmu.Unlock()
	return c.fdClosed
}

// readLazily waits for bytes, then takes a buffer for r. So a waiting connection holds no buffer.
func (c *Conn) readLazily(r *PacketReader) (int, error) {
	n, err := c.Read(r.small[:])
	if n == 0 {
		return 0, err
	}
	return copy(r.acquire(), r.small[:n]), nil
}

// Package net has no write that returns when the socket is full. So the functions that must not wait report a full
// socket, and the background goroutine of the Conn sends the bytes.

func send(uintptr, []byte) (int, syscall.Errno)            { return 0, syscall.EAGAIN }
func sendTwo(uintptr, []byte, []byte) (int, syscall.Errno) { return 0, syscall.EAGAIN }
func sendQueue(uintptr, *queue) (n, asked int, errno syscall.Errno) {
	return 0, 0, syscall.EAGAIN
}

// sendWait sends the front of wire and waits until the socket has taken it. The caller owns wire.
func (c *Conn) sendWait() error {
	b := c.wire.head.b
	c.updateStall(false) // the socket may be full already
	n, err := c.tcp.(*netStream).Write(b[:min(len(b), maxWrite)])
	c.wire.advance(n)
	c.queued.Add(-int64(n))
	c.updateStall(n > 0)
	return err
}

// ring is never created: only Linux has a system call for many sends.
type ring struct{}

func newRing(int) (*ring, error) { return nil, errors.ErrUnsupported }

func (*ring) probe() error                { return errors.ErrUnsupported }
func (*ring) close() error                { return nil }
func (*ring) add(uintptr, []byte, uint64) {}
func (*ring) submit(func(uint64, int, syscall.Errno)) (left int, errno syscall.Errno) {
	return 0, syscall.ENOSYS
}
