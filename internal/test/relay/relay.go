// Package relay forwards TCP connections on loopback, for tests that take the network away from another process.
package relay

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// Relay forwards each connection to the first of its targets that accepts it, like a load balancer.
type Relay struct {
	Addr string // host:port on which it listens

	mu      sync.Mutex
	targets []string
	isCut   bool
	links   []*link
}

// link is one forwarded connection.
type link struct {
	client, server net.Conn
	dropsAnswers   atomic.Bool
}

// Write sends bytes of the server to the client.
func (l *link) Write(b []byte) (int, error) {
	if l.dropsAnswers.Load() {
		return len(b), nil
	}
	return l.client.Write(b)
}

func (l *link) forward(to io.Writer, from io.Reader) {
	_, _ = io.Copy(to, from)
	l.close()
}

func (l *link) close() {
	_ = l.client.Close()
	_ = l.server.Close()
}

// Start starts a relay. The end of the test stops it.
func Start(t testing.TB, targets ...string) *Relay {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &Relay{Addr: l.Addr().String(), targets: targets}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			if k, ok := r.dial(c); ok {
				running.Go(func() { k.forward(k.server, c) })
				running.Go(func() { k.forward(k, k.server) })
			}
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		r.Cut()
		running.Wait()
	})
	return r
}

// dial connects to a target for the client c. It closes c if the relay is cut or no target accepts.
func (r *Relay) dial(c net.Conn) (*link, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, target := range r.targets {
		if r.isCut {
			break
		}
		if to, err := net.Dial("tcp", target); err == nil {
			l := &link{client: c, server: to}
			r.links = append(r.links, l)
			return l, true
		}
	}
	_ = c.Close()
	return nil, false
}

// DropAnswers discards all further bytes that the servers send on the current connections.
func (r *Relay) DropAnswers() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.links {
		l.dropsAnswers.Store(true)
	}
}

// Cut closes all connections. Until Mend, the relay also closes each new one.
func (r *Relay) Cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isCut = true
	for _, l := range r.links {
		l.close()
	}
	r.links = nil
}

// Mend lets new connections pass again.
func (r *Relay) Mend() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isCut = false
}
