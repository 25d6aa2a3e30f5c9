package sim

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"testing"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/wakeup"
)

// All ports in memory have the address serverHost. No real server uses it, so a real dial by mistake reaches nothing.
var (
	serverHost = netip.MustParseAddr("127.0.14.1")
	clientHost = netip.MustParseAddr("127.0.0.1")
)

// network holds the open ports of all tests. Numbers are given in turn, so no test meets a port of another.
var network = struct {
	sync.Mutex
	open                   map[netip.AddrPort]*listener
	serverPort, clientPort uint16
}{open: map[netip.AddrPort]*listener{}}

// nextLocked returns an address of host with the next number of port.
func nextLocked(host netip.Addr, port *uint16) netip.AddrPort {
	*port = max(*port+1, 10000)
	return netip.AddrPortFrom(host, *port)
}

// Address returns a free address for a server that the test starts, stops and restarts.
func Address(t testing.TB) string {
	t.Helper()
	if !IsActive() {
		return porttest.Free(t)
	}
	network.Lock()
	defer network.Unlock()
	return nextLocked(serverHost, &network.serverPort).String()
}

// Listen opens a port: in memory in simulated time, else by TCP. bind is an address from Address, or has the port 0.
func Listen(bind string) (net.Listener, error) {
	if !IsActive() {
		return net.Listen("tcp", bind)
	}
	at, err := netip.ParseAddrPort(bind)
	if err != nil {
		return nil, err
	}
	network.Lock()
	defer network.Unlock()
	switch {
	case at.Port() == 0:
		at = nextLocked(serverHost, &network.serverPort)
	case at.Addr() != serverHost:
		return nil, socketError("listen", syscall.EADDRNOTAVAIL)
	case network.open[at] != nil:
		return nil, socketError("listen", syscall.EADDRINUSE)
	}
	l := &listener{at: at, arrived: make(chan struct{}, 1), closed: make(chan struct{})}
	network.open[at] = l
	return l, nil
}

// MustListen is Listen for a port that must open.
func MustListen(t testing.TB, bind string) net.Listener {
	t.Helper()
	l, err := Listen(bind)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// Dial connects to a port of Listen. It has the form of net.Dialer.DialContext.
func Dial(ctx context.Context, kind, address string) (net.Conn, error) {
	if !IsActive() {
		return new(net.Dialer).DialContext(ctx, kind, address)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, errors.Join(errors.New("the network in memory resolves no names"), err)
	}
	network.Lock()
	defer network.Unlock()
	l := network.open[at]
	if l == nil {
		return nil, socketError("dial", syscall.ECONNREFUSED)
	}
	client, server := connect(nextLocked(clientHost, &network.clientPort), at)
	l.waiting = append(l.waiting, server)
	wakeup.Send(l.arrived)
	return client, nil
}

// Server serves HTTP at a port of Listen until the test ends.
func Server(t testing.TB, h http.Handler) *httptest.Server {
	t.Helper()
	s := UnstartedServer(t, h)
	s.Start()
	return s
}

// UnstartedServer is Server for a caller that calls Start or StartTLS itself.
func UnstartedServer(t testing.TB, h http.Handler) *httptest.Server {
	t.Helper()
	s := &httptest.Server{Listener: MustListen(t, "127.0.0.1:0"), Config: &http.Server{Handler: h}}
	t.Cleanup(s.Close)
	return s
}

func socketError(op string, errno syscall.Errno) error {
	return &net.OpError{Op: op, Net: "tcp", Err: os.NewSyscallError(op, errno)}
}

// listener is a port in memory. One goroutine calls Accept.
type listener struct {
	at      netip.AddrPort
	waiting []*conn // guarded by network
	arrived chan struct{}
	closed  chan struct{}
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func (l *listener) Accept() (net.Conn, error) {
	for {
		if c := l.take(); c != nil {
			return c, nil
		}
		select {
		case <-l.arrived:
		case <-l.closed:
			return nil, net.ErrClosed
		}
	}
}

// take returns the oldest connection that waits, or nil.
func (l *listener) take() (c *conn) {
	network.Lock()
	defer network.Unlock()
	if len(l.waiting) > 0 {
		c, l.waiting = l.waiting[0], l.waiting[1:]
	}
	return c
}

func (l *listener) Close() error {
	network.Lock()
	defer network.Unlock()
	if network.open[l.at] != l {
		return net.ErrClosed
	}
	delete(network.open, l.at)
	close(l.closed)
	for _, c := range l.waiting {
		_ = c.Close()
	}
	l.waiting = nil
	return nil
}
