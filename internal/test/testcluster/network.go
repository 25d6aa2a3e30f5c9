package testcluster

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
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

	// The keys of these faults are the sender and the receiver.
	refused map[[2]string]bool
	narrow  map[[2]string]bool
	limited []net.Conn // These ends lose large writes.
}

// largestWrite is the number of bytes above which a narrow link loses a write.
const largestWrite = 4000

// cut is a link that drops all bytes until healed is closed.
type cut struct{ healed chan struct{} }

func newNetwork() *network {
	return &network{
		at: map[string]string{}, cuts: map[[2]string]*cut{}, conns: map[*netConn]struct{}{},
		away: map[string]time.Duration{}, refused: map[[2]string]bool{}, narrow: map[[2]string]bool{},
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
	to   string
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
		to := n.at[address]
		link := linkOf(p.node, to)
		c, out, refused := n.cuts[link], p.out, n.refused[[2]string{p.node, to}]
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
		if refused {
			return nil, &net.OpError{Op: "dial", Net: kind, Err: syscall.ECONNREFUSED}
		}
		conn, err := sim.Dial(ctx, kind, address)
		if err != nil {
			return nil, err
		}
		nc := &netConn{Conn: conn, n: n, from: p, to: to, link: link, gone: make(chan struct{})}
		n.mu.Lock()
		n.conns[nc] = struct{}{}
		nc.hole = n.cuts[link] != nil || p.out
		n.delayLocked(nc)
		n.impairLocked(nc)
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

// impair adds the direction from one node to another to n.refused or n.narrow.
func (n *network) impair(faults map[[2]string]bool, from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	faults[[2]string{from, to}] = true
	for c := range n.conns {
		n.impairLocked(c)
	}
}

// impairLocked applies the faults of both directions to a connection.
func (n *network) impairLocked(c *netConn) {
	limit := func(end net.Conn) {
		sim.LimitWrites(end, largestWrite)
		n.limited = append(n.limited, end)
	}
	if n.refused[[2]string{c.from.node, c.to}] {
		_ = c.Conn.Close()
	}
	if n.narrow[[2]string{c.from.node, c.to}] {
		limit(c.Conn)
	}
	if n.narrow[[2]string{c.to, c.from.node}] {
		limit(sim.OtherEnd(c.Conn))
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
	for _, end := range n.limited {
		sim.LimitWrites(end, 0)
	}
	n.limited = nil
	clear(n.cuts)
	clear(n.refused)
	clear(n.narrow)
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
