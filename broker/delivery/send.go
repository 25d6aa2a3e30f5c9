package delivery

import (
	"encoding/binary"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/protocol/limit"
)

// canTake reports whether the client can take an entry of the cursor now.
func (w *worker) canTake(cur *cursor) bool {
	c := cur.client
	if cur.qos > 0 && c.isWindowFull() {
		return false
	}
	return w.hasRoom(c)
}

// maxCopiedBytes is the size up to which a frame is copied into the queue of a socket. Larger frames are shared.
const maxCopiedBytes = 4 << 10

// parkedAfter is how long a socket may accept no bytes before its entries wait in the log, even if its queue has
// space. The queues of 1,000 clients that do not read could take a gigabyte. Filling them would also slow down
// delivery to the other clients.
const parkedAfter = time.Second

// hasRoom reports whether more may be queued for the client's socket. If not, the client is served again when the
// socket has sent its queue.
func (w *worker) hasRoom(c *Subscriber) bool {
	if c.isPaused() {
		return false
	}
	most, which := w.p.connectionBytes()
	if c.Conn.Queued() > 0 && c.Conn.StalledFor() > parkedAfter {
		if w.flush(c); c.Conn.Queued() > 0 {
			w.watchLag(c)
			return false
		}
	}
	if c.Conn.Queued() < most {
		return true
	}
	w.flush(c)
	if c.Conn.Queued() < most {
		return true
	}
	w.p.cfg.Refusals.Add(which)
	w.watchLag(c)
	return false
}

// isFull is the opposite of hasRoom for values, which do not wait for a flush.
func (w *worker) isFull(c *Subscriber) bool {
	return c.isPaused() || c.Conn.Queued() >= w.p.queueRoom()
}

// connectionBytes returns how many bytes may wait for one socket, and the limit that sets it. It is less while the
// queues of all sockets are too large.
func (p *Pool) connectionBytes() (int, limit.Key) {
	l := p.limits.Load()
	if l.OutboundBytes > 0 && p.queuedBytes.Load() > l.OutboundBytes {
		return 1, limit.OutboundBytes
	}
	return int(l.ConnectionBytes), limit.ConnectionBytes
}

// queueRoom is connectionBytes without the limit.
func (p *Pool) queueRoom() int {
	most, _ := p.connectionBytes()
	return most
}

// send queues a frame. cur is nil if the frame is not an entry. A frame that is too large for the client is not sent, see
// maxpacket.go.
func (w *worker) send(c *Subscriber, f *frame.Frame, cur *cursor, seq uint64) {
	if !c.fits(f) {
		w.explainSize(c, f)
		return
	}
	packet, shared := f.Bytes, len(f.Bytes) > maxCopiedBytes
	if f.PacketID > 0 {
		w.scratch = append(w.scratch[:0], f.Bytes...)
		binary.BigEndian.PutUint16(w.scratch[f.PacketID:], w.packetID(c, cur, seq))
		packet, shared = w.scratch, false
	}
	if f.MayCompress {
		c.traceSent(packet)
		c.Conn.QueueCompressed(packet, shared)
	} else {
		c.Queue(packet, shared)
	}
	w.countSent(c, 1, len(f.Bytes), f.Payload)
	w.touch(c)
}

// packetID gives a delivery its place in the window. cur is nil if it is not an entry.
func (w *worker) packetID(c *Subscriber, cur *cursor, seq uint64) uint16 {
	if cur != nil {
		w.mayLag(cur)
		if cur.mayRepeat() {
			cur.details.repeats--
		}
	}
	return c.window.take(cur, seq)
}

// queueControl queues a packet that is not a PUBLISH.
func (w *worker) queueControl(c *Subscriber, packet []byte) {
	c.Queue(packet, false)
	w.sent.add(1, 0, len(packet), 0)
}

// traffic counts what a worker has queued in a round.
type traffic struct{ packets, publishes, bytes, payloadBytes int }

func (t *traffic) add(packets, publishes, bytes, payloadBytes int) {
	*t = traffic{t.packets + packets, t.publishes + publishes, t.bytes + bytes, t.payloadBytes + payloadBytes}
}

// moveTo adds the counts to those of the Pool.
func (t *traffic) moveTo(s *Stats) {
	if t.packets > 0 {
		s.Packets.Add(uint64(t.packets))
		s.Delivered.Add(uint64(t.publishes))
		s.Bytes.Add(uint64(t.bytes))
		s.PayloadBytes.Add(uint64(t.payloadBytes))
		*t = traffic{}
	}
}

// flush sends the bytes queued for the socket and reports whether the socket took everything.
func (w *worker) flush(c *Subscriber) bool {
	done, err := c.Conn.Flush()
	if err != nil {
		_ = c.Conn.Close()
	}
	w.account(c)
	return done && err == nil
}

// account updates the Pool's sum of all queues with the length of c's queue.
func (w *worker) account(c *Subscriber) {
	if waits := int64(c.Conn.Queued()); waits != c.counted {
		w.p.queuedBytes.Add(waits - c.counted)
		c.counted = waits
	}
}

// maxBatchedBytes is the size up to which sharedFrames are sent in a batch. For larger ones, the cost of their own
// system call is small beside that of the data.
const maxBatchedBytes = 2 << 10

// sendBatch collects sends, so that one system call serves up to 32 sockets. It takes the sharedFrames of the sweeps,
// and the bytes queued in a round. A client has at most one send in a batch, and nothing else is sent to it before the
// batch. So nothing overtakes it.
type sendBatch struct {
	*transport.Batch               // nil if the kernel has no such call
	clients          []*Subscriber // the clients of the sends in the batch
}

// openBatches lets the workers send in batches, if the kernel supports it.
func (p *Pool) openBatches() {
	if p.cfg.Alone {
		return
	}
	for _, w := range p.workers {
		if err := w.openBatch(); err != nil {
			p.log.Info("io_uring is not used; each send takes one system call", "why", err)
			for _, w := range p.workers {
				w.closeBatch()
			}
			return
		}
	}
}

// openBatch returns an error if the kernel does not support batches. It is called before the worker runs. The worker
// itself calls closeBatch.
func (w *worker) openBatch() error {
	batch, err := transport.NewBatch()
	if err != nil {
		return err
	}
	w.batch.Batch = batch
	return nil
}

func (w *worker) closeBatch() {
	if b := w.batch.Batch; b != nil {
		w.batch = sendBatch{}
		_ = b.Close()
	}
}

// addShared adds a send of p to the batch, from the client's own copy or from one for all clients. It returns false,
// having done nothing, when p must be sent alone.
func (w *worker) addShared(c *Subscriber, p *sharedFrames, own bool) bool {
	g := &w.batch
	if g.Batch == nil || len(p.bytes) > maxBatchedBytes || !g.Accepts(c.Conn) {
		return false
	}
	held := p.held
	if own || !g.Holds(held) {
		var ok bool
		if held, ok = g.Hold(p.bytes); !ok {
			return false
		}
		if !own {
			p.held = held
		}
	}
	g.Add(c.Conn, held)
	w.addedFor(c)
	return true
}

// addFlush sends the bytes queued for c at the end of a round, in the batch if possible.
func (w *worker) addFlush(c *Subscriber) {
	if g := &w.batch; g.Batch == nil || !g.Accepts(c.Conn) {
		w.flush(c)
		return
	}
	w.batch.AddFlush(c.Conn)
	w.addedFor(c)
}

func (w *worker) addedFor(c *Subscriber) {
	g := &w.batch
	if g.clients = append(g.clients, c); g.Full() {
		w.submit()
	}
}

// submit sends the batch.
func (w *worker) submit() {
	g := &w.batch
	if g.Batch == nil {
		return
	}
	w.p.Stats.Batched.Add(uint64(g.Send()))
	for _, c := range g.clients {
		w.account(c)
	}
	clear(g.clients)
	g.clients = g.clients[:0]
}
