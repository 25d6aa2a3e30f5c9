package transport

import (
	"bytes"
	"sync/atomic"

	"github.com/klauspost/compress/flate"
)

const (
	streamEffort = 7 // lower levels forget their window at each write below 128 bytes
	// streamHistory is how many bytes a Stream keeps for a Compressor that has served another Stream meanwhile. It
	// covers about twenty chat messages.
	streamHistory = 4 << 10
	// flushMark ends the output of each flush. It is left out at the end of a WebSocket message.
	flushMark = "\x00\x00\xff\xff"
)

// windowID identifies the bytes that an inflater or compressor has seen last. 0 means bytes that no Block refers to.
type windowID uint64

var lastWindowID atomic.Uint64

// Stream is a compressed stream of packets that many connections share. It must be used by one goroutine.
//
// A Block refers to the earlier ones since the last Restart, so a connection can only join at a restart. Uncompressed
// messages do not touch the window of a client, and may pass between two blocks.
type Stream struct {
	Framing Framing // of all its readers

	window  windowID // after the newest Block
	history []byte   // the newest packets since the restart
}

// Restart makes the next Block independent of the earlier ones.
func (s *Stream) Restart() { s.window, s.history = 0, s.history[:0] }

// Block contains some packets of a Stream in compressed form.
type Block struct {
	before, after windowID // of a client; before is 0 at a restart
	messages      []deflated
}

// deflated is the payload of a compressed WebSocket message, including its flushMark.
type deflated struct {
	bytes []byte
	size  int // when inflated
}

// Compressor compresses for any number of streams, and allocates about 1 MB at its first use. It must be used by one
// goroutine.
type Compressor struct {
	deflater *deflater
	window   windowID
}

// Append compresses whole packets as the next Block of s.
func (z *Compressor) Append(s *Stream, packets []byte) Block {
	if z.deflater == nil {
		z.deflater = newDeflater(streamEffort)
	}
	if s.window == 0 || s.window != z.window {
		z.deflater.reset(s.history)
	}
	b := Block{before: s.window, after: windowID(lastWindowID.Add(1)), messages: z.deflater.deflate(s.Framing, packets)}
	s.window, z.window = b.after, b.after

	packets = packets[max(len(packets)-streamHistory, 0):]
	dropped := max(len(s.history)+len(packets)-streamHistory, 0)
	s.history = append(append(s.history[:0], s.history[dropped:]...), packets...)
	return b
}

// Frames contains consecutive blocks as WebSocket frames.
type Frames struct {
	before, after windowID
	bytes         []byte
}

// Frames returns the frames for one or more consecutive blocks of s.
func (s *Stream) Frames(blocks []Block) Frames {
	var messages []deflated
	for _, b := range blocks {
		messages = append(messages, b.messages...)
	}
	return Frames{blocks[0].before, blocks[len(blocks)-1].after, s.Framing.frameDeflated(messages)}
}

// frameDeflated returns the frames for consecutive messages, and joins the messages as far as f allows.
func (f Framing) frameDeflated(messages []deflated) []byte {
	most := 0
	for _, m := range messages {
		most += headroom + len(m.bytes)
	}
	frames := make([]byte, 0, most)
	for len(messages) > 0 {
		n, size, length := 0, 0, 0
		for ; n < len(messages) && (n == 0 || size+messages[n].size <= int(f.limit)); n++ {
			size, length = size+messages[n].size, length+len(messages[n].bytes)
		}
		frames = appendFrameHeader(frames, opBinary|flagCompressed, length-len(flushMark))
		for _, m := range messages[:n] {
			frames = append(frames, m.bytes...)
		}
		frames, messages = frames[:len(frames)-len(flushMark)], messages[n:]
	}
	return frames
}

// deflater is a flate.Writer with its output.
type deflater struct {
	writer *flate.Writer
	out    bytes.Buffer
}

func newDeflater(level int) *deflater {
	writer, _ := flate.NewWriter(nil, level) // fails only for an unknown level
	return &deflater{writer: writer}
}

// reset replaces the window by history.
func (z *deflater) reset(history []byte) { z.writer.ResetDict(&z.out, history) }

// deflate compresses packets into the messages that f cuts from them.
func (z *deflater) deflate(f Framing, packets []byte) (messages []deflated) {
	for len(packets) > 0 {
		size := f.messageSize(&queue{head: &chunk{b: packets}, n: len(packets)})
		_, _ = z.writer.Write(packets[:size]) // a buffer does not fail
		_ = z.writer.Flush()
		messages, packets = append(messages, deflated{bytes.Clone(z.out.Bytes()), size}), packets[size:]
		z.out.Reset()
	}
	return messages
}
