package transport

import (
	"net/url"
	"strconv"
)

const (
	// maxJoined limits a WebSocket message of several packets. Swift's mqtt-nio refuses larger frames by default.
	maxJoined = 16 << 10
	// minPart and maxPart bound the size that a client asks for with ?part=.
	minPart = 256
	maxPart = 64 << 10
)

// Framing decides where the WebSocket messages to one client end. Each message is one frame.
type Framing struct {
	limit  int32 // bytes in a message
	splits bool  // a message may end inside a packet; otherwise a packet above limit gets a message of its own
}

// framingOf returns the framing that the query of a handshake asks for. A browser sees only whole messages, so on a
// slow link it needs small ones to notice that bytes arrive.
func framingOf(query url.Values) Framing {
	part, err := strconv.Atoi(query.Get("part"))
	if err != nil || part <= 0 {
		return Framing{limit: maxJoined}
	}
	return Framing{limit: int32(min(max(part, minPart), maxPart)), splits: true}
}

// isOneMessage reports whether the packets in b may share a message.
func (f Framing) isOneMessage(b []byte) bool {
	if len(b) <= int(f.limit) {
		return true
	}
	length, size, _ := remainingLength(b[1:])
	return !f.splits && 1+size+length == len(b)
}

// cutFrames removes about sealBatch bytes from the front of packets, and returns them as frames. Bytes that fit into
// one message are not copied. header is scratch memory.
func (f Framing) cutFrames(packets *queue, header *[headroom]byte) (frames queue) {
	for packets.n > 0 && frames.n < sealBatch {
		size := f.messageSize(packets)
		if size == packets.n && frames.n == 0 {
			frames.take(packets)
			frames.prepend(appendFrameHeader(header[:0], opBinary, size))
			break
		}
		frames.add(appendFrameHeader(header[:0], opBinary, size), false)
		frames.takeFront(packets, size)
	}
	return frames
}

// messageSize returns how many bytes at the front of packets make the next message.
func (f Framing) messageSize(packets *queue) int {
	limit := int(f.limit)
	if f.splits || packets.n <= limit {
		return min(packets.n, limit)
	}
	size := 0
	for c, at := packets.head, 0; size < limit; {
		for at >= len(c.b) {
			c, at = c.next, at-len(c.b)
		}
		next := packetSize(c, at)
		if size > 0 && size+next > limit {
			break
		}
		size, at = size+next, at+next
	}
	return min(size, packets.n)
}

// packetSize returns the size of the packet that starts at c.b[at]. Its fixed header may continue in later chunks.
func packetSize(c *chunk, at int) int {
	var header [5]byte
	n := copy(header[:], c.b[at:])
	for c = c.next; c != nil && n < len(header); c = c.next {
		n += copy(header[n:], c.b)
	}
	length, size, _ := remainingLength(header[1:n])
	return 1 + size + length
}
