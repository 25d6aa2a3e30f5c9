package transport

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"syscall"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/protocol/logs"
)

// errNoBytes means that a connection ended before its first byte, as the health checks of proxies do.
var errNoBytes = errors.New("the peer sent nothing")

// refused logs a connection that failed before the first byte of its protocol. reason is one of logs.ListenerReasons.
func (l *Listener) refused(remote netip.AddrPort, reason string, err error) {
	l.log.Debug("connection refused", "listener", l.cfg.Name, "addr", logs.Addr(remote.Addr()), "err", err)
	if errors.Is(err, errNoBytes) || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, net.ErrClosed) {
		return
	}
	if errors.Is(err, ErrUntrustedPeer) {
		reason = logs.ReasonUntrustedProxy
	}
	l.cfg.Events.Record(refusal(l.cfg.Name, remote, reason, err))
}

// refusal returns the event for a refused connection, with the keys that an operator should check.
func refusal(listener string, remote netip.AddrPort, reason string, err error) logs.Event {
	e := logs.Event{Name: logs.ListenerRefused, Listener: listener, Addr: logs.Addr(remote.Addr()), Reason: reason}
	key := "listeners." + listener
	switch reason {
	case logs.ReasonUntrustedProxy:
		e.Remedy = "add the address to " + key + ".trusted_proxies if it is your proxy"
	case logs.ReasonProxyHeader:
		e.Remedy = "let the proxy send the PROXY protocol, or turn " + key + ".proxy_protocol off"
	case logs.ReasonTLS:
		e.Remedy = "check that clients use TLS and trust " + key + ".cert_file; behind a proxy that sends a PROXY header, turn " +
			key + ".proxy_protocol on"
	case logs.ReasonLimit:
		if errors.Is(err, errMemory) {
			e.Remedy = "add memory or a node"
			break
		}
		e.SetLimit(limitOf(err))
		e.Remedy = "raise the limit; if the address is your proxy, add it to " + key + ".trusted_proxies"
	}
	if gate.IsRefusal(err) {
		e.Remedy = "the clients try again; if this lasts, add processors or nodes"
	}
	e.Detail = err.Error()
	return e
}

// WarnOfForwarded returns a handler that records requests whose X-Forwarded-For is ignored, and passes all to next.
func WarnOfForwarded(next http.Handler, listener string, trusted []netip.Prefix, events *logs.Events) http.Handler {
	remedy := fmt.Sprintf("add the address to listeners.%s.trusted_proxies if it is your proxy", listener)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.Header["X-Forwarded-For"]) > 0 {
			if peer := ClientAddr(r, nil).Addr(); !contains(trusted, peer) {
				events.Record(logs.Event{
					Name: logs.ListenerRefused, Listener: listener, Addr: logs.Addr(peer), Reason: logs.ReasonForwardedFor, Remedy: remedy,
					Message: "X-Forwarded-For is ignored, so all clients of this peer share the limits of one address",
				})
			}
		}
		next.ServeHTTP(w, r)
	})
}

// refusedAtLimit counts and logs a connection that a limit has refused.
func (l *Listener) refusedAtLimit(remote netip.AddrPort, err error) {
	l.cfg.Refusals.Add(limitOf(err))
	l.refusedLimit.Add(1)
	l.refused(remote, logs.ReasonLimit, err)
}
