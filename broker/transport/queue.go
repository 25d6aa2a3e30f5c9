package transport

import "sync"

const (
	// chunkSize is the memory of one pooled chunk: about twenty chat messages fit in it.
	chunkSize = 4096
	// headroom is free space before the bytes of a pooled chunk, for a WebSocket header.
	headroom = 10
	// shareMin is the size from which a reference to shared bytes costs less than a copy.
	shareMin = 2048
)

// chunk is one element of a queue. b contains the unsent bytes. buf is the chunk's own memory; it is nil when b is
// shared memory, which must not be written.
type chunk struct {
	next *chunk
	b    []byte
	buf  []byte

	mustDeflate bool // b is a whole packet that is still to be compressed; only in wsConn.framed
}

var (
	ownChunks = sync.Pool{New: func() any { return &chunk{buf: make([]byte, chunkSize)} }}
	refChunks = sync.Pool{New: func() any { return new(chunk) }}
)

// newChunk returns an empty chunk with its own memory.
func newChunk() *chunk {
	c := ownChunks.Get().(*chunk)
	c.b = c.buf[headroom:headroom]
	return c
}

// free returns the chunk to its pool.
func (c *chunk) free() {
	c.next, c.b, c.mustDeflate = nil, nil, false
	if c.buf == nil {
		refChunks.Put(c)
		return
	}
	ownChunks.Put(c)
}

// room returns how many bytes can still be appended to the chunk.
func (c *chunk) room() int {
	if c.buf == nil {
		return 0
	}
	return cap(c.b) - len(c.b)
}

// queue is a list of chunks. It has no lock; the zero value is empty and holds no memory.
type queue struct {
	head, tail *chunk
	n          int
}

// add appends b: by reference when it is shared and large, else as a copy.
func (q *queue) add(b []byte, shared bool) {
	if shared && len(b) >= shareMin {
		q.share(b)
		return
	}
	q.n += len(b)
	for len(b) > 0 {
		if q.tail == nil || q.tail.room() == 0 {
			q.link(newChunk())
		}
		t := q.tail
		k := min(t.room(), len(b))
		t.b = append(t.b, b[:k]...)
		b = b[k:]
	}
}

// share appends b by reference, and returns its chunk.
func (q *queue) share(b []byte) *chunk {
	c := refChunks.Get().(*chunk)
	c.b = b
	q.link(c)
	q.n += len(b)
	return c
}

func (q *queue) link(c *chunk) {
	if q.tail == nil {
		q.head = c
	} else {
		q.tail.next = c
	}
	q.tail = c
}

// take moves all chunks of from to the end of q.
func (q *queue) take(from *queue) {
	if from.head == nil {
		return
	}
	if q.tail == nil {
		q.head = from.head
	} else {
		q.tail.next = from.head
	}
	q.tail = from.tail
	q.n += from.n
	*from = queue{}
}

// takeFront moves the first n bytes of from to the end of q. Large shared bytes stay shared; the rest is copied.
func (q *queue) takeFront(from *queue, n int) {
	for n > 0 {
		c := from.head
		k := min(n, len(c.b))
		q.add(c.b[:k], c.buf == nil)
		from.advance(k)
		n -= k
	}
}

// cut removes whole chunks from the front until they hold at least want bytes or the queue is empty.
func (q *queue) cut(want int) queue {
	if q.n <= want {
		all := *q
		*q = queue{}
		return all
	}
	var out queue
	for q.head != nil && out.n < want {
		c := q.head
		q.head = c.next
		c.next = nil
		out.link(c)
		out.n += len(c.b)
		q.n -= len(c.b)
	}
	if q.head == nil {
		q.tail = nil
	}
	return out
}

// prepend puts a short header before the first byte. It uses the headroom of the first chunk if that is free.
func (q *queue) prepend(header []byte) {
	q.n += len(header)
	if c := q.head; c != nil && c.buf != nil && len(c.b) > 0 && &c.b[0] == &c.buf[headroom] {
		at := headroom - len(header)
		copy(c.buf[at:], header)
		c.b = c.buf[at : headroom+len(c.b)]
		return
	}
	c := newChunk()
	c.b = append(c.b, header...)
	c.next = q.head
	q.head = c
	if q.tail == nil {
		q.tail = c
	}
}

// advance removes the first n bytes and frees the empty chunks.
func (q *queue) advance(n int) {
	q.n -= n
	for q.head != nil {
		c := q.head
		if n < len(c.b) {
			c.b = c.b[n:]
			return
		}
		n -= len(c.b)
		q.head = c.next
		c.free()
	}
	q.tail = nil
}

// drop empties the queue and returns how many bytes it held.
func (q *queue) drop() int {
	n := q.n
	q.advance(n)
	return n
}
