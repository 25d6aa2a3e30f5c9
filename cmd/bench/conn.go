//go:build linux

package bench

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// events gets the events of connections. All methods are called under the loop's lock.
type events interface {
	up(c *conn)                          // logged in, and subscribed if the connection has a subscription
	message(c *conn, p *publication)     // a PUBLISH arrived; its bytes are valid during the call
	acked(c *conn, id uint16, code byte) // a PUBACK, a PUBCOMP, or a PUBREC that refuses; the broker may send any id
	down(c *conn, err error)             // the connection ended, but not through close
}

// subscriber is implemented by events that send their own SUBSCRIBE packets on a running connection.
type subscriber interface {
	subscribed(c *conn, suback []byte) error // an error ends the connection
}

// pinger is implemented by events that wait until the broker has answered all pings of a connection.
type pinger interface {
	pingsAnswered(c *conn)
}

type connState uint8

const (
	dialing     connState = iota
	greeting              // CONNECT is sent
	subscribing           // SUBSCRIBE is sent
	running
	ended
)

// conn is one MQTT connection of the load generator. The loop owns it.
type conn struct {
	loop           *loop
	ev             events
	target         *Target // nil = the target of the crowd
	login          login
	sub            subscription
	number         int // number that the scenario uses for the connection
	state          connState
	mayHaveSession bool    // the CONNECT was sent and not refused, so the broker may have a stored session
	again          bool    // replaces a lost connection and is not logged in yet
	present        bool    // the CONNACK reported an existing session
	fd             int     // -1 when stream is set
	stream         *stream // for TLS and WebSocket; else nil
	polled         uint32  // events for which the socket is registered in epoll
	rest           []byte  // start of an incomplete packet
	out            []byte  // bytes that the socket has not taken yet
	pings          int     // PINGREQs without an answer
	neverReads     bool    // does not read
	neverAcks      bool    // does not send acknowledgements
}

// subscription is the subscription that a connection makes after its login. With an empty topic it makes no
// subscription.
type subscription struct {
	topic string
	qos   byte
}

const subscribeID = 1 // packet id of the only SUBSCRIBE of a connection

// start opens a connection over plain TCP.
func (l *loop) start(c *conn, t *Target) error {
	c.loop, c.fd, c.target = l, -1, t
	family := unix.AF_INET
	if t.addr.Addr().Is6() {
		family = unix.AF_INET6
	}
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		c.state = ended
		return advise(os.NewSyscallError("socket", err))
	}
	c.fd = fd
	l.conns[int32(fd)] = c
	if err := c.dial(t); err != nil {
		c.close()
		return err
	}
	return nil
}

func (c *conn) dial(t *Target) error {
	_ = unix.SetsockoptInt(c.fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1) // an error only makes the connection slower
	if from, ok := t.from(); ok {
		_ = unix.SetsockoptInt(c.fd, unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1)
		if err := unix.Bind(c.fd, sockaddr(from, 0)); err != nil {
			return fmt.Errorf("connect from %s: %w; --ifaddr takes addresses of this machine", from, err)
		}
	}
	// epoll reports EPOLLOUT when the connection is established, even if that happens at once.
	err := unix.Connect(c.fd, sockaddr(t.addr.Addr(), t.addr.Port()))
	if err != nil && !errors.Is(err, unix.EINPROGRESS) {
		return fmt.Errorf("connect to %s: %w", t.addr, advise(err))
	}
	c.polled = unix.EPOLLIN | unix.EPOLLOUT
	ev := unix.EpollEvent{Events: c.polled, Fd: int32(c.fd)}
	return os.NewSyscallError("epoll_ctl", unix.EpollCtl(c.loop.epfd, unix.EPOLL_CTL_ADD, c.fd, &ev))
}

func (c *conn) greet() {
	c.state, c.mayHaveSession = greeting, true
	c.send(c.login.append(nil))
}

// ready handles the epoll events of the socket.
func (c *conn) ready(what uint32) {
	const broken = unix.EPOLLHUP | unix.EPOLLERR
	if c.state == dialing && what&(unix.EPOLLOUT|broken) != 0 {
		if err := c.socketError(); err != nil {
			c.fail(fmt.Errorf("connect to %s: %w", c.target.addr, advise(err)))
			return
		}
		c.greet()
		c.wait()
	}
	if what&unix.EPOLLOUT != 0 && len(c.out) > 0 {
		waiting := c.out
		c.out = nil
		c.send(waiting)
		c.wait()
	}
	switch {
	case c.state == ended || what&(unix.EPOLLIN|broken) == 0:
	case !c.neverReads:
		c.read()
	case what&broken != 0: // epoll always reports these events, and would repeat them forever
		c.fail(closedBy(cmp.Or(c.socketError(), io.EOF)))
	}
}

// socketError returns the pending error of the socket, or nil.
func (c *conn) socketError() error {
	no, err := unix.GetsockoptInt(c.fd, unix.SOL_SOCKET, unix.SO_ERROR)
	if err == nil && no != 0 {
		err = unix.Errno(no)
	}
	return err
}

// wait updates the events for which the socket is registered in epoll.
func (c *conn) wait() {
	if c.fd < 0 || c.state == ended {
		return
	}
	var want uint32
	if !c.neverReads {
		want = unix.EPOLLIN
	}
	if len(c.out) > 0 {
		want |= unix.EPOLLOUT
	}
	if want != c.polled {
		c.polled = want
		ev := unix.EpollEvent{Events: want, Fd: int32(c.fd)}
		_ = unix.EpollCtl(c.loop.epfd, unix.EPOLL_CTL_MOD, c.fd, &ev) // fails only for a socket that was never added
	}
}

// stopReading makes the connection a client that never reads.
func (c *conn) stopReading() {
	c.neverReads = true
	c.wait()
	if c.fd >= 0 {
		_ = unix.SetsockoptInt(c.fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 4096) // otherwise the kernel buffers many bytes
	}
}

// readByte reads one received byte of a plain TCP connection that otherwise never reads.
func (c *conn) readByte() {
	if c.state != ended && c.fd >= 0 {
		_, _ = unix.Read(c.fd, c.loop.buf[:1])
	}
}

func (c *conn) read() {
	n, err := unix.Read(c.fd, c.loop.buf)
	switch {
	case errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR):
	case err != nil:
		c.fail(closedBy(err))
	case n == 0:
		c.fail(closedBy(io.EOF))
	default:
		c.feed(c.loop.buf[:n])
	}
}

func closedBy(err error) error { return fmt.Errorf("the broker closed the connection: %w", err) }

// feed handles received bytes in order, and then sends all resulting acknowledgements together.
func (c *conn) feed(b []byte) {
	c.loop.reads++
	joined := len(c.rest) > 0
	if joined {
		c.rest = append(c.rest, b...)
		b = c.rest
	}
	all := len(b)
	acks := c.loop.acks[:0]
	for c.state != ended {
		first, body, size, err := cut(b)
		if err == nil && size > 0 {
			acks, err = c.packet(acks, first, body)
		}
		if err != nil {
			c.fail(err)
			return
		}
		if size == 0 {
			break
		}
		b = b[size:]
	}
	c.loop.acks = acks
	switch {
	case c.state == ended:
		return
	case len(b) == 0:
		c.rest = nil
	// otherwise rest already holds the bytes; this avoids a copy for each part of a long packet
	case !joined || len(b) < all:
		c.rest = append([]byte(nil), b...)
	}
	if len(acks) > 0 {
		c.send(acks)
	}
}

// packet handles one packet. The broker may be any program, so every packet is validated.
func (c *conn) packet(acks []byte, first byte, body []byte) ([]byte, error) {
	kind := first >> 4
	if c.state == greeting && kind != typeConnack && kind != typeDisconnect {
		c.mayHaveSession = false
		return acks, errors.New("the broker's first packet is not a CONNACK: does this port serve MQTT without TLS or WebSocket?")
	}
	switch kind {
	case typePublish:
		p := &c.loop.received
		var err error
		if *p, err = parsePublish(first, body); err != nil {
			return acks, err
		}
		switch {
		case c.neverAcks:
		case p.qos == 1:
			acks = appendAck(acks, typePuback, p.id)
		case p.qos == 2:
			acks = appendAck(acks, typePubrec, p.id)
		}
		c.ev.message(c, p)
		acks = append(acks, p.reply...)
	case typePuback, typePubrec, typePubrel, typePubcomp:
		id, code, err := ackOf(body)
		if err != nil {
			return acks, err
		}
		switch {
		case kind == typePubrec && code < 0x80:
			acks = appendAck(acks, typePubrel, id)
		case kind == typePubrel:
			acks = appendAck(acks, typePubcomp, id)
		default:
			c.ev.acked(c, id, code)
		}
	case typeConnack:
		return acks, c.connack(body)
	case typeSuback:
		if s, ok := c.ev.(subscriber); ok && c.state == running {
			return acks, s.subscribed(c, body)
		}
		return acks, c.suback(body)
	case typeDisconnect:
		var code byte
		if len(body) > 0 {
			code = body[0]
		}
		return acks, &reasonError{"the broker sent DISCONNECT", code}
	case typePingresp:
		c.pings = max(c.pings-1, 0)
		if p, ok := c.ev.(pinger); ok && c.pings == 0 {
			p.pingsAnswered(c)
		}
	default:
		return acks, errMalformed
	}
	return acks, nil
}

func (c *conn) connack(body []byte) error {
	code, present, err := connackCode(body)
	switch {
	case err != nil:
		return err
	case c.state != greeting:
		return errors.New("the broker sent a second CONNACK")
	case code != 0:
		c.mayHaveSession = false
		return &reasonError{fmt.Sprintf("login of %s refused", c.login.describe()), code}
	}
	c.present = present
	if c.sub.topic == "" {
		c.state = running
		c.ev.up(c)
		return nil
	}
	c.state = subscribing
	c.send(appendSubscribe(nil, c.login.version, subscribeID, c.sub.topic, c.sub.qos))
	return nil
}

func (c *conn) suback(body []byte) error {
	code, err := subackCode(c.login.version, subscribeID, body)
	switch {
	case err != nil:
		return err
	case c.state != subscribing:
		return errors.New("the broker sent an unexpected SUBACK")
	case code > 2: // not a QoS
		return fmt.Errorf("subscription of %s to %s refused: %s", c.login.describe(), c.sub.topic, reason(code))
	}
	c.state = running
	c.ev.up(c)
	return nil
}

// send writes bytes to the socket and keeps those that it does not take.
func (c *conn) send(b []byte) {
	if c.state == ended {
		return
	}
	if c.stream != nil {
		c.stream.send(b)
		return
	}
	if len(c.out) > 0 {
		c.out = append(c.out, b...)
		return
	}
	n, err := unix.SendmsgN(c.fd, b, nil, nil, unix.MSG_NOSIGNAL)
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) {
		n, err = 0, nil
	}
	if err != nil {
		c.fail(closedBy(err))
		return
	}
	if n < len(b) {
		c.out = append(c.out, b[n:]...)
		c.wait()
	}
}

// backlog returns the number of bytes that wait for the socket.
func (c *conn) backlog() int {
	if c.stream != nil {
		return c.stream.backlog()
	}
	return len(c.out)
}

// loggedIn reports whether the connection may send other packets than a CONNECT.
func (c *conn) loggedIn() bool { return c.state == subscribing || c.state == running }

func (c *conn) ping() {
	if c.loggedIn() {
		c.pings++
		c.send([]byte{typePingreq << 4, 0})
	}
}

// fail closes the connection and reports the error to ev.
func (c *conn) fail(err error) {
	if c.state == ended {
		return
	}
	c.close()
	c.ev.down(c, err)
}

// disconnect sends a DISCONNECT and closes the connection.
func (c *conn) disconnect() {
	if c.loggedIn() {
		c.send([]byte{typeDisconnect << 4, 0})
	}
	c.close()
}

func (c *conn) close() {
	if c.state == ended {
		return
	}
	c.state = ended
	c.rest, c.out = nil, nil
	if c.stream != nil {
		c.stream.close()
	} else if c.fd >= 0 {
		delete(c.loop.conns, int32(c.fd))
		_ = unix.Close(c.fd)
	}
}
