//go:build !portable

package transport

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// parking is the part of a Conn that lets it wait without a goroutine.
//
// An idle connection is parked: no goroutine waits for it. The poller reads its bytes, also through TLS and WebSocket.
// It handles PUBACKs, which are most packets of a subscriber, and other packets that need no waiting. For all other
// packets it starts a goroutine, which may block.
type parking struct {
	desc   *descriptor          // Conn.tcp as its concrete type; nil for an anyStream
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
	n, err := c.tryRead(r)
	r.wr = n
	if n > 0 || !errors.Is(err, errWouldBlock) {
		return false // the next read returns the error
	}
	c.reader = r
	return true
}

// isParked reports whether the poller waits for the client's bytes.
func (c *Conn) isParked() bool { return c.desc != nil && c.desc.isParked() }

// isInterrupted reports whether the connection is closed, or its read deadline has passed.
func (c *Conn) isInterrupted() bool { return c.desc != nil && c.desc.isInterrupted() }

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
	for range readsInARow {
		if c.isHeavyToRead() {
			break
		}
		n, err := c.readOnce(buf)
		if rest := c.reader.offer(buf[:n]); len(rest) > 0 {
			c.awakeFor(rest)
			return
		}
		if err != nil && !errors.Is(err, errWouldBlock) {
			c.awakeForError(err)
			return
		}
		if err != nil && c.desc.park() { // Before errWouldBlock, TLS may hold further records.
			return
		}
	}
	c.awake()
}

// awakeForError starts the reader, whose next read repeats the error. If the client has left, it takes its turn.
func (c *Conn) awakeForError(err error) {
	if errors.Is(err, io.EOF) || c.desc.isEnding() {
		c.desc.poll.ends.add(func() { c.run(c.next) })
		return
	}
	c.awake()
}

// typeSubscribe is the upper half of the first byte of a SUBSCRIBE.
const typeSubscribe = 0x80

// awakeFor starts the reader for bytes that the poller could not handle. A whole SUBSCRIBE waits for its turn
// first. Part of one does not, since a slow client would keep that turn from others.
func (c *Conn) awakeFor(rest []byte) {
	r := c.reader
	if rest[0]&0xf0 != typeSubscribe || !HasWholePacket(rest) {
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
// false and does nothing for all but plain MQTT over TCP, since other bytes cannot be decoded without consuming them.
func (c *Conn) AwaitFirst(f func(head []byte, start func())) bool {
	if c.desc == nil || c.tls != nil || c.ws != nil {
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
		if c.desc.isInterrupted() {
			c.awake()
			return
		}
	}
}

// readLazily waits for bytes, then takes a buffer for r and fills it. So a waiting connection holds no buffer. It
// passes PUBACKs to the callback of r and continues to wait.
func (c *Conn) readLazily(r *PacketReader) (int, error) {
	if c.desc == nil {
		return c.readAny(r)
	}
	c.setReading(true)
	defer c.setReading(false)
	for {
		n, err := c.tryRead(r)
		if n > 0 {
			return n, nil
		}
		if !errors.Is(err, errWouldBlock) {
			return 0, c.readError(err)
		}
		c.desc.wait()
	}
}

// tryRead reads the available bytes into r's buffer, without the PUBACKs at their start. If nothing is left, it
// releases the buffer and returns an error, such as errWouldBlock.
func (c *Conn) tryRead(r *PacketReader) (int, error) {
	r.release()
	for {
		b := r.acquire()
		n, err := c.readOnce(b)
		if rest := r.pubacks(b[:n]); len(rest) > 0 {
			return copy(b, rest), nil
		}
		if err != nil {
			r.release()
			return 0, err
		}
	}
}

// readStream reads the bytes below TLS and WebSocket. A descriptor returns errWouldBlock instead of waiting.
func (c *Conn) readStream(p []byte) (n int, err error) {
	if c.desc != nil {
		n, err = c.desc.readNow(p)
	} else {
		n, err = c.tcp.Read(p)
	}
	c.host.bytes.received(n)
	return n, err
}

// awaitBytes waits after errWouldBlock until a read may have another result.
func (c *Conn) awaitBytes() { c.desc.wait() }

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
	return isAtEnd(s.number())
}

// hasLeft is isClosedByPeer for a connection that no Conn has taken yet.
func hasLeft(conn net.Conn) (left bool) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return anyStream{conn}.isClosedByPeer()
	}
	raw, err := tcp.SyscallConn()
	return err != nil || raw.Control(func(fd uintptr) { left = isAtEnd(fd) }) != nil || left
}

func isAtEnd(fd uintptr) bool {
	var one [1]byte
	n, errno := recv(fd, one[:], unix.MSG_PEEK)
	return (errno == 0 && n == 0) || (errno != 0 && errno != unix.EAGAIN)
}
