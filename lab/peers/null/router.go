//go:build linux

package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/clock"
)

// syncGap is the least time between the starts of two syncs. Madang also lets messages wait so long for a shared sync.
const syncGap = time.Millisecond

// client is a connection. While it is idle, it has no goroutine and no buffer.
type client struct {
	fd        int32 // -1 after the end
	version5  bool
	rest, out []byte // the start of an incomplete packet, and the packets to send
}

// router delivers by topic, with one goroutine. It reads all ready sockets, stores their messages with one sync, and
// then sends once to each client. It forwards a PUBLISH unchanged, so all clients must have the same MQTT version.
// Typing and marks are not stored. A filter is a topic, or a prefix with /#.
type router struct {
	epfd, listener int
	disk           *disk
	clients        map[int32]*client
	exact, below   map[string][]*client // subscribers by topic, and by the prefix before #
	events         []unix.EpollEvent
	buf, toStore   []byte
	toFlush        []*client
	spare          [][]byte // unused buffers for client.out
}

// route serves the clients of a listener until an error occurs.
func route(epfd int, ln *net.TCPListener, d *disk) error {
	file, err := ln.File()
	if err != nil {
		return err
	}
	defer file.Close()
	r := &router{
		epfd: epfd, listener: int(file.Fd()), disk: d, clients: map[int32]*client{},
		exact: map[string][]*client{}, below: map[string][]*client{}, events: make([]unix.EpollEvent, 1024), buf: make([]byte, 64<<10),
	}
	// Accepted sockets inherit TCP_NODELAY.
	noDelay := unix.SetsockoptInt(r.listener, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	if err := errors.Join(noDelay, unix.SetNonblock(r.listener, true), r.watch(r.listener)); err != nil {
		return err
	}
	for synced := clock.Now(); ; r.flush() {
		if r.poll(-1); len(r.toStore) == 0 {
			continue
		}
		if wait := syncGap - clock.Since(synced); wait > 0 {
			left := unix.NsecToTimespec(int64(wait))
			_, _, _ = unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&left)), 0, 0) // a signal only shortens it
			r.poll(0)
		}
		synced = clock.Now()
		if err := r.disk.store(r.toStore); err != nil {
			return err
		}
		r.toStore = r.toStore[:0]
	}
}

// rawCall makes a system call on a descriptor and a buffer, and returns a negative number after an error. It bypasses
// the scheduler, whose hand-overs cost CPU time and gain nothing with a single goroutine.
func rawCall[T any](call uintptr, fd int, buffer []T, last int) (int, unix.Errno) {
	n, _, errno := unix.RawSyscall6(call, uintptr(fd), uintptr(unsafe.Pointer(&buffer[0])), uintptr(len(buffer)), uintptr(last), 0, 0)
	return int(n), errno
}

func (r *router) watch(fd int) error {
	return unix.EpollCtl(r.epfd, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
}

// poll handles the sockets that are ready. The timeout is that of epoll_wait.
func (r *router) poll(timeout int) {
	n, _ := rawCall(unix.SYS_EPOLL_PWAIT, r.epfd, r.events, timeout) // a signal may interrupt it
	for _, e := range r.events[:max(n, 0)] {
		if c := r.clients[e.Fd]; c != nil {
			r.read(c)
			continue
		}
		for {
			fd, _, err := unix.Accept4(r.listener, unix.SOCK_NONBLOCK)
			if err != nil || r.watch(fd) != nil {
				break
			}
			r.clients[int32(fd)] = &client{fd: int32(fd)}
		}
	}
}

func (r *router) read(c *client) {
	n, errno := rawCall(unix.SYS_RECVFROM, int(c.fd), r.buf, 0)
	if errno == unix.EAGAIN {
		return
	}
	if n <= 0 {
		delete(r.clients, c.fd)
		_ = unix.Close(int(c.fd))
		c.fd = -1
		return
	}
	data := r.buf[:n]
	if len(c.rest) > 0 {
		data = append(c.rest, data...)
	}
	for size := packetSize(data); size > 0; size = packetSize(data) {
		r.packet(c, data[:size])
		data = data[size:]
	}
	c.rest = append([]byte(nil), data...)
}

func (r *router) packet(c *client, p []byte) {
	_, n := binary.Uvarint(p[1:])
	switch body := p[1+n:]; p[0] >> 4 {
	case 1:
		if _, rest := cutString(body); rest[0] == 5 {
			c.version5 = true
			r.queue(c, []byte{0x20, 3, 0, 0, 0})
		} else {
			r.queue(c, []byte{0x20, 2, 0, 0})
		}
	case 3:
		topic, rest := cutString(body)
		if p[0]&6 != 0 {
			r.queue(c, []byte{0x40, 2, rest[0], rest[1]})
		}
		r.publish(topic, p)
	case 8:
		r.subscribe(c, body)
	case 12:
		r.queue(c, []byte{0xd0, 0})
	}
}

func (r *router) publish(topic, p []byte) {
	if !bytes.HasSuffix(topic, []byte("/read")) && !bytes.Contains(topic, []byte("/live/")) {
		r.toStore = append(r.toStore, p...)
	}
	for _, to := range r.exact[string(topic)] {
		r.queue(to, p)
	}
	for i, b := range topic {
		if b == '/' {
			for _, to := range r.below[string(topic[:i+1])] {
				r.queue(to, p)
			}
		}
	}
}

// subscribe handles a SUBSCRIBE without properties and with at most 124 filters.
func (r *router) subscribe(c *client, body []byte) {
	start := 2 // the packet id
	if c.version5 {
		start++
	}
	suback := append([]byte{0x90, 0}, body[:start]...)
	for body = body[start:]; len(body) > 0; body = body[1:] {
		var filter []byte
		filter, body = cutString(body)
		table := r.exact
		if prefix, ok := bytes.CutSuffix(filter, []byte("#")); ok {
			table, filter = r.below, prefix
		}
		table[string(filter)] = append(table[string(filter)], c)
		suback = append(suback, body[0]&3)
	}
	suback[1] = byte(len(suback) - 2)
	r.queue(c, suback)
}

// queue adds a packet to the next send of a client.
func (r *router) queue(c *client, p []byte) {
	if c.out == nil {
		r.toFlush = append(r.toFlush, c)
		if n := len(r.spare); n > 0 {
			c.out, r.spare = r.spare[n-1], r.spare[:n-1]
		}
	}
	c.out = append(c.out, p...)
}

// flush sends the queued packets. It drops the bytes that a socket does not take.
func (r *router) flush() {
	for _, c := range r.toFlush {
		if c.fd >= 0 {
			_, _ = rawCall(unix.SYS_SENDTO, int(c.fd), c.out, unix.MSG_NOSIGNAL)
		}
		c.out, r.spare = nil, append(r.spare, c.out[:0])
	}
	r.toFlush = r.toFlush[:0]
}

// cutString splits an MQTT string from the start of b.
func cutString(b []byte) (s, rest []byte) {
	end := 2 + int(binary.BigEndian.Uint16(b))
	return b[2:end], b[end:]
}
