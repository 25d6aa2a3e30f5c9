package cluster

import (
	"context"
	"fmt"
	"net"
	"sync"

	"github.com/madang-chat/madang/cluster/link"
)

// Listener returns the listener for one of Config.Protocols. It accepts only members; the RemoteAddr of a connection is
// the member's id. Its connections end when the node closes. On a node without a cluster it accepts nothing.
func (n *Node) Listener(protocol string) net.Listener { return n.listeners[protocol] }

// Dial connects to a member with one of Config.Protocols. The caller closes the connection.
func (n *Node) Dial(ctx context.Context, id, protocol string) (net.Conn, error) {
	m, found := n.member(id)
	if !found || n.cfg.Port == nil {
		return nil, fmt.Errorf("%w: %q", ErrNotMember, id)
	}
	c, err := n.cfg.Port.Dial(ctx, m.Address, protocol, id)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// openListeners makes the listeners of Config.Protocols. It runs before the port serves.
func (n *Node) openListeners() {
	n.listeners = map[string]*memberListener{}
	for _, protocol := range n.cfg.Protocols {
		l := &memberListener{node: n, conns: make(chan net.Conn)}
		l.ctx, l.cancel = context.WithCancel(n.ctx)
		n.listeners[protocol] = l
		if n.cfg.Port != nil {
			n.cfg.Port.Handle(protocol, l.handOver)
		}
	}
}

// memberListener is a net.Listener for the connections of one protocol.
type memberListener struct {
	node   *Node
	conns  chan net.Conn
	ctx    context.Context // ends when the listener or the node closes
	cancel context.CancelFunc
}

// handOver gives a connection to Accept. It returns when the connection is closed, since the port closes it on return.
func (l *memberListener) handOver(c *link.Conn) {
	if !l.node.IsMember(c.Peer) {
		return // not a member, or this node does not know it yet; the other node tries again
	}
	conn := &memberConn{Conn: c, peer: memberAddr(c.Peer), closed: make(chan struct{})}
	select {
	case l.conns <- conn:
	case <-l.ctx.Done():
		return
	}
	select {
	case <-conn.closed:
	case <-l.node.ctx.Done():
	}
}

// Accept implements net.Listener.
func (l *memberListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *memberListener) Close() error {
	l.cancel()
	return nil
}

// Addr implements net.Listener.
func (l *memberListener) Addr() net.Addr { return memberAddr(l.node.cfg.NodeID) }

// memberConn is an accepted connection of a member.
type memberConn struct {
	net.Conn
	peer   memberAddr
	once   sync.Once
	closed chan struct{}
}

// RemoteAddr returns the id of the member.
func (c *memberConn) RemoteAddr() net.Addr { return c.peer }

// Close closes the connection.
func (c *memberConn) Close() error {
	defer c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// memberAddr is the id of a member as a net.Addr.
type memberAddr string

func (memberAddr) Network() string  { return "member" }
func (a memberAddr) String() string { return string(a) }
