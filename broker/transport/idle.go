package transport

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
)

// idleKind orders the HTTP connections without a request. Those of a lower kind are closed first.
type idleKind int

const (
	idleUsed    idleKind = iota // The client has had its responses.
	idleUnused                  // The first request has not arrived.
	idlePolling                 // It carries MQTT for a connected client, who would otherwise need a new handshake.
	idleOfProxy                 // A proxy responds with 502 if it sends a request into a connection that is closing.
	idleKinds
)

// minIdle is how long a connection stays in any case. Its next request may be on the way.
var minIdle = [idleKinds]time.Duration{
	idleUsed: time.Second, idleUnused: 5 * time.Second, idlePolling: 30 * time.Second, idleOfProxy: time.Second,
}

// idleOwner is a client address at one port.
type idleOwner struct {
	port *limiter
	addr netip.Addr
}

type idleConn struct {
	socket          *socket
	kind            idleKind
	owner           idleOwner
	since           time.Time
	inKind, inOwner *list.Element
}

// idleConns has the HTTP connections without a request. Each list has the longest idle connection first.
type idleConns struct {
	mu       sync.Mutex
	bySocket map[*socket]*idleConn
	byKind   [idleKinds]list.List
	byOwner  map[idleOwner]*list.List
}

// connKey is the key of the net.Conn in the context of a request.
type connKey struct{}

func withConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// socketOf returns the socket below a connection of NetListener, or nil for any other value.
func socketOf(conn any) *socket {
	if c, ok := conn.(*http2Conn); ok {
		conn = c.tls
	}
	if c, ok := conn.(*tls.Conn); ok {
		conn = c.NetConn()
	}
	s, _ := conn.(*socket)
	return s
}

// SetPolling records whether the connection of r carries MQTT for a connected client. It may then be idle for longer.
func SetPolling(r *http.Request, isPolling bool) {
	if s := socketOf(r.Context().Value(connKey{})); s != nil {
		s.isPolling.Store(isPolling)
	}
}

// TrackIdle is the ConnState of the port's http.Server. It lets idle connections give way to new ones.
// The port must have a Total.
func (l *Listener) TrackIdle(conn net.Conn, state http.ConnState) {
	s, idle := socketOf(conn), &l.cfg.Total.idle
	idle.mu.Lock()
	defer idle.mu.Unlock()
	idle.removeLocked(s)
	if state != http.StateNew && state != http.StateIdle {
		return
	}
	c := &idleConn{socket: s, owner: idleOwner{l.limit, limit.OriginOf(s.remote.Addr())}, since: clock.Now()}
	switch {
	case contains(l.cfg.TrustedProxies, s.remote.Addr()):
		c.kind, c.owner.addr = idleOfProxy, netip.Addr{}
	case s.isPolling.Load():
		c.kind = idlePolling
	case state == http.StateNew:
		c.kind = idleUnused
	}
	idle.addLocked(c)
}

func (i *idleConns) addLocked(c *idleConn) {
	if i.bySocket == nil {
		i.bySocket, i.byOwner = map[*socket]*idleConn{}, map[idleOwner]*list.List{}
	}
	if i.byOwner[c.owner] == nil {
		i.byOwner[c.owner] = list.New()
	}
	i.bySocket[c.socket] = c
	c.inKind, c.inOwner = i.byKind[c.kind].PushBack(c), i.byOwner[c.owner].PushBack(c)
}

func (i *idleConns) removeLocked(s *socket) {
	c := i.bySocket[s]
	if c == nil {
		return
	}
	delete(i.bySocket, s)
	i.byKind[c.kind].Remove(c.inKind)
	i.byOwner[c.owner].Remove(c.inOwner)
	if i.byOwner[c.owner].Len() == 0 {
		delete(i.byOwner, c.owner)
	}
}

// closeOne closes the connection that findLocked returns, and reports whether there was one. Its slot is then free.
func (i *idleConns) closeOne(findLocked func() *idleConn) bool {
	i.mu.Lock()
	c := findLocked()
	if c == nil {
		i.mu.Unlock()
		return false
	}
	i.removeLocked(c.socket)
	i.mu.Unlock()
	_ = c.socket.Close() // Closing the tls.Conn could wait for the client.
	return true
}

// closeOldest closes one connection, up to the kind last, that has been idle for at least age.
func (i *idleConns) closeOldest(last idleKind, age time.Duration) bool {
	return i.closeOne(func() *idleConn {
		for kind := range last + 1 {
			e := i.byKind[kind].Front()
			if e != nil && clock.Since(e.Value.(*idleConn).since) >= max(age, minIdle[kind]) {
				return e.Value.(*idleConn)
			}
		}
		return nil
	})
}

func (i *idleConns) closeOldestOf(owner idleOwner) bool {
	return i.closeOne(func() *idleConn {
		if i.byOwner[owner] == nil {
			return nil
		}
		now := clock.Now()
		for e := i.byOwner[owner].Front(); e != nil; e = e.Next() {
			if c := e.Value.(*idleConn); now.Sub(c.since) >= minIdle[c.kind] {
				return c
			}
		}
		return nil
	})
}

// displaceIdle calls try until it gets a slot. After each refusal it closes an idle connection that counts against the
// same limit. Without one, it returns the refusal.
func (t *Total) displaceIdle(port *limiter, try func() error) error {
	for {
		err := try()
		if err == nil || t == nil {
			return err
		}
		if full, ok := errors.AsType[*perAddress](err); ok {
			if !t.idle.closeOldestOf(idleOwner{port, full.addr}) {
				return err
			}
		} else if !t.idle.closeOldest(idleOfProxy, 0) {
			return err
		}
	}
}
