package transport

import (
	"net"
	"os"
	"syscall"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// sealBatch is how many bytes are framed or encrypted before the socket takes them.
const sealBatch = 64 << 10

// Queue appends b, which contains whole MQTT packets, to the outgoing queue. It neither sends nor blocks. With
// shared, b must not change any more, and Queue may keep a reference instead of a copy: this serves one payload for
// many subscribers. Queue returns false and queues nothing when the connection is closed or closing, or when b
// exceeds the hard limit of the queue. The caller then closes the connection.
func (c *Conn) Queue(b []byte, shared bool) bool { return c.enqueue(b, shared, false) }

// QueueLast is Queue for a packet that no other may follow, such as a DISCONNECT. Call CloseAfterFlush next.
func (c *Conn) QueueLast(b []byte) { c.enqueue(b, false, true) }

func (c *Conn) enqueue(b []byte, shared, isLast bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.reserveLocked(len(b)) {
		return false
	}
	c.pending.add(b, shared)
	if isLast {
		c.open.Store(false)
	}
	return true
}

// reserveLocked counts n bytes as queued. It returns false if the connection or its queue takes no more.
func (c *Conn) reserveLocked(n int) bool {
	if !c.open.Load() || c.queued.Load()+int64(n) > c.host.limit.Load() {
		return false
	}
	c.queued.Add(int64(n))
	return true
}

// Queued returns the number of bytes that the socket has not taken yet. Framing and TLS overhead count for bytes that
// are already framed or encrypted.
func (c *Conn) Queued() int { return int(c.queued.Load()) }

// StalledFor returns how long the socket has taken no bytes while some were waiting; 0 when it is not stalled.
func (c *Conn) StalledFor() time.Duration {
	since := c.stalled.Load()
	if since == 0 {
		return 0
	}
	return max(clock.Since(c.host.began)-time.Duration(since), 1)
}

// Flush sends the queue, with one system call if possible, and never blocks. done=false without an error means that
// the socket is full, or that a packet is being compressed. The function of SetOnWritable is then called once when all
// bytes are sent; until then Flush returns false at once. After an error the connection is closed.
func (c *Conn) Flush() (done bool, err error) {
	c.wmu.Lock()
	defer c.wmu.Unlock()
	return c.flush(true)
}

// Send is Queue, with a copy of b, and Flush. If the queue is empty and there is no TLS, it passes b directly to the
// socket. It then copies only the bytes that the socket does not take. This serves one piece of memory for many
// subscribers. When the connection is closed or closing, or its queue is full, Send sends nothing and returns
// net.ErrClosed.
func (c *Conn) Send(b []byte) (done bool, err error) {
	c.wmu.Lock()
	defer c.wmu.Unlock()
	if c.direct(b) {
		return c.sendDirect(b)
	}
	if !c.Queue(b, false) {
		return false, net.ErrClosed
	}
	return c.flush(true)
}

// direct reports whether the socket can get b without a copy: nothing is queued, there is no TLS, and b needs at most
// one frame. The caller holds wmu.
func (c *Conn) direct(b []byte) bool {
	isIdle := c.tls == nil && !c.sending && c.queued.Load() == 0 && c.open.Load()
	return isIdle && (c.ws == nil || c.ws.framing.isOneMessage(b))
}

// sendDirect sends b, with a frame header on WebSocket. The caller holds wmu, and the queue is empty.
func (c *Conn) sendDirect(b []byte) (bool, error) {
	var header []byte
	if c.ws != nil {
		header = appendFrameHeader(c.header[:0], opBinary, len(b))
	}
	n, errno := c.sendTwo(header, b)
	c.host.bytes.sent(n)
	return c.sentDirect(header, b, n, errno)
}

// sentDirect handles the result of sending header and b: n bytes were taken, or errno says why none. The caller holds
// wmu.
func (c *Conn) sentDirect(header, b []byte, n int, errno syscall.Errno) (bool, error) {
	if errno != 0 && errno != syscall.EAGAIN {
		c.abandon()
		return false, c.sendError(errno)
	}
	if n == len(header)+len(b) {
		return true, nil
	}
	if n < len(header) {
		c.wire.add(header[n:], false)
		n = len(header)
	}
	c.wire.add(b[n-len(header):], false)
	c.queued.Add(int64(c.wire.n))
	c.updateStall(true)
	c.startSending(true)
	return false, nil
}

// flush is Flush for a caller that holds wmu. want requests the call of onWritable.
func (c *Conn) flush(want bool) (bool, error) {
	for {
		if c.sending {
			if c.closed() { // the background goroutine will notice it soon
				return false, net.ErrClosed
			}
			c.want = c.want || want
			return false, nil
		}
		if c.wire.head == nil {
			more, err := c.fill()
			if err != nil {
				c.abandon() // TLS can fail too, after it wrote an alert
				return false, err
			}
			if !more {
				return true, nil
			}
			if c.wire.head == nil {
				c.startSending(want)
				return false, nil
			}
		}
		if err := c.sendNow(); err != nil {
			c.abandon()
			return false, err
		}
		if c.wire.head != nil {
			c.startSending(want)
			return false, nil
		}
	}
}

// single moves queued bytes to wire, as flush does, and returns them if they are one piece of memory. It returns nil
// otherwise; the caller then uses flush. The caller holds wmu.
func (c *Conn) single() []byte {
	if c.sending || c.fdClosed {
		return nil
	}
	if c.wire.head == nil {
		if more, err := c.fill(); err != nil || !more {
			return nil // flush gets the same result
		}
	}
	if c.wire.head == nil || c.wire.head.next != nil {
		return nil
	}
	return c.wire.head.b
}

// finishSingle completes the send of the bytes from single: the socket took n bytes, or errno says why none.
func (c *Conn) finishSingle(n int, errno syscall.Errno) (bool, error) {
	if errno != 0 && errno != syscall.EAGAIN {
		c.abandon()
		return false, c.sendError(errno)
	}
	whole := n == len(c.wire.head.b)
	c.wire.advance(n)
	c.queued.Add(-int64(n))
	c.updateStall(n > 0)
	if whole {
		return c.flush(true)
	}
	c.startSending(true)
	return false, nil
}

// startSending starts the background goroutine that sends wire. The caller holds wmu, and no such goroutine runs.
func (c *Conn) startSending(want bool) {
	c.want = want
	c.sending = true
	before := c.sendingDone
	c.sendingDone = make(chan struct{})
	go c.sendInBackground(before, c.sendingDone)
}

// closed reports whether Close has been called.
func (c *Conn) closed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state == stateClosed
}

// sendInBackground sends wire as the socket takes it. It ends when nothing is left or the connection is closed. before is the
// channel of the previous background goroutine, which may still run onWritable.
func (c *Conn) sendInBackground(before, done chan struct{}) {
	defer func() {
		if v := recover(); v != nil {
			c.host.panicked(c, v)
			_ = c.Close()
		}
		if before != nil {
			<-before
		}
		close(done)
	}()
	for {
		var err error
		if c.wire.head == nil {
			c.deflateFirst()
		} else {
			err = c.sendWait()
		}
		c.wmu.Lock()
		more := c.wire.head != nil
		if err == nil && !more {
			more, err = c.fill()
		}
		if err == nil && more {
			c.wmu.Unlock()
			continue
		}
		c.sending = false
		want := c.want && err == nil && !c.finDone
		c.want = false
		if err != nil {
			c.abandon()
		}
		c.wmu.Unlock()
		if fn := c.onWritable.Load(); want && fn != nil {
			(*fn)()
		}
		return
	}
}

// fill moves queued bytes to the empty wire, framed and encrypted. It returns false when there is nothing to send.
// If it returns true and wire is still empty, deflateFirst must run next. The caller holds wmu.
func (c *Conn) fill() (bool, error) {
	for {
		c.mu.Lock()
		if c.state == stateClosed {
			c.mu.Unlock()
			return false, net.ErrClosed
		}
		if c.sealed.head != nil {
			c.wire.take(&c.sealed)
			c.mu.Unlock()
			return true, nil
		}
		if c.tls == nil && c.ws == nil {
			c.wire.take(&c.pending)
		}
		if c.ws != nil && c.ws.framed.head != nil && c.ws.framed.head.mustDeflate {
			c.mu.Unlock()
			return true, nil
		}
		closing := c.state == stateClosing
		batch := c.cutBatchLocked()
		c.mu.Unlock()

		switch {
		case c.wire.head != nil:
			return true, nil
		case batch.head != nil:
			if err := c.wrap(&batch); err != nil {
				return false, err
			}
		case !closing || c.finDone:
			return false, nil
		case !c.tailDone:
			c.tailDone = true
			if err := c.wrapTail(); err != nil {
				return false, err
			}
		default:
			c.finDone = true
			_ = c.tcp.CloseWrite()
			return false, nil
		}
		if c.wire.head != nil {
			return true, nil
		}
	}
}

// cutBatchLocked removes the next bytes from the queue, usually about sealBatch. On WebSocket it returns frames.
// The caller holds wmu and mu.
func (c *Conn) cutBatchLocked() queue {
	switch {
	case c.ws == nil:
		return c.pending.cut(sealBatch)
	case c.ws.framed.head != nil:
		return c.cutFramedLocked()
	}
	return c.cutFramesLocked()
}

// cutFramesLocked removes about sealBatch bytes from pending, and returns them as frames.
func (c *Conn) cutFramesLocked() queue {
	before := c.pending.n
	frames := c.ws.framing.cutFrames(&c.pending, &c.ws.header)
	c.queued.Add(int64(frames.n + c.pending.n - before)) // the headers
	return frames
}

// wrap moves a batch to wire. With TLS it encrypts the batch instead, and the records arrive in sealed.
func (c *Conn) wrap(batch *queue) error {
	if c.tls == nil {
		c.wire.take(batch)
		return nil
	}
	var err error
	for chunk := batch.head; chunk != nil && err == nil; chunk = chunk.next {
		_, err = c.tls.Write(chunk.b)
	}
	c.queued.Add(-int64(batch.drop()))
	return err
}

// wrapTail writes the last bytes of a closing connection: the close frame and close_notify.
func (c *Conn) wrapTail() error {
	if c.ws != nil {
		if err := c.wrapControl(c.ws.closeFrame); err != nil {
			return err
		}
	}
	if c.tls != nil {
		return c.tls.CloseWrite()
	}
	return nil
}

func (c *Conn) wrapControl(frame []byte) error {
	if c.tls != nil {
		_, err := c.tls.Write(frame)
		return err
	}
	c.queued.Add(int64(len(frame)))
	c.wire.add(frame, false)
	return nil
}

// control sends a ping or pong. It skips the frame while the socket is full, because the client has earlier bytes to
// read.
func (c *Conn) control(frame []byte) {
	c.wmu.Lock()
	defer c.wmu.Unlock()
	if c.stalled.Load() != 0 {
		return
	}
	c.mu.Lock()
	if c.reserveLocked(len(frame)) {
		c.ws.framed.add(frame, false)
	}
	c.mu.Unlock()
	_, _ = c.flush(false)
}

// seal queues the records that tls.Conn writes. Only tls.Conn calls it, under its lock.
func (c *Conn) seal(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == stateClosed {
		return 0, net.ErrClosed
	}
	c.queued.Add(int64(len(p)))
	c.sealed.add(p, false)
	return len(p), nil
}

// sendNow sends as much of wire as the socket takes now. The caller holds wmu, which keeps the descriptor open. So
// the call needs neither the runtime's reference to the descriptor nor its poller.
func (c *Conn) sendNow() error {
	if c.fdClosed {
		return net.ErrClosed
	}
	c.waiting, c.sendErr = false, 0
	c.sendOnce(c.fd)
	if c.sendErr != 0 {
		return c.sendError(c.sendErr)
	}
	return nil
}

func (c *Conn) sendError(errno syscall.Errno) error {
	return &net.OpError{
		Op: "write", Net: "tcp", Addr: net.TCPAddrFromAddrPort(c.remote), Err: os.NewSyscallError("send", errno),
	}
}

// sendOnce sends what the socket takes. With waiting, the runtime calls it and holds a reference to the descriptor;
// the result false makes the runtime wait for room. The first attempt must run under that reference: otherwise a
// readiness event before it would be lost.
func (c *Conn) sendOnce(fd uintptr) bool {
	progress := false
	for c.wire.head != nil {
		n, asked, errno := c.sendWire(fd)
		if errno == syscall.EAGAIN {
			break
		}
		if errno != 0 {
			c.sendErr = errno
			return true
		}
		progress = true
		c.host.bytes.sent(n)
		c.wire.advance(n)
		c.queued.Add(-int64(n))
		if n < asked {
			break // the socket is full; another attempt would return EAGAIN
		}
	}
	c.updateStall(progress)
	return progress || !c.waiting || c.wire.head == nil
}

// updateStall updates the time since which the socket takes no bytes. progress means that the last send took some.
func (c *Conn) updateStall(progress bool) {
	switch {
	case c.wire.head == nil:
		c.stalled.Store(0)
	case progress || c.stalled.Load() == 0:
		c.stalled.Store(max(int64(clock.Since(c.host.began)), 1))
	}
}

// abandon drops wire after an error and closes the connection. The caller holds wmu, and no background goroutine
// runs.
func (c *Conn) abandon() {
	c.queued.Add(-int64(c.wire.drop()))
	if c.markClosed() {
		c.fdClosed = true
		_ = c.closeSocket()
	}
	c.stalled.Store(0) // the last send may have set it after markClosed
}
