package longpoll

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	holdTime   = 25 * time.Second      // longest wait of a request; many proxies give up after 30 s
	gatherTime = 10 * time.Millisecond // a read waits for the bytes that follow the first, which saves a round trip
	idleTime   = 30 * time.Second      // without a request for this long, the client has abandoned the connection
	slowestNet = 2000                  // bytes a second; the client gets that much more time for a response

	maxResponse = 64 << 10
	maxUnread   = 2 * maxResponse // bytes that the client has not acknowledged; the next response is then ready
)

var (
	errEnded  = errors.New("the connection has ended; open a new one")
	errOffset = errors.New("the offset lies beyond the bytes that were sent; open a new connection")
)

// pipe is one connection. The broker uses it as a net.Conn, and requests use send and read. Its two buffers have the
// role of a socket's: the client can still read the last bytes after the broker has closed the pipe.
type pipe struct {
	isTLS  bool
	onDone func() // called once, with mu held, when both sides have finished

	mu       sync.Mutex
	up, down lane
	handed   int64 // the offset after the last byte of a response
	requests int   // in progress
	idle     *time.Timer

	readDeadline time.Time
	readTimer    *time.Timer

	isWriteClosed bool // the broker writes no more
	isClosed      bool // the broker has closed the pipe
	hasLeft       bool // the client has closed or abandoned the pipe
}

// lane is one direction of a pipe.
type lane struct {
	bytes   []byte // never overwritten, since a response may still use them
	start   int64  // offset of bytes[0]
	newest  int    // counts requests; only the newest one waits
	changed sync.Cond
}

func (l *lane) end() int64 { return l.start + int64(len(l.bytes)) }

func (l *lane) discard(n int) {
	l.start += int64(n)
	l.bytes = l.bytes[n:]
	if len(l.bytes) == 0 {
		l.bytes = nil // an idle connection holds no buffer
	}
	l.changed.Broadcast()
}

func newPipe(isTLS bool, onDone func()) *pipe {
	p := &pipe{isTLS: isTLS, onDone: onDone}
	p.up.changed.L, p.down.changed.L = &p.mu, &p.mu
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = time.AfterFunc(idleTime, p.leave)
	return p
}

// send takes the client's bytes from an offset on, and returns the offset after the last byte that the pipe has. It
// takes nothing while the broker does not read. With isLast the client leaves after these bytes.
func (p *pipe) send(ctx context.Context, offset int64, data []byte, isLast bool) (int64, error) {
	defer p.beginRequest()()
	p.mu.Lock()
	defer p.mu.Unlock()
	if offset > p.up.end() {
		return 0, errOffset
	}
	end := offset + int64(len(data))
	hasRoom := func() bool { return end <= p.up.end() || len(p.up.bytes) < maxSend }
	p.holdLocked(ctx, &p.up, hasRoom)
	if !hasRoom() {
		return p.up.end(), nil
	}
	if end > p.up.end() {
		if p.hasLeft {
			return 0, errEnded
		}
		p.up.bytes = append(p.up.bytes, data[p.up.end()-offset:]...)
		p.up.changed.Broadcast()
	}
	if p.isClosed { // no error, since the client has still to read why
		p.up.discard(len(p.up.bytes))
	}
	if isLast {
		p.leaveLocked()
	}
	return p.up.end(), nil
}

// read acknowledges the broker's bytes before an offset, and returns the following ones.
func (p *pipe) read(ctx context.Context, offset int64) ([]byte, error) {
	defer p.beginRequest()()
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case offset > p.handed:
		return nil, errOffset
	case offset > p.down.start:
		p.down.discard(int(offset - p.down.start))
	}
	isReady := func() bool { return offset < p.down.end() || p.isWriteClosed }
	if !isReady() {
		p.holdLocked(ctx, &p.down, isReady)
		p.mu.Unlock()
		clock.Sleep(ctx, gatherTime)
		p.mu.Lock()
	}
	switch {
	case p.hasLeft:
		return nil, errEnded
	case offset < p.down.start: // a later request has overtaken this one
		return nil, nil
	case len(p.down.bytes) == 0 && p.isWriteClosed:
		p.leaveLocked()
		return nil, errEnded
	}
	n := min(len(p.down.bytes), maxResponse)
	p.handed = max(p.handed, offset+int64(n))
	return p.down.bytes[:n], nil
}

// holdLocked waits until isReady returns true, for at most holdTime. A newer request for the lane ends the wait.
func (p *pipe) holdLocked(ctx context.Context, l *lane, isReady func() bool) {
	if isReady() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, holdTime)
	defer cancel()
	defer context.AfterFunc(ctx, func() { p.wake(l) })()
	l.newest++
	l.changed.Broadcast()
	for own := l.newest; own == l.newest && !isReady() && !p.hasLeft && ctx.Err() == nil; {
		l.changed.Wait()
	}
}

func (p *pipe) wake(l *lane) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l.changed.Broadcast()
}

// beginRequest stops the idle timer until the result is called. Requests do not prolong the life of a closed pipe.
func (p *pipe) beginRequest() (end func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests++
	if !p.isClosed {
		p.idle.Stop()
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.requests--
		if p.requests == 0 && !p.isClosed && !p.hasLeft {
			p.idle.Reset(idleTime + timeToReceive(p.handed-p.down.start))
		}
	}
}

func timeToReceive(bytes int64) time.Duration { return time.Duration(bytes) * time.Second / slowestNet }

// leave ends the client's side. The broker reads the remaining bytes, and then the end of the stream.
func (p *pipe) leave() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.leaveLocked()
}

func (p *pipe) leaveLocked() {
	if p.hasLeft {
		return
	}
	p.hasLeft = true
	p.idle.Stop()
	p.down.discard(len(p.down.bytes))
	p.up.changed.Broadcast()
	if p.isClosed {
		p.onDone()
	}
}

// Read implements net.Conn.
func (p *pipe) Read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		switch {
		case p.isClosed:
			return 0, net.ErrClosed
		case !p.readDeadline.IsZero() && clock.Until(p.readDeadline) <= 0:
			return 0, os.ErrDeadlineExceeded
		case len(p.up.bytes) > 0:
			n := copy(b, p.up.bytes)
			p.up.discard(n)
			return n, nil
		case p.hasLeft:
			return 0, io.EOF
		}
		p.up.changed.Wait()
	}
}

// Write implements net.Conn.
func (p *pipe) Write(b []byte) (written int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		n, err := p.writeLocked(b[written:])
		written += n
		if err != nil || written == len(b) {
			return written, err
		}
		p.down.changed.Wait()
	}
}

// TryWrite writes as much of b as fits at once.
func (p *pipe) TryWrite(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.writeLocked(b)
}

func (p *pipe) writeLocked(b []byte) (int, error) {
	switch {
	case p.isWriteClosed:
		return 0, net.ErrClosed
	case p.hasLeft: // an error would close the connection before the broker has read the client's last packets
		return len(b), nil
	}
	n := min(len(b), maxUnread-len(p.down.bytes))
	p.down.bytes = append(p.down.bytes, b[:n]...)
	p.down.changed.Broadcast()
	return n, nil
}

// IsClosedByPeer reports whether the next Read would return the end of the stream.
func (p *pipe) IsClosedByPeer() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hasLeft && len(p.up.bytes) == 0
}

// CloseWrite ends the broker's bytes.
func (p *pipe) CloseWrite() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isWriteClosed = true
	p.down.changed.Broadcast()
	return nil
}

// Close implements net.Conn. The client gets a limited time for the bytes that it has not read.
func (p *pipe) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isClosed {
		return net.ErrClosed
	}
	p.isClosed, p.isWriteClosed = true, true
	if p.readTimer != nil {
		p.readTimer.Stop()
	}
	p.up.discard(len(p.up.bytes))
	p.down.changed.Broadcast()
	switch {
	case p.hasLeft:
		p.onDone()
	case len(p.down.bytes) == 0:
		p.leaveLocked()
	default:
		p.idle.Reset(idleTime + timeToReceive(int64(len(p.down.bytes))))
	}
	return nil
}

// SetReadDeadline implements net.Conn.
func (p *pipe) SetReadDeadline(t time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.readTimer != nil {
		p.readTimer.Stop()
	}
	p.readDeadline, p.readTimer = t, nil
	if !t.IsZero() && !p.isClosed {
		p.readTimer = time.AfterFunc(clock.Until(t), func() { p.wake(&p.up) })
	}
	return nil
}

// SetDeadline sets only the deadline of reads. The broker limits a stalled write by closing the pipe.
func (p *pipe) SetDeadline(t time.Time) error { return p.SetReadDeadline(t) }

// SetWriteDeadline is not supported.
func (*pipe) SetWriteDeadline(time.Time) error { return errors.ErrUnsupported }

// LocalAddr returns an empty address, since a pipe has no socket.
func (*pipe) LocalAddr() net.Addr { return new(net.TCPAddr) }

// RemoteAddr returns an empty address, since a pipe has no socket.
func (*pipe) RemoteAddr() net.Addr { return new(net.TCPAddr) }

// Transport returns the name of the transport, as the request that opened the pipe reached this node.
func (p *pipe) Transport() string {
	if p.isTLS {
		return "https"
	}
	return "http"
}
