package transport

import (
	"errors"
	"syscall"
)

const (
	// batchSends is the number of sends in one system call. The call keeps a processor from other goroutines.
	batchSends = 32
	batchBytes = batchSends * (2 << 10) // total size of the pieces held for one call
	batchFew   = 3                      // up to this many are sent one by one: the batch call costs as much
)

// Batch sends to many connections with one system call, where the kernel offers it (io_uring, Linux 5.17). It must be
// used by one goroutine.
type Batch struct {
	ring  *ring
	sends []batched
	bytes []byte // memory of the held pieces
	era   uint64 // counts calls of Send; a Held of an earlier era is no longer valid
	each  func(user uint64, n int, errno syscall.Errno)
}

// batched is one send: either a piece, or the queue of the connection.
type batched struct {
	c *Conn
	h Held // the zero value means: send the queue
	// out is the memory that the socket gets without a copy. While it is set, wmu is held. It is nil when the send
	// goes through Conn.Send or Conn.Flush, and after the send.
	out  []byte
	sent int  // bytes that the socket took of out
	own  bool // send through Conn.Send or Conn.Flush
}

// Held is a piece of memory that a Batch keeps. It has a frame header for connections that use frames.
type Held struct {
	framed []byte
	header int
	era    uint64
}

// Bytes returns the piece. The caller may change it until the first Add.
func (h Held) Bytes() []byte { return h.framed[h.header:] }

// NewBatch returns an error where the kernel does not support io_uring or refuses it. The caller then uses Conn.Send.
func NewBatch() (*Batch, error) {
	r, err := newRing(batchSends)
	if err != nil {
		return nil, err
	}
	if err := r.probe(); err != nil {
		return nil, errors.Join(err, r.close())
	}
	b := &Batch{ring: r, sends: make([]batched, 0, batchSends), bytes: make([]byte, 0, batchBytes), era: 1}
	b.each = func(user uint64, n int, errno syscall.Errno) { b.sends[user].handleResult(n, errno) }
	return b, nil
}

// Full reports whether the batch takes no more sends before the next Send.
func (b *Batch) Full() bool { return len(b.sends) == cap(b.sends) }

// Hold copies a piece and keeps it until the next Send. ok is false when the batch has no memory left for it.
func (b *Batch) Hold(p []byte) (h Held, ok bool) {
	at := len(b.bytes)
	if at+headroom+len(p) > cap(b.bytes) {
		return Held{}, false
	}
	framed := appendFrameHeader(b.bytes[at:at], opBinary, len(p))
	h = Held{header: len(framed), era: b.era}
	h.framed = append(framed, p...)
	b.bytes = b.bytes[:at+len(h.framed)]
	return h, true
}

// Holds reports whether h is still valid. Send invalidates it.
func (b *Batch) Holds(h Held) bool { return h.era == b.era }

// Add adds a send of h to c. The batch must not be full. Add works like Conn.Send, but a full queue closes the
// connection. Add saves time only where Accepts returns true.
func (b *Batch) Add(c *Conn, h Held) { b.sends = append(b.sends, batched{c: c, h: h}) }

// Accepts reports whether sends to c can share a system call. With TLS each connection has its own bytes, so they
// cannot.
func (b *Batch) Accepts(c *Conn) bool { return c.canBatch() }

func (c *Conn) canBatch() bool { return c.tls == nil && c.fd != noDescriptor }

// AddFlush adds a send with the effect of Conn.Flush.
func (b *Batch) AddFlush(c *Conn) { b.sends = append(b.sends, batched{c: c}) }

// Send executes the added sends and invalidates the held pieces. One system call serves all connections whose sockets
// can take the bytes without a copy. An error closes the connection that it concerns. Send returns the number of
// sends that shared the call.
func (b *Batch) Send() (together int) {
	direct := 0
	for i := range b.sends {
		if b.sends[i].begin() {
			direct++
		}
	}
	if direct > batchFew {
		together = direct - b.sendDirect()
	}
	for i := range b.sends {
		if s := &b.sends[i]; s.out != nil {
			s.sendAlone()
		}
	}
	for i := range b.sends { // these may take longer; no lock is held any more
		if s := &b.sends[i]; s.own {
			s.sendByConn()
		}
	}
	b.countSent()
	clear(b.sends)
	b.sends, b.bytes = b.sends[:0], b.bytes[:0]
	b.era++
	return together
}

// sendDirect executes the direct sends with one call. It returns how many the kernel did not process.
func (b *Batch) sendDirect() (left int) {
	for i := range b.sends {
		if s := &b.sends[i]; s.out != nil {
			b.ring.add(s.c.fd, s.out, uint64(i))
		}
	}
	left, _ = b.ring.submit(b.each)
	return left
}

// begin looks for bytes that the socket can get without a copy, and then keeps wmu locked. It never waits for a lock:
// the holder may take long, and the batch holds locks of other connections.
func (s *batched) begin() bool {
	c := s.c
	if c.canBatch() && c.wmu.TryLock() {
		switch {
		case s.h.framed == nil:
			s.out = c.single()
		case !c.direct(s.h.Bytes()):
		case c.ws != nil:
			s.out = s.h.framed
		default:
			s.out = s.h.Bytes()
		}
		if s.out == nil {
			c.wmu.Unlock()
		}
	}
	s.own = s.out == nil
	return !s.own
}

// handleResult handles the result of one send of the shared call. An error may concern the shared call itself, so the send is
// repeated with its own system call.
func (s *batched) handleResult(n int, errno syscall.Errno) {
	if errno != 0 && errno != syscall.EAGAIN {
		s.sendAlone()
		return
	}
	s.end(n, errno)
}

// sendAlone sends out with its own system call.
func (s *batched) sendAlone() {
	n, errno := send(s.c.fd, s.out)
	s.end(n, errno)
}

// end handles the result of the send: the number of bytes that the socket took, or the error.
func (s *batched) end(n int, errno syscall.Errno) {
	defer s.c.wmu.Unlock()
	s.out = nil
	if errno == 0 {
		s.sent = n
	}
	switch {
	case s.h.framed == nil:
		_, _ = s.c.finishSingle(n, errno)
	case s.c.ws != nil:
		_, _ = s.c.sentDirect(s.h.framed[:s.h.header], s.h.Bytes(), n, errno)
	default:
		_, _ = s.c.sentDirect(nil, s.h.Bytes(), n, errno)
	}
}

// sendByConn sends with Conn.Flush or Conn.Send.
func (s *batched) sendByConn() {
	if s.h.framed == nil {
		_, _ = s.c.Flush()
		return
	}
	if _, err := s.c.Send(s.h.Bytes()); err != nil && s.c.open.Load() {
		_ = s.c.Close() // the client would miss the piece
	}
}

// Close frees the ring. No send may be in progress.
func (b *Batch) Close() error { return b.ring.close() }
