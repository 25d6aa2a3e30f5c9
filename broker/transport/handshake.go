package transport

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/logs"
)

// These describe a record of TLS (RFC 8446, 5.1).
const (
	recordHeaderSize = 5
	handshakeRecord  = 22
	largestRecord    = 16 << 10
)

// handshake has a turn of the admission while the node computes, and none while it waits for the client.
type handshake struct {
	start   *gate.Start // It is nil on a port without admission.
	cancel  <-chan struct{}
	hello   []byte // TLS has still to read these bytes of the first record.
	hasTurn bool
}

// read returns the rest of the first record, and then the bytes of receive.
func (h *handshake) read(p []byte, receive func([]byte) (int, error)) (int, error) {
	if len(h.hello) > 0 {
		n := copy(p, h.hello)
		h.hello = h.hello[n:]
		return n, nil
	}
	h.endTurn()
	n, err := receive(p)
	h.hasTurn = n > 0 && h.start.BeginStep(h.cancel)
	return n, err
}

func (h *handshake) endTurn() {
	if h.hasTurn {
		h.hasTurn = false
		h.start.EndStep()
	}
}

// shakeHands completes the TLS handshake of a socket. It counts and logs a failure.
func (l *Listener) shakeHands(s *socket) (t *tls.Conn, err error) {
	defer func() { l.countHandshake(s, err) }()
	h, began := &handshake{cancel: l.done}, clock.Now()
	defer h.endTurn()
	err = l.runWithTimeout(s.Conn, l.cfg.HandshakeTimeout, 0, func() (err error) {
		h.hello, err = readHello(s)
		return err
	})
	if err != nil {
		return nil, err
	}
	spent := clock.Since(began) // The time in the queue does not count.
	if err := l.awaitTurn(s, h); err != nil {
		return nil, err
	}
	t, s.handshake = tls.Server(s, l.cert.config), h
	err = l.runRecovered(s.remote, func() error {
		return l.runWithTimeout(s.Conn, l.cfg.HandshakeTimeout, spent, t.Handshake)
	})
	s.handshake = nil
	return t, err
}

// readHello returns the first record of a client. For other bytes it returns only the header, which TLS then refuses.
func readHello(r io.Reader) ([]byte, error) {
	header := make([]byte, recordHeaderSize)
	if _, err := io.ReadFull(r, header); err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint16(header[3:]))
	if header[0] != handshakeRecord || size > largestRecord {
		return header, nil
	}
	record := make([]byte, recordHeaderSize+size)
	_, err := io.ReadFull(r, record[copy(record, header):])
	return record, err
}

// awaitTurn waits for the first turn of a handshake. It returns io.EOF if the client has left meanwhile.
func (l *Listener) awaitTurn(s *socket, h *handshake) error {
	if l.cfg.Admission == nil {
		return nil
	}
	h.start = l.newStart(s)
	if err := h.start.BeginHandshake(l.done); err != nil {
		select {
		case <-l.done:
			return net.ErrClosed
		default:
			return err
		}
	}
	h.hasTurn = true
	if hasLeft(s.Conn) {
		return io.EOF
	}
	return nil
}

// newStart returns the start for a handshake. A proxy's own socket can carry health checks and the requests of many
// users. So it waits only for other sockets of proxies, and each MQTT client on it starts with its CONNECT.
// Likewise, the first few sockets of a backend's address wait only for those of other backends.
func (l *Listener) newStart(s *socket) *gate.Start {
	if contains(l.cfg.TrustedProxies, s.remote.Addr()) {
		return l.proxies.NewStart()
	}
	if l.cfg.Backends.TakeTurn(s.remote.Addr()) {
		return l.backends.NewStart()
	}
	start := l.cfg.Admission.NewStart()
	s.start.Store(start)
	return start
}

func (l *Listener) countHandshake(s *socket, err error) {
	switch {
	case gate.IsRefusal(err):
		l.refusedAtLimit(s.remote, err)
	case err != nil:
		l.handshakeFailed.Add(1)
		l.refused(s.remote, logs.ReasonTLS, err)
	}
}
