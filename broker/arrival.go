package broker

import (
	"errors"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/protocol/limit"
)

// errClientLeft is not a refusal: the client closed the connection while it waited.
var errClientLeft = errors.New("the client left while it waited for its turn")

// arrival is a connection before its CONNECT is accepted. Over plain TCP it waits without a goroutine, a stack or a
// buffer, both for its CONNECT and for its turn. The CONNECT stays in the kernel's buffer meanwhile.
type arrival struct {
	b        *Broker
	conn     *transport.Conn
	pr       *transport.PacketReader
	since    time.Duration // Pool.Elapsed when the whole CONNECT had arrived
	isBridge bool          // the CONNECT came from a bridge of mosquitto
	answered bool          // the queue has answered, or checkConnectRate refused the address
	err      error         // why the CONNECT is refused, nil = it has its turn
}

// onFirstBytes queues a client whose complete CONNECT has arrived. An incomplete CONNECT is read before it enters the
// queue, so that a slow client does not take a turn from others. It does not block.
func (a *arrival) onFirstBytes(head []byte, start func()) {
	if !wholeConnect(head) {
		start()
		return
	}
	a.since = a.b.pool.Elapsed()
	answer := func(err error) {
		a.answered, a.err = true, err
		start()
	}
	if err := a.b.checkConnectRate(a.conn.Client()); err != nil {
		answer(err)
		return
	}
	a.start().AskToConnect(answer)
}

// start returns the position of the client in the admission. Without a TLS handshake of its own, it gets one now.
func (a *arrival) start() *gate.Start {
	if a.conn.Start == nil {
		a.conn.Start = a.b.connects.NewStart()
	}
	return a.conn.Start
}

// wholeConnect reports whether b begins with a complete CONNECT.
func wholeConnect(b []byte) bool {
	return b[0]&frame.TypeMask == frame.TypeConnect && transport.HasWholePacket(b)
}

// serve is a transport.Handler.
func (a *arrival) serve(*transport.Conn) transport.Handler {
	growStack(0)
	if a.answered { // the whole CONNECT has arrived, and the wait in the queue does not count
		_ = a.conn.SetReadDeadline(time.Time{})
	}
	c := a.accept()
	if c == nil {
		return nil
	}
	return a.b.serveFirst(c, a.pr)
}

// growStack grows the stack of a new goroutine to the size that a CONNECT needs, while it has few frames to copy. Growing
// step by step takes a tenth of the time of a CONNECT. The index keeps the compiler from removing the array.
//
//go:noinline
func growStack(i int) byte {
	var space [12 << 10]byte
	return space[i]
}

// accept makes a client of the connection, and ends its turn.
func (a *arrival) accept() *client {
	defer a.endTurn()
	return a.b.connect(a)
}

// endTurn lets the next CONNECT proceed, if this one has a turn.
func (a *arrival) endTurn() {
	if a.answered && a.err == nil {
		a.answered = false
		a.b.connects.EndConnect()
	}
}

// awaitTurn waits until the CONNECT may be handled. It returns an error when the CONNECT is refused.
func (a *arrival) awaitTurn() error {
	b := a.b
	if !a.answered {
		a.answered = true
		if a.err = b.checkConnectRate(a.conn.Client()); a.err == nil {
			a.err = a.start().BeginConnect(b.ctx)
		}
	}
	switch {
	case a.err == nil && a.conn.Left():
		return errClientLeft
	case a.err == nil:
		return nil
	case b.ctx.Err() != nil:
		return unavailable("the node is shutting down")
	case errors.Is(a.err, gate.ErrLate) && !b.connects.IsOpen():
		return unavailable("the node is not ready; try again in a few seconds")
	case gate.IsRefusal(a.err):
		return &refusal{
			v5: frame.ReasonServerBusy, v3: frame.V3Unavailable, delayed: true, limit: limit.ConnectQueue,
			why: "too many clients are connecting; try again in " + b.connects.RetryAfter().Round(time.Second).String(),
		}
	}
	return a.err
}

// Busy returns 0, or, while the queue of CONNECTs is full, when to try again. The WebSocket listener then refuses a
// request before the upgrade.
func (b *Broker) Busy() time.Duration {
	if _, full := b.connects.Waiting(); full {
		return b.connects.RetryAfter()
	}
	return 0
}

// Admission returns the queue of starting clients, in which the listeners let TLS handshakes wait.
func (b *Broker) Admission() *gate.Admission { return b.connects }

// Backends holds the addresses that have used an API key. Their connections pass the queue of starting clients.
type Backends = gate.Backends

// NewBackends returns an empty set. It calls onUse, which must not block, about once an hour for each address in use.
func NewBackends(onUse func(netip.Addr)) *Backends { return gate.NewBackends(onUse) }

// nextPace returns how many starts may begin until the next tick.
//
// While connected clients wait for the node, they open second connections. Those handshakes would take the time that
// their messages lack. Each handshake also holds memory until its client responds, so a small node spreads a crowd out.
func (b *Broker) nextPace() gate.Pace {
	pace := gate.FullPace()
	if b.pool.CheckOverload() {
		pace.Starts = 1
	}
	perTick := b.limits().CrowdHandshakes / int(time.Second/clock.CoarseTick)
	waiting, _ := b.connects.Waiting()
	switch pressure := b.Pressure(); {
	case perTick == 0:
	case pressure == memory.Critical:
		pace.Handshakes = 1
	case pressure >= memory.Tight, waiting > perTick:
		pace.Handshakes = perTick
	}
	return pace
}
