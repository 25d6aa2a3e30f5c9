package transport

import (
	"fmt"
	"net"
	"os"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	// A compressed byte can stand for 1,000 bytes of packets. Output up to freeRatio times the input, which chat
	// does not reach, is not rate-limited. Beyond it, all clients of a handler share excessPerSecond.
	freeRatio       = 16
	excessPerSecond = 8 << 20
	maxCredit       = freeRatio * (32 << 10) // the flate reader may hold back the output of 32 KiB of input

	lightInput = 1 << 10 // the poller inflates at most this many bytes of a read; more get a goroutine
)

// beginInflating keeps the bytes behind the header of a compressed message for readInflated.
func (ws *wsConn) beginInflating(rest []byte) {
	z := inflaters.Get().(*inflater)
	ws.inflater, z.unread = z, z.buf[:copy(z.buf[:], rest)]
}

// endInflating frees the inflater, if the connection has one. Only the reader may call it.
func (c *Conn) endInflating() {
	if c.ws != nil && c.ws.inflater != nil {
		c.ws.inflater.free()
		c.ws.inflater = nil
	}
}

// isHeavyToRead reports whether the next readOnce may take too long for the poller.
func (c *Conn) isHeavyToRead() bool {
	if c.ws == nil || c.ws.inflater == nil {
		return false
	}
	z := c.ws.inflater
	return c.ws.credit < 0 || len(z.unread)+len(z.in) > lightInput
}

// readInflated is readOnce while the connection has an inflater. A call either reads from the socket, or decodes what
// an earlier call has read. The inflater is freed when nothing is left between two messages.
func (c *Conn) readInflated(p []byte) (n int, err error) {
	z := c.ws.inflater
	hasInput := func() bool { return z.hasWork() || len(z.unread) > 0 }
	if !hasInput() {
		n, err = c.readSocket(z.buf[:])
		if n > 0 {
			z.unread, err = z.buf[:n], nil // the next read returns the error again
		}
		return 0, err
	}
	if c.ws.credit < 0 {
		time.Sleep(c.host.excess.ReserveN(clock.Now(), int(-c.ws.credit)).DelayFrom(clock.Now()))
		c.ws.credit = 0
		if c.isInterrupted() { // a stopping node must not wait for the rest
			return 0, os.ErrDeadlineExceeded
		}
	}
	if !c.open.Load() {
		return 0, net.ErrClosed
	}
	for n < len(p) && hasInput() && c.readErr == nil {
		if z.hasWork() {
			n += c.inflate(p[n:])
		} else {
			n += c.unframeUnread(p[n:])
		}
	}
	if !hasInput() && !c.ws.frames.isCompressed {
		c.endInflating()
	}
	return n, nil
}

// unframeUnread passes the next compressed payload to the inflater, or copies the next uncompressed payload to p.
func (c *Conn) unframeUnread(p []byte) int {
	ws, z := c.ws, c.ws.inflater
	some, isCompressed := z.unread, ws.frames.isCompressed
	if !isCompressed {
		some = some[:min(len(some), len(p))]
	}
	n, used := c.unframe(some)
	z.unread = z.unread[used:]
	if !isCompressed {
		return copy(p, some[:n])
	}
	z.feed(some[:n], !ws.frames.isCompressed)
	ws.credit = min(ws.credit+freeRatio*int32(n), maxCredit)
	if ws.frames.isCompressed && ws.onPart != nil {
		ws.onPart(n) // on a slow link, the output may come too late for the keep-alive
	}
	return 0
}

// inflate copies output of the inflater to p. It closes the connection if the message is damaged or too large.
func (c *Conn) inflate(p []byte) int {
	ws := c.ws
	n, err := ws.inflater.read(p)
	ws.credit -= int32(n)
	switch {
	case err != nil:
		c.endReading(protocolError("compressed message is damaged: " + err.Error()))
	case ws.inflater.size > ws.frames.limit:
		reason := fmt.Sprintf("inflated message is above the limit %d", ws.frames.limit)
		c.endReading(&frameError{code: CloseTooLarge, err: ErrFrameTooLarge, reason: reason})
	}
	return n
}
