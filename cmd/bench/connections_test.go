//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
)

// TestConnectionsEnd checks that lost connections are counted with their reason, and end a run that cannot continue.
func TestConnectionsEnd(t *testing.T) {
	for _, tt := range []struct {
		name string
		last delivery // last delivery to each reader
		why  string
	}{
		{"closed", delivery{end: func(c net.Conn) { c.Close() }}, "the broker closed the connection: EOF"},
		{"reset", delivery{end: reset}, "the broker closed the connection: connection reset by peer"},
		{"no packet", delivery{raw: []byte{0x30, 0xff, 0xff, 0xff, 0xff}}, errMalformed.Error()},
		{"packet of a client", delivery{raw: []byte{typePingreq << 4, 0}}, errMalformed.Error()},
		{"broken PUBLISH", delivery{raw: []byte{0x36, 3, 0, 1, 'a'}}, errMalformed.Error()},
		{"second CONNACK", delivery{raw: []byte{typeConnack << 4, 2, 0, 0}}, "the broker sent a second CONNACK"},
		{"second SUBACK", delivery{raw: []byte{typeSuback << 4, 3, 0, 1, 0}}, "the broker sent an unexpected SUBACK"},
		{
			"DISCONNECT",
			delivery{raw: []byte{typeDisconnect << 4, 2, 0x8e, 0}},
			"the broker sent DISCONNECT: session taken over, another run uses the same client ids: choose another --prefix (0x8E)",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			f := &fake{deliver: func(_ string, n int) []delivery {
				if n < 4 {
					return []delivery{{n: n}}
				}
				return []delivery{tt.last}
			}}
			f.start(t)
			o := room(f.lossy(4), 0)
			o.InFlight = 10
			r := check(t, o)
			if r.Disconnected != 2 || r.DisconnectedWhy != tt.why || r.Delivered != 6 || *r.Lost != 14 {
				t.Errorf("%s, %q; %d of %d delivered", faults(r), r.DisconnectedWhy, r.Delivered, r.Published)
			}
		})
	}
	t.Run("of all subscribers", func(t *testing.T) {
		t.Parallel()
		f := new(fake)
		f.suback = func(id uint16) []byte {
			return []byte{typeSuback << 4, 3, byte(id >> 8), byte(id), 0, 0x30, 3, 0, 1, 't', typeDisconnect << 4, 0}
		}
		f.start(t)
		r := check(t, &Listen{Target: f.target(4), Subscribers: 1, Filter: "t", Duration: forever})
		if r.Disconnected != 1 || r.DisconnectedWhy != "the broker sent DISCONNECT: code 0x00" {
			t.Errorf("%s, %q", faults(r), r.DisconnectedWhy)
		}
	})
	t.Run("of all publishers", func(t *testing.T) {
		t.Parallel()
		f := &fake{ack: func(int, uint16) [][]byte { return [][]byte{{typeDisconnect << 4, 1, 0x93}} }}
		f.start(t)
		for _, s := range []scenario{
			room(f.lossy(5), 1),
			&Publish{Target: f.lossy(5), Publishers: 1, InFlight: 3, QoS: 1, Topic: "t", Duration: forever},
		} {
			r := check(t, s)
			if r.Disconnected == 0 || !strings.HasSuffix(r.DisconnectedWhy, "receive maximum exceeded, lower -F (0x93)") || r.Acked != 0 {
				t.Errorf("%s, %q", faults(r), r.DisconnectedWhy)
			}
		}
	})
}

// TestStuckIsCutOff checks that a reader that never reads counts only as disconnected when the broker closes its
// connection.
func TestStuckIsCutOff(t *testing.T) {
	f := &fake{deliver: func(to string, n int) []delivery {
		d := delivery{n: n}
		if to == "c-2" && n == 5 {
			d.end = reset
		}
		return []delivery{d}
	}}
	f.start(t)
	o := room(f.target(4), 0)
	o.Readers, o.Stuck = 1, 1
	r := check(t, o)
	if got := faults(r); got != "lost 0, late 0, repeated 0, refused 0, disconnected 1" || r.Connections != 3 || r.Delivered != 10 {
		t.Errorf("%s, %d connections, %d delivered", got, r.Connections, r.Delivered)
	}
	if want := "the broker closed the connection: connection reset by peer"; r.DisconnectedWhy != want {
		t.Errorf("%q, want %q", r.DisconnectedWhy, want)
	}
}

// TestCannotConnect checks that the error of a run that cannot start names the reason and a remedy.
func TestCannotConnect(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	nobody := (&fake{at: closed.Addr().(*net.TCPAddr).AddrPort()}).target(4)
	closed.Close()
	for _, tt := range []struct {
		name   string
		target func(t *testing.T) Target
		want   string
	}{
		{
			"nobody is there", func(*testing.T) Target { return nobody },
			"with 0 of 1 connected: connect to " + fmt.Sprintf("%s:%d", nobody.Host, nobody.Port) + ": connection refused; is a broker running there?",
		},
		{
			"no such host", func(*testing.T) Target { return Target{Host: "no..host", Port: 1, Version: 4} },
			"find the broker: lookup no..host",
		},
		{"closes at once", func(t *testing.T) Target { return stub(t, "") }, "with 0 of 1 connected: the broker closed the connection: "},
		{
			"HTTP", func(t *testing.T) Target { return stub(t, "HTTP/1.1 400 Bad Request\r\n"+strings.Repeat("x", 100)) },
			"with 0 of 1 connected: the broker's first packet is not a CONNACK: does this port serve MQTT without TLS or WebSocket?",
		},
		{"half a CONNACK", func(t *testing.T) Target { return stub(t, "\x20\x01\x00") }, "with 0 of 1 connected: " + errMalformed.Error()},
		{
			"login refused", answering(5, &fake{connack: func(string) []byte { return []byte{0x20, 3, 0, 0x86, 0} }}),
			`with 0 of 1 connected: login of c-0 as "me" refused: wrong user name or password, give them with -u and -P (0x86)`,
		},
		{
			"version refused", answering(3, &fake{connack: func(string) []byte { return []byte{0x20, 2, 0, 1} }}),
			"unacceptable protocol version, choose another with -V (0x01)",
		},
		{
			"SUBSCRIBE refused", answering(4, &fake{suback: func(id uint16) []byte { return []byte{0x90, 3, byte(id >> 8), byte(id), 0x80} }}),
			`with 0 of 1 connected: subscription of c-0 as "me" to t refused: no reason given (0x80)`,
		},
		{
			"SUBACK of another", answering(4, &fake{suback: func(id uint16) []byte { return []byte{0x90, 3, byte(id >> 8), byte(id) + 1, 0} }}),
			errMalformed.Error(),
		},
		{
			"foreign address", func(t *testing.T) Target {
				at := stub(t, "")
				at.From = []netip.Addr{netip.MustParseAddr("192.0.2.1")}
				return at
			}, "connection 1 of 1: connect from 192.0.2.1: cannot assign requested address; --ifaddr takes addresses of this machine",
		},
		{
			"address of another kind", func(t *testing.T) Target {
				at := stub(t, "")
				at.From = []netip.Addr{netip.IPv6Loopback()}
				return at
			}, "--ifaddr ::1 cannot reach 127.0.0.1: one is IPv4, the other IPv6",
		},
		{
			"cannot dial", func(*testing.T) Target {
				return Target{Version: 4, Dial: func(context.Context) (net.Conn, error) { return nil, errors.New("no certificate") }}
			}, "connection 1 of 1: no certificate",
		},
		{
			"no such process", func(t *testing.T) Target {
				at := stub(t, "")
				at.PIDs = []int{1 << 30}
				return at
			}, "--pid: process 1073741824 does not run here: ",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r, err := (&Idle{Target: tt.target(t), Connections: 1, Filter: "t", Clean: true}).Run(t.Context())
			if r != nil || err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%v, want %s", err, tt.want)
			}
		})
	}
}

func answering(version byte, f *fake) func(t *testing.T) Target {
	return func(t *testing.T) Target {
		f.start(t)
		at := f.target(version)
		at.User = "me"
		return at
	}
}

// TestKeepAlive checks that idle connections send pings, also those that are opened later.
func TestKeepAlive(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	pings := 0
	f := &fake{saw: func(kind byte) {
		if kind == typePingreq {
			if pings++; pings == 4 {
				cancel()
			}
		}
	}}
	f.start(t)
	at := f.target(4)
	at.KeepAlive = 1
	r, err := (&Idle{Target: at, Connections: 2, Clean: true, Hold: forever}).Run(ctx)
	if err != nil || r.Connections != 2 || r.Disconnected != 0 {
		t.Errorf("%+v, %v", r, err)
	}
}
