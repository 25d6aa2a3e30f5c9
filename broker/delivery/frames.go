package delivery

import (
	"cmp"
	"encoding/binary"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/storage"
)

const (
	frameSlots = 1024
	frameBytes = 16 << 20 // of all frames that a worker keeps
	frameKinds = 4        // v3.1.1 and v5, QoS 0 and 1
)

// frameCache has the encodings of recent entries, one for each variant. It is direct-mapped. An entry that many
// cursors share is encoded once per worker, and a miss costs one encoding.
type frameCache struct {
	bytes int
	slots [frameSlots]struct {
		entry  *storage.Entry
		frames [frameKinds]frame.Frame
	}
}

// frame returns the encoding of e for a protocol version and QoS, without subscription ids.
func (w *worker) frame(k storage.RoomKey, e *storage.Entry, version, qos byte) *frame.Frame {
	if e.Expiry > 0 && version == frame.V5 { // the frame contains the remaining time
		return new(w.encode(nil, k, e, version, qos, false, nil))
	}
	c := &w.frames
	if c.bytes > cmp.Or(w.frameLimit, frameBytes) {
		*c = frameCache{}
	}
	s := &c.slots[e.Pos%frameSlots]
	if s.entry != e {
		for i := range s.frames {
			c.bytes -= len(s.frames[i].Bytes)
		}
		s.entry = e
		s.frames = [frameKinds]frame.Frame{}
	}
	f := &s.frames[kindOf(version, qos)]
	if f.Bytes == nil {
		*f = w.encode(nil, k, e, version, qos, false, nil)
		c.bytes += len(f.Bytes)
	}
	return f
}

// EmptyCaches frees the encoded frames and the large buffers of all workers. It does not wait for them.
func (p *Pool) EmptyCaches() {
	for _, w := range p.workers {
		w.post(func() {
			w.frames, w.scratch, w.payload, w.compressor = frameCache{}, nil, nil, transport.Compressor{}
			w.plain.FreeBuffer()
		})
	}
}

// SetFrameBytes limits the encoded frames of all workers together; 0 leaves only the limit of each worker.
func (p *Pool) SetFrameBytes(bytes int64) {
	for _, w := range p.workers {
		w.post(func() { w.frameLimit = int(min(bytes/int64(len(p.workers)), frameBytes)) })
	}
}

// FrameBytes returns the size of the encoded frames of all workers. It waits for each worker.
func (p *Pool) FrameBytes() (bytes int64) {
	sizes := make(chan int, 1)
	for _, w := range p.workers {
		w.post(func() { sizes <- w.frames.bytes })
		bytes += int64(<-sizes)
	}
	return bytes
}

// kindOf returns the index of a variant in frameCache.
func kindOf(version, qos byte) byte {
	if version == frame.V5 {
		return 2 + qos
	}
	return qos
}

func (w *worker) encode(dst []byte, k storage.RoomKey, e *storage.Entry, version, qos byte, dup bool, ids []uint32) frame.Frame {
	p := frame.Publish{Topic: entryTopic(k, e.Type), Payload: e.JSON, QoS: qos, Dup: dup, IDs: ids, Text: true}
	if version == frame.V5 {
		w.user = frame.AppendEntryProperties(w.user[:0], e)
		p.User = w.user
		p.Expiry = w.secondsLeft(e)
	}
	return p.Encode(dst, version)
}

// encodeOnce encodes a packet for one send. The frame is valid until the next call.
func (w *worker) encodeOnce(p *frame.Publish, c *Subscriber) frame.Frame {
	if c.isVisitor() {
		p.Payload = w.aliasesFor(c).Mask(p.Payload)
	}
	if c.MaxPacket > 0 || len(p.Payload) > maxCopiedBytes/2 { // its refusal is another packet; the queue shares a large one
		return p.Encode(nil, c.Version)
	}
	f := p.Encode(w.encoded[:0], c.Version)
	if w.encoded = f.Bytes; len(f.Bytes) > maxCopiedBytes {
		w.encoded = nil
	}
	return f
}

// secondsLeft returns the Message Expiry Interval of an entry, 0 = none.
func (w *worker) secondsLeft(e *storage.Entry) uint32 {
	if e.Expiry == 0 {
		return 0
	}
	return uint32(max((e.Expiry-w.p.cfg.Store.Now())/1000, 1))
}

// maxSharedBytes limits the size of sharedFrames. A socket with an empty buffer takes so many bytes at once.
const maxSharedBytes = 64 << 10

// sharedKinds has the sharedFrames of a sweep, one for each kind of frame.
type sharedKinds [frameKinds]sharedFrames

// sharedFrames has the frames of all new entries of a room in one buffer. They are encoded once. The same bytes go to
// one socket after the other, and so stay in the processor's cache. Only a client with a full socket gets a copy.
//
// At QoS 1 each client has its own packet ids. They are written into the buffer right before it is sent, or into the
// client's own copy when one system call sends to many clients.
type sharedFrames struct {
	made    bool
	held    transport.Held // the copy that all clients at QoS 0 share
	bytes   []byte         // empty: these entries are sent frame by frame
	pids    []int          // offsets of the packet ids
	starts  []frameStart   // one for each frame
	longest int            // size of the longest frame
	payload int            // bytes of their payloads
}

// frameStart counts the bytes of sharedFrames that precede a frame.
type frameStart struct{ bytes, payload int }

// suit reports whether the frames exist, and the client takes packets of their size.
func (p *sharedFrames) suit(c *Subscriber) bool {
	return len(p.bytes) > 0 && (c.MaxPacket == 0 || p.longest <= int(c.MaxPacket))
}

func (p *sharedKinds) reset() {
	for i := range p {
		k := &p[i]
		k.made, k.bytes, k.pids, k.starts, k.longest = false, k.bytes[:0], k.pids[:0], k.starts[:0], 0
		k.held, k.payload = transport.Held{}, 0
	}
}

// framesFor returns the new entries of the sweep, encoded for a protocol version and QoS.
func (w *worker) framesFor(k storage.RoomKey, version, qos byte) *sharedFrames {
	p := &w.shared[kindOf(version, qos)]
	if p.made {
		return p
	}
	p.made = true
	for _, e := range w.entries {
		f := w.frame(k, e, version, qos)
		if len(p.bytes)+len(f.Bytes) > maxSharedBytes {
			p.bytes = p.bytes[:0]
			return p
		}
		if f.PacketID > 0 {
			p.pids = append(p.pids, len(p.bytes)+f.PacketID)
		}
		p.starts = append(p.starts, frameStart{len(p.bytes), p.payload})
		p.bytes = append(p.bytes, f.Bytes...)
		p.longest = max(p.longest, len(f.Bytes))
		p.payload += f.Payload
	}
	return p
}

// sendShared sends the new entries of the sweep to the cursor's socket in one send. It returns false, having done
// nothing, when the entries must go the usual way. That is so if other bytes wait for the socket, or if more of the
// client's rooms may be in the sweep. It is also so if the window is too full, or the client needs frames of its own.
func (w *worker) sendShared(cur *cursor) bool {
	c := cur.client
	isInOtherSweeps := len(w.sweeping) > 1 && c.cursors.Len() > 1
	if !cur.matchesAll || cur.mayRepeat() || c.touched || isInOtherSweeps || c.Conn.Queued() > 0 {
		return false
	}
	if c.isVisitor() || c.isPaused() {
		return false
	}
	p := w.framesFor(cur.room.key, c.Version, cur.qos)
	if !p.suit(c) {
		return false
	}
	if cur.qos > 0 {
		c.fitWindow()
		if c.window.free() < len(p.starts) {
			c.takeAcks()
		}
		if c.window.free() < len(p.starts) {
			return false
		}
		for i, at := range p.pids {
			binary.BigEndian.PutUint16(p.bytes[at:], w.packetID(c, cur, w.entries[i].Seq))
		}
	}
	c.traceSent(p.bytes)
	w.countSent(c, len(p.starts), len(p.bytes), p.payload)
	if !w.addShared(c, p, cur.qos > 0) {
		if done, _ := c.Conn.Send(p.bytes); !done { // the reader cleans up a connection that has ended
			w.account(c)
		}
	}
	return true
}
