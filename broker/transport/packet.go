package transport

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"sync"
)

// MaxPacketLength is the largest remaining length that MQTT can express.
const MaxPacketLength = 268_435_455

// TooLargeError describes a packet above the limit. errors.Is(err, ErrTooLarge) is true.
type TooLargeError struct {
	First  byte // the fixed header's first byte: type and flags
	Length int  // the remaining length; none of it has been consumed
	Limit  int
}

// Error names both sizes.
func (e *TooLargeError) Error() string {
	return fmt.Sprintf("packet of %d bytes is above the limit of %d", e.Length, e.Limit)
}

// Unwrap returns ErrTooLarge.
func (e *TooLargeError) Unwrap() error { return ErrTooLarge }

// PacketReader splits a byte stream into MQTT control packets. While it waits for a packet it holds no buffer. The
// memory for a body grows with the bytes that arrive, whatever length the header claims. It must be used by one
// goroutine.
type PacketReader struct {
	r     io.Reader
	conn  *Conn // r, when it can wait without a buffer; else nil
	store *store
	rd    int // store.b[rd:wr] has been read but not consumed
	wr    int
	skip  int // bytes of an oversize body that are not consumed yet
	need  int // length of the current or last body
	first byte
	body  bool     // the header has been consumed, the body has not
	small [16]byte // receives the first bytes when r cannot wait without a buffer

	onPart   func(n int)
	onPuback func(id uint16)
	onPacket func(first byte, body []byte) bool
}

// NewPacketReader returns a PacketReader for r. A Conn needs no buffer while it waits.
func NewPacketReader(r io.Reader) *PacketReader {
	conn, _ := r.(*Conn)
	return &PacketReader{r: r, conn: conn}
}

// OnPuback sets a function that gets the packet ids of PUBACKs as they arrive. Next can still return some PUBACKs:
// those with a reason code, those behind other packets, and those that arrive in pieces.
//
// Most packets of a subscriber are PUBACKs. They are handled directly in the read buffer, without a goroutine and
// without decoding a packet. f must not block or close the connection. It may run on any goroutine, but never on two
// at once.
func (pr *PacketReader) OnPuback(f func(id uint16)) { pr.onPuback = f }

// OnPart sets a function that gets the number of bytes when a part of a packet or of a compressed message arrives. Like
// the function of OnPuback, it must not block and may run on any goroutine.
func (pr *PacketReader) OnPart(f func(n int)) {
	pr.onPart = f
	if pr.conn != nil && pr.conn.ws != nil {
		pr.conn.ws.onPart = f
	}
}

// part reports bytes of an incomplete packet.
func (pr *PacketReader) part(n int) {
	if pr.onPart != nil && n > 0 {
		pr.onPart(n)
	}
}

// OnPacket sets a function that gets the packets of a parked connection, one by one, before a goroutine is started
// for them. It must not block. It returns true when it has handled the packet. If it returns false, it must have done
// nothing: Next then returns this packet and all that follow. body is valid only during the call.
func (pr *PacketReader) OnPacket(f func(first byte, body []byte) bool) { pr.onPacket = f }

// offer passes the packets at the start of b to the callbacks until one is refused, and returns the rest.
func (pr *PacketReader) offer(b []byte) []byte {
	for {
		b = pr.pubacks(b)
		if len(b) < 2 || pr.onPacket == nil {
			return b
		}
		length, size, err := remainingLength(b[1:])
		end := 1 + size + length
		if err != nil || size == 0 || end > len(b) || !pr.onPacket(b[0], b[1+size:end:end]) {
			return b
		}
		b = b[end:]
	}
}

// pubacks passes the PUBACKs at the start of b to the callback, and returns the rest.
func (pr *PacketReader) pubacks(b []byte) []byte {
	for pr.onPuback != nil && len(b) >= 4 && b[0] == 0x40 && b[1] == 2 {
		pr.onPuback(binary.BigEndian.Uint16(b[2:]))
		b = b[4:]
	}
	return b
}

// Idle reports whether the client has sent nothing more, so that its connection can be parked. The Handler may then
// return the Handler that continues with this reader later. Idle does not wait, but it may read bytes that have
// arrived.
func (pr *PacketReader) Idle() bool {
	return pr.conn != nil && pr.rd == pr.wr && !pr.body && pr.skip == 0 && pr.conn.idle(pr)
}

// Next reads one packet and returns the first byte of its fixed header and its body. The body may be changed. It is
// valid until the next call of any method except KeepBody and Buffered.
//
// For a body above limit, Next returns a TooLargeError and does not consume the body. Peek and Discard read it; the
// next call of Next skips the rest. io.EOF means that the stream ended between two packets. After a timeout, Next may
// be called again and continues where it stopped.
//
// Next accepts a remaining length that is encoded with more bytes than needed, as other brokers do.
func (pr *PacketReader) Next(limit int) (first byte, body []byte, err error) {
	if pr.skip > 0 {
		if err := pr.Discard(pr.skip); err != nil {
			return 0, nil, err
		}
	}
	if !pr.body {
		if err := pr.header(limit); err != nil {
			return pr.first, nil, err
		}
	}
	for pr.wr-pr.rd < pr.need {
		if err := pr.readMore(pr.need); err != nil {
			return pr.first, nil, err
		}
	}
	pr.rd += pr.need
	pr.body = false
	return pr.first, pr.store.b[pr.rd-pr.need : pr.rd : pr.rd], nil
}

// NextOf is Next for a packet of one type. For any other first byte it returns ErrMalformed and consumes nothing.
func (pr *PacketReader) NextOf(typ byte, limit int) (first byte, body []byte, err error) {
	if !pr.body && pr.rd == pr.wr {
		if err := pr.await(); err != nil {
			return 0, nil, err
		}
	}
	if !pr.body && pr.store.b[pr.rd]&0xf0 != typ {
		return pr.store.b[pr.rd], nil, ErrMalformed
	}
	return pr.Next(limit)
}

// KeepBody returns the body of the last Next as memory that the caller owns. For a large body that fills most of the
// buffer this is the buffer itself, else a copy. The slice that Next returned must not be used any more.
func (pr *PacketReader) KeepBody() []byte {
	if pr.store == nil || pr.body || pr.skip > 0 || pr.rd < pr.need {
		return nil
	}
	body := pr.store.b[pr.rd-pr.need : pr.rd : pr.rd]
	if len(pr.store.b) > storeSize && pr.rd == pr.wr && 2*pr.need > len(pr.store.b) {
		pr.store, pr.rd, pr.wr, pr.need = nil, 0, 0, 0
		return body
	}
	return bytes.Clone(body)
}

// Buffered returns how many bytes after the last packet have been read. At 0, the client has probably sent nothing
// more, and the answers should be flushed.
func (pr *PacketReader) Buffered() int { return pr.wr - pr.rd }

// Peek returns the first n bytes of the oversize body that the last Next refused, or all if it is shorter. It does
// not consume them. They are valid until the next call.
func (pr *PacketReader) Peek(n int) ([]byte, error) {
	n = min(n, pr.skip)
	if n <= 0 {
		return nil, nil
	}
	for pr.wr-pr.rd < n {
		if err := pr.readMore(n); err != nil {
			return nil, err
		}
	}
	return pr.store.b[pr.rd : pr.rd+n], nil
}

// Discard skips n bytes of the oversize body that the last Next refused, or all that is left. It holds at most one
// read buffer.
func (pr *PacketReader) Discard(n int) error {
	for n = min(n, pr.skip); n > 0; {
		if pr.rd == pr.wr {
			if err := pr.await(); err != nil {
				return unexpected(err)
			}
			pr.part(pr.wr)
		}
		k := min(n, pr.wr-pr.rd)
		pr.rd += k
		pr.skip -= k
		n -= k
	}
	return nil
}

// header consumes a fixed header. It leaves the stream at the start of the body.
func (pr *PacketReader) header(limit int) error {
	pr.first = 0
	if pr.rd == pr.wr {
		if err := pr.await(); err != nil {
			return err
		}
	}
	for {
		length, size, err := remainingLength(pr.store.b[pr.rd+1 : pr.wr])
		if err != nil {
			return err
		}
		if size > 0 {
			pr.first = pr.store.b[pr.rd]
			pr.rd += 1 + size
			if length > limit {
				pr.skip, pr.need = length, 0
				return &TooLargeError{First: pr.first, Length: length, Limit: limit}
			}
			pr.need, pr.body = length, true
			return nil
		}
		if err := pr.readMore(5); err != nil {
			return err
		}
	}
}

// HasWholePacket reports whether b, which must not be empty, starts with a complete packet.
func HasWholePacket(b []byte) bool {
	length, size, err := remainingLength(b[1:])
	return err == nil && size > 0 && len(b) >= 1+size+length
}

// remainingLength decodes the variable byte integer at the start of b. size is 0 when b ends too early.
func remainingLength(b []byte) (length, size int, err error) {
	for i, c := range b {
		if i == 4 {
			break
		}
		length |= int(c&0x7f) << (7 * i)
		if c < 0x80 {
			return length, i + 1, nil
		}
	}
	if len(b) >= 4 {
		return 0, 0, ErrMalformed
	}
	return 0, 0, nil
}

// await releases the buffer, waits for bytes and takes a buffer for them. All earlier bytes have been consumed.
func (pr *PacketReader) await() error {
	pr.release()
	if pr.conn != nil {
		n, err := pr.conn.readLazily(pr)
		pr.wr = n
		return err
	}
	n, err := pr.r.Read(pr.small[:])
	if n == 0 {
		if err == nil {
			err = io.ErrNoProgress
		}
		return err
	}
	pr.wr = copy(pr.acquire(), pr.small[:n])
	return nil
}

// readMore reads at least one byte. need is how many contiguous bytes from rd on the caller wants in the end.
func (pr *PacketReader) readMore(need int) error {
	if pr.store == nil {
		return unexpected(pr.await())
	}
	if pr.rd == pr.wr {
		pr.rd, pr.wr = 0, 0
	}
	if size := len(pr.store.b); pr.wr == size {
		to := pr.store
		if need > size {
			to = takeStore(min(2*size, need))
		}
		pr.wr = copy(to.b, pr.store.b[pr.rd:pr.wr])
		pr.rd = 0
		if to != pr.store {
			pr.store.free()
			pr.store = to
		}
	}
	n, err := pr.r.Read(pr.store.b[pr.wr:])
	pr.wr += n
	pr.part(n)
	if n > 0 {
		return nil
	}
	if err == nil {
		err = io.ErrNoProgress
	}
	return unexpected(err)
}

// acquire returns the buffer. If the reader has no buffer, it takes one from the pool.
func (pr *PacketReader) acquire() []byte {
	if pr.store == nil {
		pr.store = takeStore(storeSize)
	}
	return pr.store.b
}

// release returns the buffer to the pool.
func (pr *PacketReader) release() {
	if pr.store != nil {
		pr.store.free()
		pr.store = nil
	}
	pr.rd, pr.wr = 0, 0
}

// Close releases the buffer. It does not close the stream.
func (pr *PacketReader) Close() { pr.release() }

// unexpected replaces io.EOF within a packet by io.ErrUnexpectedEOF.
func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

const (
	// storeSize is the size of the read buffer that a connection takes when bytes arrive.
	storeSize = 8 << 10
)

// store is a read buffer. Its size is a power of two of at least storeSize.
type store struct{ b []byte }

// stores[i] holds buffers of storeSize<<i bytes.
var stores [6]sync.Pool

// takeStore returns a buffer of at least size bytes.
func takeStore(size int) *store {
	i := storeClass(size)
	if i >= len(stores) {
		return &store{b: make([]byte, storeSize<<i)}
	}
	if s, ok := stores[i].Get().(*store); ok {
		return s
	}
	return &store{b: make([]byte, storeSize<<i)}
}

// free returns the buffer to its pool. It must not be used afterwards.
func (s *store) free() {
	if i := storeClass(len(s.b)); i < len(stores) {
		stores[i].Put(s)
	}
}

// storeClass returns the smallest i with storeSize<<i >= size.
func storeClass(size int) int {
	if size <= storeSize {
		return 0
	}
	return bits.Len(uint(size-1)) - bits.Len(uint(storeSize-1))
}
