package transport

import (
	"bytes"
	"sync"

	"github.com/klauspost/compress/flate"
)

// leastCompressed is the size from which QueueCompressed compresses a packet. A smaller one fits in a TCP segment.
const leastCompressed = 1 << 10

var packetDeflaters = sync.Pool{New: func() any { return newDeflater(flate.BestSpeed) }}

// Deflates reports whether the client has agreed to compression. If so, it can read a Stream with the returned Framing.
func (c *Conn) Deflates() (Framing, bool) {
	if c.ws == nil {
		return Framing{}, false
	}
	return c.ws.framing, c.ws.frames.mayBeCompressed
}

// CanInflate reports whether b is a restart, or follows the last compressed bytes that were queued. The client must
// have agreed to compression.
//
// CanInflate, QueueFrames and QueueCompressed must be called by one goroutine.
func (c *Conn) CanInflate(b *Block) bool { return b.before == 0 || b.before == c.ws.window }

// QueueFrames is Queue for the frames of a Stream. CanInflate must be true for their first block.
func (c *Conn) QueueFrames(f *Frames) bool {
	if f.before != 0 && f.before != c.ws.window {
		panic("transport: the client cannot inflate these frames") // it would show other text than was sent
	}
	return c.queueFramed(f.bytes, f.after, false)
}

// QueueCompressed is Queue for a packet without secrets. If the packet is long and the client has agreed to
// compression, the background goroutine of the Conn compresses it, so the caller spends no time on that.
func (c *Conn) QueueCompressed(packet []byte, shared bool) bool {
	if _, ok := c.Deflates(); !ok || len(packet) < leastCompressed {
		return c.Queue(packet, shared)
	}
	if !shared {
		packet = bytes.Clone(packet)
	}
	return c.queueFramed(packet, 0, true)
}

// queueFramed queues frames, or a packet that is still to be compressed. window is the client's window after them.
func (c *Conn) queueFramed(b []byte, window windowID, mustDeflate bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.reserveLocked(len(b)) {
		return false
	}
	c.framePendingLocked()
	c.ws.window = window
	if mustDeflate {
		c.ws.framed.share(b).mustDeflate = true
	} else {
		c.ws.framed.add(b, true)
	}
	return true
}

// framePendingLocked moves all pending packets behind the frames that wait.
func (c *Conn) framePendingLocked() {
	for c.pending.n > 0 {
		frames := c.cutFramesLocked()
		c.ws.framed.takeFront(&frames, frames.n)
	}
}

// cutFramedLocked removes about sealBatch bytes of the frames that wait, up to the first packet that is still to be
// compressed. They may end within a frame, since all other frames are queued behind them.
func (c *Conn) cutFramedLocked() (frames queue) {
	if c.pending.n <= sealBatch {
		c.framePendingLocked() // so that they share a send and a TLS record
	}
	framed := &c.ws.framed
	for framed.head != nil && !framed.head.mustDeflate && frames.n < sealBatch {
		some := framed.cut(1)
		frames.take(&some)
	}
	return frames
}

// deflateFirst replaces the first packet of the queue by its compressed frames. The background goroutine calls it,
// without a lock.
func (c *Conn) deflateFirst() {
	var packet []byte
	c.mu.Lock()
	if c.state != stateClosed {
		packet = c.ws.framed.head.b
	}
	c.mu.Unlock()

	frames := c.host.deflate(c.ws.framing, packet)

	c.mu.Lock()
	defer c.mu.Unlock()
	if framed := &c.ws.framed; c.state != stateClosed {
		framed.head.b, framed.head.mustDeflate = frames, false
		framed.n += len(frames) - len(packet)
		c.queued.Add(int64(len(frames) - len(packet)))
	}
}

// deflate returns the frames of a packet that is compressed separately. Each deflater takes a megabyte, so only one
// runs for each processor.
func (h *host) deflate(f Framing, packet []byte) []byte {
	h.deflaters <- struct{}{}
	defer func() { <-h.deflaters }()
	z := packetDeflaters.Get().(*deflater)
	defer packetDeflaters.Put(z)
	z.reset(nil)
	return f.frameDeflated(z.deflate(f, packet))
}
