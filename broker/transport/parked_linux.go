//go:build !portable

package transport

import (
	"bytes"
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// parking is the part of a Conn that lets it wait without a goroutine.
//
// An idle connection of plain MQTT over TCP is parked: no goroutine waits for it. The poller reads its bytes. It
// handles PUBACKs, which are most packets of a subscriber, and other packets that need no waiting. For all other
// packets it starts a goroutine, which may block.
type parking struct {
	desc   *descriptor          // Conn.tcp as its concrete type, for plain MQTT over TCP; else nil
	reader *PacketReader        // reads when the parked connection gets bytes; nil = the connection never parks
	next   Handler              // continues when the parked connection has something to handle
	first  func([]byte, func()) // see AwaitFirst; nil = not requested, or already called
}

// readsInARow limits how often the poller reads from one connection at a time. After that, the connection gets a
// goroutine, and the poller continues with other connections.
const readsInARow = 4

// parkFor parks the connection, if it can be parked now. next then continues on another goroutine, and the caller must
// not use the Conn any more.
func (c *Conn) parkFor(next Handler) bool {
	switch {
	case c.first != nil:
		c.next = next
		if !c.desc.park() {
			c.greet(nil)
		}
		return true
	case c.reader != nil:
		c.next = next
		return c.desc.park()
	}
	return false
}

// idle implements PacketReader.Idle for a reader that has consumed all its bytes.
func (c *Conn) idle(r *PacketReader) bool {
	if c.desc == nil {
		return false
	}
	r.release()
	for {
		bytes, other := c.desc.due()
		if other {
			return false
		}
		if !bytes {
			c.reader = r
			return true
		}
		n, err := c.tryRead(r)
		if n > 0 || err != nil {
			r.wr = n
			return false // the next read returns the error
		}
	}
}

// readable implements parkOwner.
func (c *Conn) readable(buf []byte) {
	defer func() {
		if v := recover(); v != nil {
			c.host.panicked(c, v)
			_ = c.Close()
			c.awake()
		}
	}()
	if c.first != nil {
		c.greet(buf)
		return
	}
	r := c.reader
	for range readsInARow {
		n, _ := c.desc.recv(buf)
		if n <= 0 {
			break
		}
		c.host.bytes.received(n)
		if rest := r.offer(buf[:n]); len(rest) > 0 {
			c.awakeFor(rest)
			return
		}
		if c.desc.park() {
			return
		}
	}
	// Either there were no bytes, or the stream ended or failed, or there were too many bytes. A goroutine handles
	// the last two.
	if c.desc.park() {
		return
	}
	if c.desc.isEnding() {
		c.desc.poll.ends.add(func() { c.run(c.next) })
		return
	}
	c.awake()
}

// typeSubscribe is the upper half of the first byte of a SUBSCRIBE.
const typeSubscribe = 0x80

// awakeFor starts the reader for bytes that the poller could not handle. A SUBSCRIBE waits for its turn first.
func (c *Conn) awakeFor(rest []byte) {
	r := c.reader
	if rest[0]&0xf0 != typeSubscribe {
		r.wr = copy(r.acquire(), rest)
		c.awake()
		return
	}
	rest = bytes.Clone(rest)
	c.desc.poll.subscribes.Go(func() {
		r.wr = copy(r.acquire(), rest)
		c.run(c.next)
	})
}

// awake implements parkOwner.
func (c *Conn) awake() {
	c.first = nil
	go c.run(c.next)
}

// AwaitFirst parks the connection until its client has sent bytes. The first Handler calls it before it returns. f
// then gets the bytes that have arrived, as far as they fit in a buffer; they are not consumed. f must not block.
// start calls the Handler that was returned; it may be called later and from any goroutine.
//
// When the connection ends or a deadline passes before that, the Handler is called without f. AwaitFirst returns
// false and does nothing for connections that cannot be parked.
func (c *Conn) AwaitFirst(f func(head []byte, start func())) bool {
	if c.desc == nil {
		return false
	}
	c.first = f
	return true
}

// greet passes the first bytes of a client to the function of AwaitFirst. The caller owns the connection and must not
// use it afterwards. buf may be nil.
func (c *Conn) greet(buf []byte) {
	if buf == nil {
		s := takeStore(storeSize)
		defer s.free()
		buf = s.b
	}
	for {
		n, errno := c.desc.peek(buf)
		switch {
		case n > 0:
			f := c.first
			c.first = nil
			f(buf[:n], c.awake)
			return
		case errno != syscall.EAGAIN:
			c.awake() // the Handler gets the error
			return
		case c.desc.park():
			return
		}
		if _, other := c.desc.due(); other {
			c.awake()
			return
		}
	}
}

// readLazily waits for bytes, then takes a buffer for r and fills it. So a waiting connection holds no buffer. It
// serves connections without TLS.
func (c *Conn) readLazily(r *PacketReader) (int, error) {
	if c.desc != nil {
		return c.readDescriptor(r)
	}
	if c.fd == noDescriptor {
		return c.readAny(r)
	}
	c.ws.reading.Store(true)
	defer c.ws.reading.Store(false)
	for {
		if c.ws.err != nil {
			return 0, c.readError(c.ws.err)
		}
		n, err := c.tcp.(*netStream).readWhenThere(r)
		if err != nil {
			return 0, c.readError(err)
		}
		c.host.bytes.received(n)
		if n = c.unframe(r.store.b[:n]); n > 0 {
			return n, nil
		}
		r.release()
	}
}

// readDescriptor is readLazily for plain MQTT over TCP. It passes PUBACKs to the callback of r and continues to wait.
func (c *Conn) readDescriptor(r *PacketReader) (int, error) {
	for {
		if err := c.desc.wait(); err != nil {
			return 0, c.readError(err)
		}
		n, err := c.tryRead(r)
		if n > 0 || err != nil {
			return n, err
		}
	}
}

// tryRead reads the available bytes into r's buffer without waiting. n is 0 when there were none, or only PUBACKs.
func (c *Conn) tryRead(r *PacketReader) (n int, err error) {
	b := r.acquire()
	n, errno := c.desc.recv(b)
	switch {
	case errno == syscall.EAGAIN:
		r.release()
		return 0, nil
	case errno != 0:
		r.release()
		return 0, c.readError(c.desc.readError(errno))
	case n == 0:
		r.release()
		return 0, c.readError(io.EOF)
	}
	c.host.bytes.received(n)
	rest := r.pubacks(b[:n])
	if len(rest) == 0 {
		r.release()
		return 0, nil
	}
	return copy(b, rest), nil
}

// readWhenThere waits for bytes, then takes a buffer for r and fills it. n is at least 1.
func (s *netStream) readWhenThere(r *PacketReader) (n int, err error) {
	var errno syscall.Errno
	err = s.raw.Read(func(fd uintptr) bool {
		n, errno = recv(fd, r.acquire(), 0)
		if n <= 0 {
			r.release()
		}
		return errno != syscall.EAGAIN
	})
	switch {
	case err != nil:
		return 0, err
	case errno != 0:
		return 0, recvError(errno)
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

// recvError returns the error for a recv that failed.
func recvError(errno syscall.Errno) error {
	return &net.OpError{Op: "read", Net: "tcp", Err: os.NewSyscallError("recv", errno)}
}

// Left reports whether the client has closed the connection. It does not consume received bytes, and an end behind
// unread bytes is not seen.
func (c *Conn) Left() bool {
	c.wmu.Lock()
	defer c.wmu.Unlock()
	return c.fdClosed || isClosedByPeer(c.tcp)
}

// isClosedByPeer reports whether the next read would return the end of an open stream.
func isClosedByPeer(s stream) bool {
	if s.number() == noDescriptor {
		return s.(anyStream).isClosedByPeer()
	}
	var one [1]byte
	n, errno := recv(s.number(), one[:], unix.MSG_PEEK)
	return errno == 0 && n == 0 || errno != 0 && errno != unix.EAGAIN
}
