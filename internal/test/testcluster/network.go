package testcluster

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// network connects the nodes of a cluster by connections that a test can cut. Like a pulled cable, a cut link drops
// all bytes without an error. After the link is healed, its old connections fail.
type network struct {
	mu    sync.Mutex
	at    map[string]string // name of the node behind an address
	cuts  map[[2]string]*cut
	conns map[*netConn]struct{}
	away  map[string]time.Duration // round trip between a distant node and all others
}

// cut is a link that drops all bytes until healed is closed.
type cut struct{ healed chan struct{} }

func newNetwork() *network {
	return &network{
		at: map[string]string{}, cuts: map[[2]string]*cut{}, conns: map[*netConn]struct{}{},
		away: map[string]time.Duration{},
	}
}

func linkOf(a, b string) [2]string {
	if a > b {
		a, b = b, a
	}
	return [2]string{a, b}
}

// netConn is a connection from one node to another.
type netConn struct {
	net.Conn
	n    *network
	from *plug
	link [2]string
	once sync.Once
	gone chan struct{} // closed by Close
	hole bool          // guarded by n.mu: the link was cut, so bytes may be missing
}

// plug is the network connection of one run of a node.
type plug struct {
	n    *network
	node string
	out  bool // guarded by n.mu: this run can send nothing more
}

// plugIn returns the network connection for a new run of a node.
func (n *network) plugIn(node string) *plug { return &plug{n: n, node: node} }

// pull closes all connections of this run, and prevents new ones.
func (p *plug) pull() {
	p.n.mu.Lock()
	defer p.n.mu.Unlock()
	p.out = true
	for c := range p.n.conns {
		if c.from == p {
			c.hole = true
			_ = c.Conn.Close()
		}
	}
}

// dial connects to another node.
func (p *plug) dial(ctx context.Context, kind, address string) (net.Conn, error) {
	n := p.n
	for {
		n.mu.Lock()
		link := linkOf(p.node, n.at[address])
		c, out := n.cuts[link], p.out
		n.mu.Unlock()
		if out {
			return nil, net.ErrClosed
		}
		if c != nil { // the link is cut: the dial gets no answer
			select {
			case <-ctx.Done():
				return nil, ctx.Err()
			case <-c.healed:
				continue
			}
		}
		conn, err := sim.Dial(ctx, kind, address)
		if err != nil {
			return nil, err
		}
		nc := &netConn{Conn: conn, n: n, from: p, link: link, gone: make(chan struct{})}
		n.mu.Lock()
		n.conns[nc] = struct{}{}
		nc.hole = n.cuts[link] != nil || p.out
		n.delayLocked(nc)
		n.mu.Unlock()
		return nc, nil
	}
}

// name records which node has an address.
func (n *network) name(address, node string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.at[address] = node
}

func (n *network) moveAway(node string, roundTrip time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.away[node] = roundTrip
	for c := range n.conns {
		n.delayLocked(c)
	}
}

// delayLocked gives a connection the round trip of its more distant node.
func (n *network) delayLocked(c *netConn) {
	if roundTrip := max(n.away[c.link[0]], n.away[c.link[1]]); roundTrip > 0 {
		sim.SetRoundTrip(c.Conn, roundTrip)
	}
}

func (n *network) cut(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.cuts[linkOf(a, b)] == nil {
		n.cuts[linkOf(a, b)] = &cut{healed: make(chan struct{})}
	}
	for c := range n.conns {
		c.hole = c.hole || c.link == linkOf(a, b)
	}
}

func (n *network) heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if n.cuts[c.link] != nil {
			_ = c.Conn.Close()
		}
	}
	for _, c := range n.cuts {
		close(c.healed)
	}
	clear(n.cuts)
}

// isCut returns the cut of the link, if there is one, and whether bytes of the connection may be missing.
func (c *netConn) isCut() (cut *cut, hole bool) {
	c.n.mu.Lock()
	defer c.n.mu.Unlock()
	return c.n.cuts[c.link], c.hole
}

// Read drops bytes that arrive while the link is cut, and hides that the other side has closed.
func (c *netConn) Read(b []byte) (int, error) {
	for {
		k, err := c.Conn.Read(b)
		cut, hole := c.isCut()
		switch {
		case !hole:
			return k, err
		case cut == nil:
			return 0, net.ErrClosed
		case err == nil:
			continue
		case errors.Is(err, net.ErrClosed): // closed by this side, or by pull
			return 0, err
		case errors.Is(err, os.ErrDeadlineExceeded):
			select {
			case <-c.gone:
				return 0, net.ErrClosed
			default:
				return 0, err
			}
		}
		select {
		case <-cut.healed:
		case <-c.gone:
		}
		return 0, net.ErrClosed
	}
}

// Write drops the bytes while the link is cut.
func (c *netConn) Write(b []byte) (int, error) {
	switch cut, hole := c.isCut(); {
	case !hole:
		return c.Conn.Write(b)
	case cut == nil:
		return 0, net.ErrClosed
	}
	return len(b), nil
}

// Close closes the connection. On a cut link, the other side notices it only after Heal.
func (c *netConn) Close() error {
	c.once.Do(func() { close(c.gone) })
	if cut, _ := c.isCut(); cut != nil {
		return c.SetReadDeadline(time.Unix(1, 0)) // wakes the reader, which ends
	}
	c.n.mu.Lock()
	delete(c.n.conns, c)
	c.n.mu.Unlock()
	return c.Conn.Close()
}
