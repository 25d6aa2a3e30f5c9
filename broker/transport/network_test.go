package transport

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// The tests of this file use ListenerConfig.Listen with a network in memory. They run in simulated time, so their times
// are exact.

// bareListener accepts connections that have only the methods of net.Conn, like those of net.Pipe.
type bareListener struct{ net.Listener }

func listenBare(bind string) (net.Listener, error) {
	l, err := sim.Listen(bind)
	return bareListener{l}, err
}

func (l bareListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return struct{ net.Conn }{c}, err
}

// forNetworks runs a test in simulated time for each transport, on connections with and without TryWrite.
func forNetworks(t *testing.T, fn func(t *testing.T, transport string, o options)) {
	for name, bare := range map[string]bool{"memory": false, "bare": true} {
		for _, transport := range transports {
			t.Run(name+"/"+transport, func(t *testing.T) {
				sim.Always(t, func(t *testing.T) { fn(t, transport, options{bare: bare}) })
			})
		}
	}
}

// stall connects a client that does not read, and fills the connection and its queue. It returns the number of bytes.
func stall(t *testing.T, s *server) (c *Conn, cl *client, total int) {
	t.Helper()
	cl, c = s.dial(t, nil), s.conn(t)
	began := time.Now()
	for n := 1; n > 0; total += n {
		sim.Sleep(t, 0)
		n = fill(t, c, publish(1000, 'x'))
	}
	sim.ExpectTime(t, "Queue and Flush return", began, 0, 0)
	return c, cl, total
}

// TestStallIsTimed checks that a stall counts from the last progress, and ends when the client has read everything.
func TestStallIsTimed(t *testing.T) {
	forNetworks(t, func(t *testing.T, transport string, o options) {
		c, cl, total := stall(t, serve(t, transport, o, nil))
		for _, step := range []struct {
			read int
			want time.Duration
		}{{0, 7 * time.Second}, {0, 14 * time.Second}, {100 << 10, 7 * time.Second}, {total - 100<<10, 0}} {
			if _, err := io.CopyN(io.Discard, cl, int64(step.read)); err != nil {
				t.Fatal(err)
			}
			sim.Sleep(t, 7*time.Second)
			if got := c.StalledFor().Round(time.Microsecond); got != step.want || (c.Queued() == 0) != (got == 0) {
				t.Errorf("7 s after reading %d bytes: StalledFor %v, want %v; %d queued", step.read, got, step.want, c.Queued())
			}
		}
	})
}

// TestCloseDoesNotWait checks that Close returns at once although the client does not read. crypto/tls would wait 5 s to
// send its alert.
func TestCloseDoesNotWait(t *testing.T) {
	forNetworks(t, func(t *testing.T, transport string, o options) {
		s := serve(t, transport, o, nil)
		c, _, _ := stall(t, s)
		began := time.Now()
		_ = c.Close()
		c.wait()
		sim.ExpectTime(t, "Close returns", began, 0, 0)
		if sim.Sleep(t, 0); s.l.Stats().Active != 0 || c.Queued() != 0 {
			t.Errorf("%d connections with %d bytes are left", s.l.Stats().Active, c.Queued())
		}
	})
}

// TestGraceIsTimed checks that CloseAfterFlush returns at once, and gives a client that does not read the whole grace time.
func TestGraceIsTimed(t *testing.T) {
	forNetworks(t, func(t *testing.T, transport string, o options) {
		const grace = 8 * time.Second
		s := serve(t, transport, o, nil)
		c, _, _ := stall(t, s)
		began := time.Now()
		c.CloseAfterFlush(grace)
		sim.ExpectTime(t, "CloseAfterFlush returns", began, 0, 0)
		sim.Eventually(t, "the connection ends", func() bool { return s.l.Stats().Active == 0 })
		sim.ExpectTime(t, "the connection ends", began, grace, grace+5*time.Millisecond)
	})
}

// TestQueueDrainsWithinGrace checks that a client that reads again just before the grace time ends gets all bytes.
func TestQueueDrainsWithinGrace(t *testing.T) {
	forNetworks(t, func(t *testing.T, transport string, o options) {
		c, cl, total := stall(t, serve(t, transport, o, nil))
		c.CloseAfterFlush(time.Second)
		sim.Sleep(t, time.Second-time.Millisecond)
		if n, err := io.Copy(io.Discard, cl); int(n) != total {
			t.Errorf("%d of %d bytes, then %v", n, total, err)
		}
	})
}

func TestReadDeadlineIsTimed(t *testing.T) {
	forNetworks(t, func(t *testing.T, transport string, o options) {
		ended := make(chan error)
		s := serve(t, transport, o, func(c *Conn) {
			_ = c.SetReadDeadline(time.Now().Add(45 * time.Second)) // longer than the HTTP server's
			_, err := c.Read(make([]byte, 1))
			ended <- err
		})
		began := time.Now()
		s.dial(t, nil)
		if err := <-ended; !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("Read: %v", err)
		}
		sim.ExpectTime(t, "Read returns", began, 45*time.Second, 45*time.Second)
	})
}

// TestUnfinishedStartsTimeOut checks when a port closes a client that stops before its first packet or within a request.
func TestUnfinishedStartsTimeOut(t *testing.T) {
	const head = "POST / HTTP/1.1\r\nHost: a\r\n"
	proxied := ListenerConfig{ProxyProtocol: true, TrustedProxies: loopback}
	for name, c := range map[string]struct {
		transport string
		listener  ListenerConfig
		send      string
		after     time.Duration
		want      ListenerStats
	}{
		"TLS":              {"tls", ListenerConfig{}, "", 10 * time.Second, ListenerStats{HandshakeFailed: 1}},
		"TLS of HTTP":      {"wss", ListenerConfig{}, "\x16\x03", 10 * time.Second, ListenerStats{HandshakeFailed: 1}},
		"PROXY header":     {"tcp", proxied, "\r\n", 5 * time.Second, ListenerStats{RefusedProxy: 1}},
		"HTTP header":      {"ws", ListenerConfig{}, head, 10 * time.Second, ListenerStats{}},
		"HTTP body":        {"ws", ListenerConfig{}, head + "Content-Length: 2\r\n\r\nx", 30 * time.Second, ListenerStats{}},
		"the next request": {"ws", ListenerConfig{}, head + "\r\n", 2 * time.Minute, ListenerStats{}},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				s := serve(t, c.transport, options{listener: c.listener}, nil)
				conn, began := s.open(t), time.Now()
				_ = conn.SetDeadline(began.Add(time.Hour))
				_, _ = io.WriteString(conn, c.send)
				if b, _ := io.ReadAll(conn); c.transport != "ws" && len(b) > 0 {
					t.Errorf("the answer is %q", b)
				}
				sim.ExpectTime(t, "the connection ends", began, c.after, c.after)
				if name == "HTTP body" { // net/http closes only its half, and lets the client read the response first
					sim.Sleep(t, 500*time.Millisecond)
				}
				sim.Settle()
				if got := s.l.Stats(); got.Active != 0 || got.HandshakeFailed != c.want.HandshakeFailed || got.RefusedProxy != c.want.RefusedProxy {
					t.Errorf("%+v, want %+v", got, c.want)
				}
			})
		})
	}
}
