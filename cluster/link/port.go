package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	handshakeTime = 5 * time.Second
	handshakes    = 64 // concurrent handshakes; an unauthenticated client occupies one for handshakeTime at most
	acceptPause   = 50 * time.Millisecond
	keepAlive     = 5 * time.Second
	userTimeout   = 10 * time.Second // for the other machine to acknowledge sent data or a keep-alive probe
)

// Conn is a connection to another node.
type Conn struct {
	*tls.Conn
	// Peer is the id of the other node, from its certificate.
	Peer string
	// Proof is what the other node has shown. Only an accepted connection has one.
	Proof Proof
}

// Port is the node's port for other nodes. Register protocols with Handle, then call Serve.
type Port struct {
	id   *Identity
	log  *slog.Logger
	ln   net.Listener
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	slots   chan struct{} // one per handshake in progress
	running sync.WaitGroup

	mu       sync.Mutex
	handlers map[string]func(*Conn)
	open     map[net.Conn]struct{}
	closed   bool

	cluster, openProtocol string // see SetCluster
	disks                 Disks
}

// NewPort returns a port that accepts the connections of ln from Serve on. Close closes ln.
func NewPort(ln net.Listener, id *Identity, log *slog.Logger) *Port {
	return &Port{
		id: id, log: log, ln: ln, dial: new(net.Dialer).DialContext, slots: make(chan struct{}, handshakes), handlers: map[string]func(*Conn){},
		open: map[net.Conn]struct{}{},
	}
}

// Addr returns the address on which the port listens.
func (p *Port) Addr() net.Addr { return p.ln.Addr() }

// ID returns the id of the node.
func (p *Port) ID() string { return p.id.ID() }

// Handle registers the function that serves the connections of a protocol. Each connection gets a goroutine, and is
// closed when f returns. Call Handle before Serve.
func (p *Port) Handle(protocol string, f func(*Conn)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handlers[protocol] = f
}

// DialWith replaces the net.Dialer, so that a test can cut the network. Call it before Dial.
func (p *Port) DialWith(dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	p.dial = dial
}

// Serve accepts connections until Close.
func (p *Port) Serve() {
	p.mu.Lock()
	config := p.serverConfig(slices.Sorted(maps.Keys(p.handlers)))
	p.mu.Unlock()
	for {
		c, err := p.ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			p.log.Warn("cannot accept connections of nodes, trying again", "err", err)
			time.Sleep(acceptPause)
			continue
		}
		if !p.track(c) {
			_ = c.Close()
			return
		}
		p.slots <- struct{}{}
		go p.serve(c, config)
	}
}

func (p *Port) serve(c net.Conn, config *tls.Config) {
	defer p.untrack(c)
	conn, protocol, err := p.greet(c, config)
	<-p.slots
	if err == nil {
		err = p.checkProof(conn, protocol)
	}
	if errors.Is(err, net.ErrClosed) {
		return // the port is closed
	}
	if err != nil {
		p.log.Warn("a connection to the cluster port was refused", "remote", c.RemoteAddr(), "err", err)
		return
	}
	p.mu.Lock()
	f := p.handlers[protocol]
	p.mu.Unlock()
	if f == nil {
		p.log.Warn("a node offered no protocol that the cluster port supports", "node", conn.Peer, "protocol", protocol)
		return
	}
	f(conn)
}

// greet does the handshake of an accepted connection.
func (p *Port) greet(c net.Conn, config *tls.Config) (*Conn, string, error) {
	setKeepAlive(c)
	t := tls.Server(c, config)
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTime)
	defer cancel()
	var proof Proof
	if err := t.HandshakeContext(context.WithValue(ctx, proofKey{}, &proof)); err != nil {
		return nil, "", p.id.explain(err)
	}
	s := t.ConnectionState()
	return &Conn{Conn: t, Peer: peerOf(&s), Proof: proof}, protocolOf(s.NegotiatedProtocol), nil
}

// Dial connects to the port of another node. If want is not empty, it must be the id of the node at that address.
func (p *Port) Dial(ctx context.Context, address, protocol, want string) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTime)
	defer cancel()
	c, err := p.dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	setKeepAlive(c)
	protocol = p.alpn(protocol)
	t := tls.Client(c, p.id.config(protocol, p.ProofFor(want).encode()))
	if err := t.HandshakeContext(ctx); err != nil {
		_ = c.Close()
		return nil, fmt.Errorf("handshake with the node at %s: %w", address, p.id.explain(err))
	}
	s := t.ConnectionState()
	peer := peerOf(&s)
	switch {
	case want != "" && peer != want:
		err = fmt.Errorf("node %q is at %s, not %q", peer, address, want)
	case s.NegotiatedProtocol != protocol:
		err = fmt.Errorf("the node at %s does not speak %s", address, protocol)
	}
	if err != nil {
		_ = t.Close()
		return nil, err
	}
	return &Conn{Conn: t, Peer: peer}, nil
}

func setKeepAlive(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: keepAlive, Interval: keepAlive, Count: 3})
		_ = setUserTimeout(tcp, userTimeout)
	}
}

// track records an accepted connection, for which Close then waits. It returns false if the port is closed.
func (p *Port) track(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.open[c] = struct{}{}
		p.running.Add(1)
	}
	return !p.closed
}

func (p *Port) untrack(c net.Conn) {
	_ = c.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.open, c)
	p.running.Done()
}

// Close closes the port and every accepted connection, and returns when all handlers have ended. Connections made by
// Dial stay open; their callers close them.
func (p *Port) Close() error {
	p.mu.Lock()
	again := p.closed
	p.closed = true
	for c := range p.open {
		_ = c.Close()
	}
	p.mu.Unlock()
	if again {
		return nil
	}
	err := p.ln.Close()
	p.running.Wait()
	return err
}
