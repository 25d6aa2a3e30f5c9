package transport

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/panics"
)

var (
	// ErrTooLarge is wrapped by a TooLargeError: a packet announces more bytes than the reader allows.
	ErrTooLarge = errors.New("packet too large")
	// ErrMalformed means that the bytes are not an MQTT packet: the remaining length has more than four bytes.
	ErrMalformed = errors.New("malformed remaining length")
	// ErrTextFrame means that a WebSocket client sent text. MQTT is carried in binary frames only.
	ErrTextFrame = errors.New("websocket: text frame: MQTT needs binary frames")
	// ErrFrameTooLarge means that a frame would take its WebSocket message above the read limit.
	ErrFrameTooLarge = errors.New("websocket: frame above the read limit")
	// ErrFrame means that a WebSocket client broke the framing rules of RFC 6455.
	ErrFrame = errors.New("websocket: protocol error")
	// ErrUnreadAnswers means that a TLS client kept requesting key updates and did not read the answers.
	ErrUnreadAnswers = errors.New("tls: answers to key updates are not read")
	// ErrUntrustedPeer means that a peer outside trusted_proxies connected to a port with proxy_protocol.
	ErrUntrustedPeer = errors.New("peer is not in trusted_proxies")
	// ErrProxyHeader means that a connection did not start with a correct PROXY protocol v2 header.
	ErrProxyHeader = errors.New("bad PROXY protocol header")
	// ErrTooManyConnections means that the limit of a listener, of the node or of one address is reached.
	ErrTooManyConnections = errors.New("too many connections")
	// ErrHandshakeTimeout means that a client did not finish the PROXY header or the TLS handshake in time.
	ErrHandshakeTimeout = errors.New("handshake timed out")
)

// DefaultQueueLimit is the hard limit of one connection's outgoing queue, in bytes, where the configuration sets none.
const DefaultQueueLimit = 1 << 20

// lingerBytes limits how much a closing connection reads and discards, so that its last packets arrive.
const lingerBytes = 16 << 20

type connState uint8

const (
	stateOpen    connState = iota
	stateClosing           // CloseAfterFlush was called: Queue and Read refuse, queued bytes are still sent
	stateClosed
)

// host holds what the connections of one listener or handler share.
type host struct {
	name      string
	began     time.Time // start of the clock for stall times
	log       *slog.Logger
	panics    atomic.Int64
	recovered panics.Log
	limit     atomic.Int64 // bytes in one outgoing queue
	bytes     byteCounts
	pollers   pollers
	deflaters chan struct{} // has an element for each packet that is being compressed
	excess    *rate.Limiter // of inflated bytes beyond freeRatio
}

func newHost(name string, queueLimit int, traffic func() uint64, log *slog.Logger) *host {
	h := &host{name: name, began: clock.Now(), log: log, pollers: pollers{traffic: traffic}}
	h.deflaters, h.excess = make(chan struct{}, runtime.GOMAXPROCS(0)), rate.NewLimiter(excessPerSecond, excessPerSecond)
	h.setLimit(queueLimit)
	return h
}

func (h *host) setLimit(queue int) {
	if queue <= 0 {
		queue = DefaultQueueLimit
	}
	h.limit.Store(int64(queue))
}

// Conn is one client connection over TCP, TLS or WebSocket. The broker uses all of them in the same way.
//
// One goroutine calls Read. All other methods are safe for concurrent use, and only Read waits for the client.
type Conn struct {
	// Start is the position of the client in the admission. If it is nil, the Handler may set it.
	Start *gate.Start

	parking
	host   *host
	tcp    stream
	fd     uintptr   // descriptor of tcp, or noDescriptor; valid while wmu is held and fdClosed is false
	tls    *tls.Conn // nil without TLS
	ws     *wsConn   // nil without WebSocket
	sendFn func(uintptr) bool
	free   func() // releases the connection's slot under the limits after the socket is closed; may be nil
	end    func() // called when all goroutines of the Conn have ended; may be nil
	remote netip.AddrPort
	client netip.Addr // see Client

	queued     atomic.Int64 // bytes of pending, wsConn.framed, sealed and wire
	stalled    atomic.Int64 // when the socket stopped taking bytes, in ns after host.began; 0 = not stalled
	onWritable atomic.Pointer[func()]
	readErr    error       // ends reading for good; owned by the reader
	open       atomic.Bool // state is stateOpen, and QueueLast was not called

	// wmu is held while bytes move from pending to the socket. The holder owns wire, sendErr and waiting; while
	// sending is set, the background goroutine owns them.
	wmu         sync.Mutex
	fdClosed    bool           // the descriptor is closed or is being closed
	header      [headroom]byte // of the frame that sendDirect sends
	wire        queue          // bytes in their final form: framed and encrypted
	sendErr     syscall.Errno
	waiting     bool          // sendFn waits for room in the socket
	sending     bool          // the socket is full; a background goroutine owns wire
	want        bool          // Flush returned done=false since sending was set
	tailDone    bool          // the close frame and close_notify are in the queue
	finDone     bool          // the sending half of the connection is shut down
	sendingDone chan struct{} // closed when the newest background goroutine has ended; nil before the first one

	// mu guards the fields below. It is never held during a system call or a callback.
	mu      sync.Mutex
	pending queue // MQTT bytes as queued
	sealed  queue // TLS records made from pending, or by tls.Conn itself while reading
	state   connState
	grace   *time.Timer // closes a closing Conn
}

// newConn returns a Conn for an accepted socket. The TLS and WebSocket handshakes must be complete: from now on,
// writes of these layers go to the queue.
func newConn(h *host, tcp stream, remote netip.AddrPort) *Conn {
	c := &Conn{host: h, tcp: tcp, fd: tcp.number(), remote: remote}
	c.sendFn = c.sendOnce
	c.open.Store(true)
	return c
}

// RemoteAddr returns the address of the client. Behind a trusted proxy it comes from the PROXY header or from
// X-Forwarded-For; the port is 0 when the proxy does not send it.
func (c *Conn) RemoteAddr() netip.AddrPort { return c.remote }

// Client returns the address that limits per address use (IPv6: the /64). It is invalid for a connection of a trusted
// proxy that does not send the client's address.
func (c *Conn) Client() netip.Addr { return c.client }

// Transport returns "tcp", "tls", "ws", "wss", "http" or "https".
func (c *Conn) Transport() string {
	if s, ok := c.tcp.(anyStream); ok {
		if carried, ok := s.Conn.(carrier); ok {
			return carried.Transport()
		}
	}
	switch {
	case c.ws == nil && c.tls == nil:
		return "tcp"
	case c.ws == nil:
		return "tls"
	case c.tls == nil:
		return "ws"
	}
	return "wss"
}

// Listener returns the name of the listener or handler that accepted the connection.
func (c *Conn) Listener() string { return c.host.name }

// SetOnWritable sets a function that is called once after Flush returned done=false, when all queued bytes are sent.
// It runs on a goroutine of the Conn and may call any of its methods. It is not called when the Conn is closed or
// closing. Set it before the first Flush.
func (c *Conn) SetOnWritable(fn func()) { c.onWritable.Store(&fn) }

// SetReadDeadline sets the time after which Read fails with os.ErrDeadlineExceeded; the zero time means never. On a
// closing Conn it does nothing.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state != stateOpen {
		return nil
	}
	return c.tcp.SetReadDeadline(t)
}

// Close closes the connection at once. Queued bytes are lost; the client then gets a reset instead of an orderly end.
// It may be called more than once.
func (c *Conn) Close() error {
	if !c.markClosed() {
		return nil
	}
	c.wmu.Lock() // a sender uses the descriptor by number: the number must not be reused for another connection
	c.fdClosed = true
	c.wmu.Unlock()
	return c.closeSocket()
}

// markClosed closes the Conn's state and empties its queue. It returns false when the Conn was already closed.
func (c *Conn) markClosed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == stateClosed {
		return false
	}
	c.state = stateClosed
	c.open.Store(false)
	if c.queued.Load() > 0 {
		_ = c.tcp.SetLinger(0) // discard the kernel's buffer too: the client does not read it
	}
	c.queued.Add(-int64(c.pending.drop() + c.sealed.drop()))
	if c.ws != nil {
		c.queued.Add(-int64(c.ws.framed.drop()))
	}
	if c.grace != nil {
		c.grace.Stop()
	}
	c.stalled.Store(0)
	return true
}

func (c *Conn) closeSocket() error {
	if c.free != nil {
		defer c.free()
	}
	return c.tcp.Close()
}

// CloseAfterFlush closes the connection in order. Read returns net.ErrClosed from now on, and Queue refuses. Queued
// bytes, such as a DISCONNECT, are still sent, followed by a WebSocket close frame with code 1000 and TLS
// close_notify. The connection is closed after grace, or earlier when the client has closed its side. CloseAfterFlush
// does not block.
func (c *Conn) CloseAfterFlush(grace time.Duration) {
	c.CloseWithStatus(grace, CloseNormal, "")
}

// CloseWithStatus is CloseAfterFlush with a code and reason for the WebSocket close frame. Other transports ignore
// both.
func (c *Conn) CloseWithStatus(grace time.Duration, code int, reason string) {
	c.mu.Lock()
	if c.state != stateOpen {
		c.mu.Unlock()
		return
	}
	c.state = stateClosing
	c.open.Store(false)
	c.grace = time.AfterFunc(grace, func() { _ = c.Close() })
	if c.ws != nil {
		c.ws.closeFrame = appendCloseFrame(nil, code, reason)
	}
	_ = c.tcp.SetReadDeadline(time.Unix(1, 0)) // wakes the reader
	c.mu.Unlock()

	c.wmu.Lock()
	_, _ = c.flush(false)
	c.wmu.Unlock()
}

// Handler serves a connection. It returns nil when the connection is finished. Otherwise it returns the Handler that
// another goroutine calls when the client sends more; see PacketReader.Idle.
type Handler func(*Conn) Handler

// run calls h and the Handlers that follow it, until the Conn is parked or finished. When the Conn is finished, or
// after a panic, run closes it and waits for its goroutines.
func (c *Conn) run(h Handler) {
	parked := false
	defer func() {
		if parked {
			return // another goroutine may already own the Conn
		}
		if v := recover(); v != nil {
			c.host.panicked(c, v)
		}
		_ = c.Close()
		c.endInflating()
		c.wait()
		if c.end != nil {
			c.end()
		}
	}()
	for h != nil {
		h = h(c)
		if parked = h != nil && c.parkFor(h); parked {
			return
		}
	}
	c.linger()
}

func (h *host) panicked(c *Conn, v any) {
	h.panics.Add(1)
	h.recovered.Record(h.log, "connection handler panicked; the connection is closed", v, "listener", h.name, "remote", c.remote)
}

// linger completes the orderly end of a closing Conn. It waits until the queue is sent and then reads until the
// client closes its side. If a socket with unread bytes were closed, the kernel would send a reset, which can
// overtake the DISCONNECT. The timer of CloseAfterFlush limits the wait.
func (c *Conn) linger() {
	c.mu.Lock()
	closing := c.state == stateClosing
	if closing {
		_ = c.tcp.SetReadDeadline(time.Time{})
	}
	c.mu.Unlock()
	if !closing {
		return
	}
	c.wmu.Lock()
	_, _ = c.flush(false) // the goroutine that closed the Conn may not have flushed yet
	c.wmu.Unlock()
	s := takeStore(storeSize)
	defer s.free()
	for left := lingerBytes; left > 0; {
		n, err := c.tcp.Read(s.b)
		if err != nil {
			break
		}
		left -= n
	}
	c.wait() // a client that closed only its sending half may still read
}

// wait returns when no goroutine of the Conn is left. Unless Close was called, that is when the queue has been sent.
func (c *Conn) wait() {
	c.wmu.Lock()
	done := c.sendingDone
	c.wmu.Unlock()
	if done != nil {
		<-done
	}
}
