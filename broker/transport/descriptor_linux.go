//go:build !portable

package transport

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/clock"
)

// descriptor is an accepted TCP socket that a poller watches. At most one goroutine reads from it. Without one the
// descriptor is parked, and its owner is called when there is something to read.
//
// The runtime's poller would wake one goroutine per connection for every PUBACK, which costs more than reading the
// packet. Each waiting goroutine would also hold a stack.
type descriptor struct {
	fd    int
	poll  *poller
	owner parkOwner // owner, called when bytes arrive; set once, before the first park

	// mu is held during system calls on the descriptor, none of which block: so the kernel cannot reuse its number.
	mu       sync.Mutex
	closed   bool
	ready    bool          // there may be bytes or the end of the stream to read
	hup      bool          // the kernel announced the end or an error: reads find it after the remaining bytes
	expired  bool          // the read deadline has passed
	parked   bool          // no goroutine reads
	readable chan struct{} // closed to wake a waiting reader; nil = no reader waits
	writable chan struct{} // the same for writers
	timer    *time.Timer   // of the read deadline
}

// parkOwner is the owner of a parked descriptor.
type parkOwner interface {
	// readable reads the available bytes on the goroutine of the poller. It must not block.
	readable(buf []byte)
	// awake is called for a deadline, Close or the end of the stream. It starts a goroutine, which may block.
	awake()
}

// event handles an event of the kernel. The poller calls it.
func (d *descriptor) event(flags uint32) {
	d.mu.Lock()
	if flags&(unix.EPOLLRDHUP|unix.EPOLLHUP|unix.EPOLLERR) != 0 {
		d.hup = true
	}
	if flags&unix.EPOLLOUT != 0 || d.hup {
		wake(&d.writable)
	}
	if flags&unix.EPOLLIN == 0 && !d.hup || d.closed {
		d.mu.Unlock()
		return
	}
	d.ready = true
	wake(&d.readable)
	parked := d.parked
	d.parked = false // this goroutine reads until the descriptor is parked again
	d.mu.Unlock()
	if parked {
		d.owner.readable(d.poll.buf)
	}
}

// wake wakes the goroutines that wait for ch.
func wake(ch *chan struct{}) {
	if *ch != nil {
		close(*ch)
		*ch = nil
	}
}

// readNow reads into p without waiting. It returns errWouldBlock when there are none.
func (d *descriptor) readNow(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return 0, net.ErrClosed
	case d.expired:
		return 0, os.ErrDeadlineExceeded
	case !d.ready:
		return 0, errWouldBlock
	}
	n, errno := recv(uintptr(d.fd), p, 0)
	switch {
	case errno == unix.EAGAIN:
		d.ready = false
		return 0, errWouldBlock
	case errno != 0:
		return 0, recvError(errno)
	case n == 0:
		return 0, io.EOF
	}
	// Later bytes cause a new edge, and so does an end of the stream that is not yet announced.
	d.ready = n == len(p) || d.hup
	return n, nil
}

// peek reads into p without waiting, and without consuming the bytes. It returns EAGAIN when there are none.
func (d *descriptor) peek(p []byte) (int, syscall.Errno) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return 0, unix.EBADF
	}
	n, errno := recv(uintptr(d.fd), p, unix.MSG_PEEK)
	if errno == unix.EAGAIN {
		d.ready = false
	}
	return n, errno
}

// wait returns when there may be something to read, when the read deadline has passed, or after Close.
func (d *descriptor) wait() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for !d.ready && !d.closed && !d.expired {
		await(&d.mu, &d.readable)
	}
}

// await waits for ch and releases mu meanwhile.
func await(mu *sync.Mutex, ch *chan struct{}) {
	if *ch == nil {
		*ch = make(chan struct{})
	}
	c := *ch
	mu.Unlock()
	<-c
	mu.Lock()
}

// Read waits for at least one byte.
func (d *descriptor) Read(p []byte) (int, error) {
	for ; ; d.wait() {
		if n, err := d.readNow(p); !errors.Is(err, errWouldBlock) {
			return n, err
		}
	}
}

// isInterrupted reports whether Close or a deadline has to be handled.
func (d *descriptor) isInterrupted() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.closed || d.expired
}

func (d *descriptor) isParked() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.parked
}

// isEnding reports whether the kernel has announced the end of the stream or an error.
func (d *descriptor) isEnding() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hup
}

// park parks the descriptor: the caller stops reading, and the owner is called when there is something to handle. It
// returns false and changes nothing when there is something already.
func (d *descriptor) park() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.parked = !d.ready && !d.closed && !d.expired
	return d.parked
}

// unpark wakes a waiting reader, or calls the owner of a parked descriptor. The caller holds mu.
func (d *descriptor) unpark() {
	wake(&d.readable)
	if d.parked {
		d.parked = false
		d.owner.awake()
	}
}

// SetReadDeadline sets the time after which reading fails with os.ErrDeadlineExceeded; the zero time means never.
func (d *descriptor) SetReadDeadline(t time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return net.ErrClosed
	}
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
	d.expired = false
	if t.IsZero() {
		return nil
	}
	left := clock.Until(t)
	if left <= 0 {
		d.expired = true
		d.unpark()
		return nil
	}
	var timer *time.Timer
	timer = time.AfterFunc(left, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.timer == timer {
			d.expired = true
			d.unpark()
		}
	})
	d.timer = timer
	return nil
}

func (d *descriptor) number() uintptr { return uintptr(d.fd) }

// writeWhen calls f at once, and again each time the socket has room, until f returns true. Meanwhile the descriptor
// stays open.
func (d *descriptor) writeWhen(f func(fd uintptr) bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for {
		if d.closed {
			return net.ErrClosed
		}
		if f(uintptr(d.fd)) {
			return nil
		}
		await(&d.mu, &d.writable)
	}
}

// CloseWrite shuts down the sending half of the connection.
func (d *descriptor) CloseWrite() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return net.ErrClosed
	}
	return unix.Shutdown(d.fd, unix.SHUT_WR)
}

// SetLinger sets SO_LINGER. With 0, Close discards unsent bytes and resets the connection.
func (d *descriptor) SetLinger(seconds int) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return net.ErrClosed
	}
	return unix.SetsockoptLinger(d.fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1, Linger: int32(seconds)})
}

// Close closes the socket. Concurrent reads and writes return net.ErrClosed.
func (d *descriptor) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return net.ErrClosed
	}
	d.closed = true
	if d.timer != nil {
		d.timer.Stop()
	}
	wake(&d.writable)
	d.unpark()
	d.poll.remove(d)
	return os.NewSyscallError("close", unix.Close(d.fd))
}
