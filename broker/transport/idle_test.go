package transport

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/internal/test/sim"
)

// idlePort records which of its connections are closed. Its client 9 is a proxy.
type idlePort struct {
	*Listener
	t      *testing.T
	closed []string
}

func clientAt(n byte) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, n}) }

func newIdlePort(t *testing.T, total, perAddress int) *idlePort {
	l, err := Listen(ListenerConfig{
		Bind: "127.0.0.1:0", Listen: sim.Listen, Total: NewTotal(total), PerAddress: perAddress,
		TrustedProxies: []netip.Prefix{netip.PrefixFrom(clientAt(9), 32)},
	}, quiet)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return &idlePort{Listener: l, t: t}
}

func (p *idlePort) open(name string, client byte, states ...http.ConnState) {
	p.t.Helper()
	conn, _ := net.Pipe()
	remote, key, err := p.admit(conn, netip.AddrPortFrom(clientAt(client), 1))
	if err != nil {
		p.t.Fatal(err)
	}
	s := &socket{Conn: conn, remote: remote, release: func() {
		p.limit.release(key)
		p.closed = append(p.closed, name)
	}}
	for _, state := range states {
		p.TrackIdle(s, state)
	}
}

func (p *idlePort) expectClosed(names ...string) {
	p.t.Helper()
	if !slices.Equal(p.closed, names) {
		p.t.Fatalf("closed %q, want %q", p.closed, names)
	}
}

func (p *idlePort) expectRefusal(client byte, want error) {
	p.t.Helper()
	if _, _, err := p.admit(nil, netip.AddrPortFrom(clientAt(client), 1)); !errors.Is(err, want) {
		p.t.Fatalf("got %v, want %v", err, want)
	}
}

func TestIdleConnectionsGiveWayInOrder(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p := newIdlePort(t, 7, 0)
		p.open("busy", 1, http.StateIdle, http.StateActive)
		p.open("upgraded", 1, http.StateNew, http.StateHijacked)
		p.open("proxy", 9, http.StateIdle)
		p.open("silent", 1, http.StateNew)
		p.open("older", 1, http.StateIdle)
		sim.Sleep(t, 4*time.Second)
		p.open("newer", 2, http.StateIdle)
		sim.Sleep(t, time.Second)
		p.open("just used", 1, http.StateIdle)
		for range 4 {
			p.open("new", 3, http.StateNew)
		}
		p.expectRefusal(3, ErrTooManyConnections)
		p.expectClosed("older", "newer", "silent", "proxy")
	})
}

func TestFullAddressDisplacesOnlyItsOwnConnections(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p := newIdlePort(t, 10, 2)
		p.open("other", 2, http.StateIdle)
		p.open("slow", 1, http.StateNew)
		p.open("own", 1, http.StateIdle)
		sim.Sleep(t, time.Second)
		p.open("new", 1)
		p.expectRefusal(1, ErrTooManyConnections)
		p.expectClosed("own")
	})
}

func TestPressureClosesIdleConnectionsAndLimitsNewOnes(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p := newIdlePort(t, 1000, 0)
		p.open("proxy", 9, http.StateIdle)
		p.open("older", 1, http.StateIdle)
		sim.Sleep(t, 4*time.Second)
		p.open("newer", 1, http.StateIdle)
		sim.Sleep(t, time.Second)
		p.cfg.Total.Relieve(memory.Normal)
		p.expectClosed()
		p.cfg.Total.Relieve(memory.Tight)
		p.expectClosed("older")
		p.cfg.Total.Relieve(memory.Critical)
		p.expectClosed("older", "newer", "proxy")
		for range 2 + spareSockets {
			p.open("spare", 1)
			p.cfg.Total.Relieve(memory.Critical)
		}
		p.expectRefusal(1, errMemory)
		p.cfg.Total.Relieve(memory.Low)
		p.open("later", 1)
	})
}

func TestIdleHTTP2GivesWay(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		total := NewTotal(1)
		_, post := serveHTTP2(t, ListenerConfig{Total: total}, func(w http.ResponseWriter, _ *http.Request) {
			sim.Sleep(t, 10*time.Second)
			if err := total.take(); err != nil {
				_, _ = io.WriteString(w, "the request keeps its slot")
			}
		})
		expectBody(t, post(nil), http.StatusOK, "keeps its slot")
		sim.Sleep(t, 2*time.Second)
		if err := total.take(); err != nil {
			t.Error(err)
		}
	})
}
