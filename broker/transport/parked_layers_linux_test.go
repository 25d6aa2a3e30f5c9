//go:build !portable

package transport

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/test/sim"
)

// pacedConn lets a test decide how the bytes below TLS and WebSocket are written.
type pacedConn struct {
	net.Conn

	write func(p []byte) // nil = as they come
}

func (c *pacedConn) Write(p []byte) (int, error) {
	if c.write == nil {
		return c.Conn.Write(p)
	}
	c.write(p)
	return len(p), nil
}

// dialPaced connects a client to a parker, and waits until the connection is parked.
func dialPaced(t *testing.T, transport string) (*parker, *Conn, *client, *pacedConn) {
	t.Helper()
	r, paced := newParker(), new(pacedConn)
	s := serve(t, transport, options{handler: r.handle}, nil)
	s.wrap = func(c net.Conn) net.Conn { paced.Conn = c; return paced }
	cl := s.dial(t, nil)
	c := receive(t, "connection", r.conns)
	waitParked(t, c)
	return r, c, cl, paced
}

func TestParkedConnectionReadsByteByByte(t *testing.T) {
	forTransports(t, func(t *testing.T, transport string) {
		r, c, cl, paced := dialPaced(t, transport)
		paced.write = func(p []byte) {
			for i := range p {
				_, _ = paced.Conn.Write(p[i : i+1])
				sim.Eventually(t, "the byte is read", func() bool {
					unread, err := unix.IoctlGetInt(c.desc.fd, unix.SIOCINQ)
					return err == nil && unread == 0
				})
			}
		}
		for _, fill := range []byte("ab") {
			_, _ = cl.Write(publish(2, fill))
			if got := receive(t, "packet", r.packets); got != string([]byte{fill, fill}) {
				t.Fatalf("packet %q", got)
			}
			waitParked(t, c)
		}
	})
}

// One segment can hold more records than the poller reads at a time. No further edge announces the rest.
func TestParkedConnectionLeavesNoRecordBehind(t *testing.T) {
	forTransports(t, func(t *testing.T, transport string) {
		r, c, cl, paced := dialPaced(t, transport)
		for _, records := range []int{2, recordsInARow, recordsInARow + 1, 3 * readsInARow * recordsInARow} {
			var segment bytes.Buffer
			paced.write = func(p []byte) { segment.Write(p) }
			for id := range records {
				_, _ = cl.Write(puback(uint16(id)))
			}
			paced.write = nil
			_, _ = paced.Write(segment.Bytes())
			sim.Eventually(t, "all PUBACKs are read", func() bool { return len(r.acks)+len(r.packets) == records })
			for len(r.acks) > 0 {
				<-r.acks
			}
			for len(r.packets) > 0 {
				<-r.packets
			}
			waitParked(t, c)
		}
	})
}

func TestParkedConnectionAnswersAHalfClose(t *testing.T) {
	conns := make(chan *Conn, 1)
	s := serve(t, "tls", options{handler: func(c *Conn) Handler {
		pr := NewPacketReader(c)
		sim.Eventually(t, "nothing has arrived", pr.Idle)
		conns <- c
		return func(*Conn) Handler {
			_, body, _ := pr.Next(10)
			c.Queue(publish(len(body), 'z'), false)
			if _, _, err := pr.Next(10); errors.Is(err, io.EOF) {
				c.CloseAfterFlush(time.Minute)
			}
			return nil
		}
	}}, nil)
	cl := s.dial(t, nil)
	waitParked(t, receive(t, "connection", conns))
	_, _ = cl.Write(publish(3, 'a'))
	_ = cl.Conn.(*tls.Conn).CloseWrite()
	_ = cl.tcp().CloseWrite()
	if got, err := io.ReadAll(cl); err != nil || !bytes.Equal(got, publish(3, 'z')) {
		t.Fatalf("read %q, %v", got, err)
	}
}

func TestPingsOfAParkedConnection(t *testing.T) {
	for _, transport := range []string{"ws", "wss"} {
		t.Run(transport, func(t *testing.T) {
			r := newParker()
			s := serve(t, transport, options{handler: r.handle, ws: WSConfig{PingInterval: time.Hour}}, nil)
			cl := s.dial(t, http.Header{"Origin": {"http://" + s.addr()}})
			c := receive(t, "connection", r.conns)
			waitParked(t, c)
			errPong := errors.New("pong")
			cl.ws.SetPongHandler(func(string) error { return errPong })
			_ = cl.ws.WriteControl(websocket.PingMessage, nil, time.Time{})
			if _, _, err := cl.ws.ReadMessage(); !errors.Is(err, errPong) {
				t.Fatal(err)
			}
			for range 2 * maxMissedPings {
				_ = cl.ws.WriteControl(websocket.PongMessage, nil, time.Time{})
				sim.Eventually(t, "the pong is read", c.ws.hasRead.Load)
				if !c.ping() {
					t.Fatal("a client that answers counts as silent")
				}
			}
			if n := r.calls.Load(); n != 1 {
				t.Errorf("control frames have woken the handler %d times", n-1)
			}
			waitParked(t, c)
			if !c.ping() || c.ping() {
				t.Error("the connection does not end after two pings without a pong")
			}
		})
	}
}
