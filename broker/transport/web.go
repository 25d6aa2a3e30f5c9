package transport

import (
	"net"
	"net/http"
	"time"
)

// webListener passes the connections of a Listener to an http.Server.
type webListener struct {
	l     *Listener
	ready chan net.Conn
}

// NetListener returns the port as a net.Listener for an http.Server. Accept returns connections whose PROXY header
// and TLS handshake are complete. Each handshake has its own goroutine, so a slow client delays no other. TLS
// connections are *tls.Conn, which net/http recognizes. Closing the net.Listener closes the Listener.
func (l *Listener) NetListener() net.Listener {
	w := &webListener{l: l, ready: make(chan net.Conn)}
	l.web.Go(func() {
		l.accept(func() error {
			s, err := l.acceptNet()
			switch {
			case err != nil:
				return err
			case l.cert == nil && !l.cfg.ProxyProtocol:
				w.admit(s)
			default:
				l.web.Go(func() { w.admit(s) })
			}
			return nil
		})
	})
	return w
}

// admit prepares a connection and waits until it is accepted.
func (w *webListener) admit(s *socket) {
	l := w.l
	l.active.Add(1)
	t, key, err := l.prepare(s)
	if err != nil {
		l.active.Add(-1)
		return
	}
	s.release = func() {
		l.limit.release(key)
		l.active.Add(-1)
	}
	var conn net.Conn = s
	if t != nil {
		conn = t
		if state := t.ConnectionState(); state.NegotiatedProtocol == http2Protocol {
			conn = &http2Conn{Conn: t, tls: t, state: state, client: key}
		}
	}
	select {
	case w.ready <- conn:
	case <-l.done:
		_ = s.Close()
	}
}

// Accept waits for a connection that is ready for HTTP.
func (w *webListener) Accept() (net.Conn, error) {
	select {
	case c := <-w.ready:
		return c, nil
	case <-w.l.done:
		return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: w.Addr(), Err: net.ErrClosed}
	}
}

// Close closes the Listener.
func (w *webListener) Close() error { return w.l.Close() }

// Addr returns the address on which the port is open.
func (w *webListener) Addr() net.Addr { return w.l.Addr() }

// NewHTTPServer returns a server with limits against slow clients: 10 s for the header, 30 s for a request with its
// body, 60 s for the response, 2 min between requests, 16 KiB of header. A handler that streams (SSE, long poll)
// removes the write limit of its response with http.ResponseController.SetWriteDeadline. The limits do not apply to
// WebSocket connections after the upgrade. The server speaks HTTP/1.1; see also OfferHTTP2.
func NewHTTPServer(handler http.Handler) *http.Server {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	return &http.Server{
		Handler:                      handler,
		DisableGeneralOptionsHandler: true, // OPTIONS * is handled like any other request
		ReadHeaderTimeout:            10 * time.Second,
		ReadTimeout:                  30 * time.Second,
		WriteTimeout:                 60 * time.Second,
		IdleTimeout:                  2 * time.Minute,
		MaxHeaderBytes:               16 << 10,
		ConnContext:                  withConn,
		Protocols:                    protocols,
	}
}

var _ net.Listener = (*webListener)(nil)
