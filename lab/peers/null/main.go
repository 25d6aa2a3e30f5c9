//go:build linux

// Command null is not a real broker. It sends every received PUBLISH to all clients that have subscribed to any
// topic. All packets from one read are sent with one system call. It has no topics or sessions, and drops packets for
// a full socket. So it shows the cost of the kernel alone.
//
// With FILE it writes the packets there and syncs them before it sends them. No broker that keeps messages on this disk
// can be faster. With the word topics it delivers by topic instead, as router describes.
//
// usage: null HOST:PORT [FILE [topics]]
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

func main() {
	fmt.Fprintln(os.Stderr, "null:", run())
	os.Exit(1)
}

// run serves until an error occurs.
func run() error {
	if len(os.Args) < 2 || len(os.Args) > 3 && !slices.Equal(os.Args[3:], []string{"topics"}) {
		return errors.New("usage: null HOST:PORT [FILE [topics]]")
	}
	addr, err := netip.ParseAddrPort(os.Args[1])
	if err != nil {
		return err
	}
	ln, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(addr))
	if err != nil {
		return err
	}
	b := &broker{rest: map[int32][]byte{}, buf: make([]byte, 1<<20)}
	if b.epfd, err = unix.EpollCreate1(0); err != nil {
		return err
	}
	if len(os.Args) > 2 {
		if b.disk, err = newDisk(os.Args[2]); err != nil {
			return err
		}
	}
	fmt.Println("null listens on", ln.Addr())
	if len(os.Args) > 3 {
		return route(b.epfd, ln, b.disk)
	}
	go func() {
		for {
			c, err := ln.AcceptTCP()
			if err != nil {
				return
			}
			f, err := c.File() // a descriptor that the runtime's poller does not use
			_ = c.Close()
			if err != nil {
				continue
			}
			fd, err := unix.Dup(int(f.Fd()))
			_ = f.Close()
			if err != nil {
				continue
			}
			_ = unix.SetNonblock(fd, true)
			_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
			_ = unix.EpollCtl(b.epfd, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
		}
	}()
	return b.serve()
}

type broker struct {
	epfd int
	subs []int32
	rest map[int32][]byte
	buf  []byte
	out  []byte
	acks []byte
	disk *disk // nil = nothing is stored
}

func (b *broker) serve() error {
	events := make([]unix.EpollEvent, 1024)
	for {
		n, err := unix.EpollWait(b.epfd, events, -1)
		if err != nil && !errors.Is(err, unix.EINTR) {
			return err
		}
		for _, e := range events[:max(n, 0)] {
			if err := b.read(e.Fd); err != nil {
				return err
			}
		}
	}
}

func (b *broker) read(fd int32) error {
	n, err := unix.Read(int(fd), b.buf)
	if errors.Is(err, unix.EAGAIN) {
		return nil
	}
	if err != nil || n == 0 {
		b.drop(fd)
		return nil //nolint:nilerr // only this connection has failed
	}
	data := b.buf[:n]
	if rest := b.rest[fd]; len(rest) > 0 {
		data = append(rest, data...)
	}
	b.out, b.acks = b.out[:0], b.acks[:0]
	for {
		size := packetSize(data)
		if size == 0 {
			break
		}
		b.packet(fd, data[:size])
		data = data[size:]
	}
	b.rest[fd] = slices.Clone(data)
	if len(b.out) == 0 {
		return nil
	}
	if b.disk != nil {
		if err := b.disk.store(b.out); err != nil {
			return err
		}
	}
	for _, to := range b.subs {
		_, _ = unix.SendmsgN(int(to), b.out, nil, nil, unix.MSG_NOSIGNAL|unix.MSG_DONTWAIT)
	}
	if len(b.acks) > 0 {
		_, _ = unix.Write(int(fd), b.acks)
	}
	return nil
}

func (b *broker) packet(fd int32, p []byte) {
	switch p[0] >> 4 {
	case 1:
		_, _ = unix.Write(int(fd), []byte{0x20, 2, 0, 0})
	case 3:
		b.out = append(b.out, p...)
		if p[0]&6 != 0 { // QoS 1: subscribers get the publisher's packet id
			b.acks = append(append(b.acks, 0x40, 2), packetID(p)...)
		}
	case 8:
		b.subs = append(b.subs, fd)
		_, _ = unix.Write(int(fd), []byte{0x90, 3, p[2], p[3], p[len(p)-1]})
	case 12:
		_, _ = unix.Write(int(fd), []byte{0xd0, 0})
	}
}

func (b *broker) drop(fd int32) {
	delete(b.rest, fd)
	b.subs = slices.DeleteFunc(b.subs, func(s int32) bool { return s == fd })
	_ = unix.Close(int(fd))
}

// packetID returns the two bytes after the topic of a PUBLISH.
func packetID(p []byte) []byte {
	_, n := binary.Uvarint(p[1:])
	body := p[1+n:]
	return body[2+binary.BigEndian.Uint16(body):][:2]
}

// packetSize returns the size of the first packet in b, or 0 if it is incomplete.
func packetSize(b []byte) int {
	n := 0
	for i := 1; i < min(len(b), 5); i++ {
		n |= int(b[i]&0x7f) << (7 * (i - 1))
		if b[i] < 0x80 {
			if n += i + 1; n <= len(b) {
				return n
			}
			return 0
		}
	}
	return 0
}
