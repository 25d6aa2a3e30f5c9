package transport

import (
	"errors"
	"io"
	"iter"
	"sync"

	"github.com/klauspost/compress/flate"
)

// messageTail completes a compressed WebSocket message: the bytes that its sender has left out, and a final block.
const messageTail = flushMark + "\x01" + flushMark

var errStopped = errors.New("the inflater was stopped")

// inflater inflates a WebSocket message while its bytes arrive, in 85 KiB of memory regardless of the message's size.
//
// A flate reader cannot continue after its input has run out. So it runs as a coroutine, which pauses when it needs
// more input or has output.
type inflater struct {
	reader io.ReadCloser

	in     []byte // payload that the reader has not consumed
	isLast bool   // in ends the message
	tail   string // the part of messageTail that the reader has not consumed
	out    []byte // output that read has not returned; the memory belongs to the reader
	err    error

	resume    func() (struct{}, bool) // nil between two messages
	stop      func()
	pause     func(struct{}) bool
	isStarved bool // the coroutine waits for feed

	unread []byte          // bytes from the socket whose frames have not been removed
	buf    [storeSize]byte // memory of unread and in
	size   uint64          // output of the message so far
}

var inflaters = sync.Pool{New: func() any {
	z := new(inflater)
	z.reader = flate.NewReader(z)
	return z
}}

// feed passes the next payload of a message, which must stay unchanged as long as hasWork reports true.
func (z *inflater) feed(payload []byte, isLast bool) {
	if z.resume == nil {
		z.size, z.tail = 0, messageTail
		z.resume, z.stop = iter.Pull(z.run)
	}
	z.in, z.isLast, z.isStarved = payload, isLast, false
}

// hasWork reports whether read can make progress without feed.
func (z *inflater) hasWork() bool { return z.resume != nil && !z.isStarved }

// read copies output to p, and returns an error at the end of a damaged message. hasWork must be true.
func (z *inflater) read(p []byte) (int, error) {
	if len(z.out) == 0 {
		if _, isRunning := z.resume(); !isRunning {
			z.resume = nil
			return 0, z.err
		}
	}
	n := copy(p, z.out)
	z.out, z.size = z.out[n:], z.size+uint64(n)
	return n, nil
}

// free returns the inflater to its pool, also in the middle of a message.
func (z *inflater) free() {
	if z.resume != nil {
		z.stop()
	}
	z.resume, z.in, z.out, z.err = nil, nil, nil, nil
	inflaters.Put(z)
}

// run is the coroutine. A message may continue after a final block (RFC 7692, 7.2.3.4).
func (z *inflater) run(pause func(struct{}) bool) {
	z.pause = pause
	for z.err == nil && z.awaitInput() {
		_ = z.reader.(flate.Resetter).Reset(z, nil) // never fails
		_, z.err = z.reader.(io.WriterTo).WriteTo(z)
	}
}

// awaitInput pauses until there is payload. It returns false at the end of the message, and after stop.
func (z *inflater) awaitInput() bool {
	for len(z.in) == 0 && !z.isLast {
		z.isStarved = true
		if !z.pause(struct{}{}) {
			return false
		}
	}
	return len(z.in) > 0
}

// ReadByte gives the flate reader its next byte.
func (z *inflater) ReadByte() (b byte, err error) {
	switch {
	case z.awaitInput():
		b, z.in = z.in[0], z.in[1:]
	case z.isLast && z.tail != "":
		b, z.tail = z.tail[0], z.tail[1:]
	default:
		err = io.ErrUnexpectedEOF
	}
	return b, err
}

// Read gives the flate reader the bytes of a stored block.
func (z *inflater) Read(p []byte) (n int, err error) {
	if !z.awaitInput() {
		p[0], err = z.ReadByte()
		if err != nil {
			return 0, err
		}
		return 1, nil
	}
	n = copy(p, z.in)
	z.in = z.in[n:]
	return n, nil
}

// Write takes output of the flate reader, and pauses until read has returned all of it.
func (z *inflater) Write(p []byte) (int, error) {
	z.out = p
	if !z.pause(struct{}{}) {
		return 0, errStopped
	}
	return len(p), nil
}
