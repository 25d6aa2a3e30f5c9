package transport

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"
)

const (
	http2Protocol = "h2"
	http2Streams  = 100     // requests at once on one connection
	http2Window   = 1 << 20 // bytes of a body that no handler has read; a connection may have twice as many
	http2Frame    = 16 << 10
)

// http2Conn is a TLS connection that has agreed on HTTP/2. It hides its type from net/http, which then chooses the
// protocol by the first bytes. Some WebSocket libraries offer h2 by ALPN, and speak HTTP/1.1 regardless.
type http2Conn struct {
	net.Conn  // the same as tls
	tls       *tls.Conn
	state     tls.ConnectionState
	client    netip.Addr  // key of the limit per address
	isInUse   atomic.Bool // a request has the connection's own slot under the limits
	isSending atomic.Bool // A second request uses the slot of the MQTT connection that this one carries.
}

// OfferHTTP2 lets clients of a TLS port choose HTTP/2. Without TLS it does nothing. s is a server of NewHTTPServer with
// its final handler. Call it before NetListener.
//
// Handlers get the deadlines of HTTP/1.1. Each request beside the first counts as a connection, so the limits of
// connections still bound the requests in progress. refuse answers a request above them.
func (l *Listener) OfferHTTP2(s *http.Server, refuse func(w http.ResponseWriter, status int, why string)) {
	if l.cert == nil {
		return
	}
	l.cert.config.NextProtos = []string{"mqtt", http2Protocol, "http/1.1"}
	s.Protocols.SetUnencryptedHTTP2(true) // see http2Conn
	s.HTTP2 = &http.HTTP2Config{
		MaxConcurrentStreams: http2Streams, MaxReadFrameSize: http2Frame, WriteByteTimeout: s.WriteTimeout,
		MaxReceiveBufferPerStream: http2Window, MaxReceiveBufferPerConnection: 2 * http2Window,
	}
	next := s.Handler
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, ok := r.Context().Value(connKey{}).(*http2Conn)
		if ok {
			r = r.WithContext(r.Context()) // a handler must not change the request of net/http
			r.TLS = &c.state
		}
		if !ok || r.ProtoMajor != 2 {
			next.ServeHTTP(w, r)
			return
		}
		release, err := l.reserveRequest(c)
		if err != nil {
			w.Header().Set("Retry-After", "1")
			refuse(w, http.StatusServiceUnavailable, err.Error())
			return
		}
		defer release()
		x := newExchange(w, r, s, c.tls.NetConn())
		defer x.finish()
		next.ServeHTTP(x, r)
	})
}

// reserveRequest takes a slot under the limits of connections for a request of HTTP/2.
func (l *Listener) reserveRequest(c *http2Conn) (release func(), err error) {
	if c.isInUse.CompareAndSwap(false, true) {
		return func() { c.isInUse.Store(false) }, nil
	}
	if socketOf(c).isPolling.Load() && c.isSending.CompareAndSwap(false, true) {
		return func() { c.isSending.Store(false) }, nil
	}
	if err := l.limit.take(c.client); err != nil {
		l.refusedAtLimit(socketOf(c).remote, err)
		return nil, err
	}
	return func() { l.limit.release(c.client) }, nil
}
