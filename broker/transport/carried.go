package transport

import (
	"net"
	"net/http"

	"github.com/madang-chat/madang/broker/gate"
)

// carrier is a connection whose bytes travel in HTTP requests.
type carrier interface {
	// Transport returns the value for Conn.Transport.
	Transport() string
}

// Carry serves a client whose bytes travel in HTTP requests, under the limits of WebSocket clients. The connection has
// no socket of its own, so it also takes a slot of total. open makes the connection, which must call release once, when
// it holds no more memory. Carry returns false after it has refused r.
func (h *WebSocketHandler) Carry(
	w http.ResponseWriter, r *http.Request, total *Total, open func(release func()) net.Conn,
) bool {
	if !h.enter(w) {
		return false
	}
	defer h.running.Done()
	addr := ClientAddr(r, h.cfg.TrustedProxies)
	key, release := h.reserve(w, addr)
	if release == nil {
		return false
	}
	start, err := h.awaitStart(r)
	if err != nil {
		release()
		h.refuseAsBusy(w, h.cfg.Admission.RetryAfter())
		return false
	}
	if err := total.take(); err != nil {
		release()
		h.refuseAtLimit(w, addr, err)
		return false
	}
	c := newConn(h.carried, anyStream{open(func() { release(); total.release() })}, addr)
	c.client, c.Start = key, start
	h.running.Go(func() { c.run(h.handle) })
	return true
}

// awaitStart returns the start of a carried client. Like a TLS handshake, an opened connection holds memory for several
// round trips before its CONNECT. So a client without a handshake of its own waits in the queue of handshakes.
func (h *WebSocketHandler) awaitStart(r *http.Request) (*gate.Start, error) {
	start := takeStart(r)
	if start != nil || h.cfg.Admission == nil {
		return start, nil
	}
	start = h.cfg.Admission.NewStart()
	if err := start.BeginHandshake(r.Context().Done()); err != nil {
		return nil, err
	}
	start.EndStep()
	return start, nil
}

// takeStart returns the start that began with the TLS handshake of a request's socket. It does so once, and else
// returns nil.
func takeStart(r *http.Request) *gate.Start {
	if s := socketOf(r.Context().Value(connKey{})); s != nil {
		return s.start.Swap(nil)
	}
	return nil
}

// AdmitOrigin lets a page of an allowed origin read the response to r. It refuses any other page, and returns false.
func (h *WebSocketHandler) AdmitOrigin(w http.ResponseWriter, r *http.Request) bool {
	origin := r.Header.Get("Origin")
	if origin == "" || r.Header.Get("Sec-Fetch-Site") == "same-origin" { // also behind a proxy that changes the Host
		return true
	}
	if !h.AllowOrigin(origin, r.Host) {
		h.refusedOrigin.Add(1)
		h.cfg.Refuse(w, http.StatusForbidden, h.originRefusal(origin))
		return false
	}
	w.Header().Set("Access-Control-Allow-Origin", origin)
	return true
}
