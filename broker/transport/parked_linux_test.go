//go:build !portable

package transport

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// parker is a Handler that lets its connection be parked whenever possible. It records what arrives.
type parker struct {
	conns   chan *Conn
	packets chan string
	acks    chan uint16
	ended   chan error
	calls   atomic.Int64 // calls of the Handler
}

func newParker() *parker {
	return &parker{
		conns: make(chan *Conn, 4096), packets: make(chan string, 4096), acks: make(chan uint16, 4096),
		ended: make(chan error, 4096),
	}
}

func (r *parker) handle(c *Conn) Handler {
	pr := NewPacketReader(c)
	pr.OnPuback(func(id uint16) { r.acks <- id })
	var h Handler
	h = func(*Conn) Handler {
		r.calls.Add(1)
		for {
			if pr.Idle() {
				return h
			}
			_, body, err := pr.Next(1 << 20)
			if err != nil {
				pr.Close()
				r.ended <- err
				return nil
			}
			r.packets <- string(body)
		}
	}
	r.conns <- c
	return h(c)
}

// waitParked waits until a connection is parked.
func waitParked(t *testing.T, c *Conn) {
	t.Helper()
	sim.Eventually(t, "the connection rests", c.isParked)
}

// tcp returns the socket of a client.
func (c *client) tcp() *net.TCPConn {
	if t, ok := c.Conn.(*tls.Conn); ok {
		return t.NetConn().(*net.TCPConn)
	}
	return c.Conn.(*net.TCPConn)
}

func puback(id uint16) []byte { return binary.BigEndian.AppendUint16([]byte{0x40, 2}, id) }

func receive[T any](t *testing.T, what string, ch chan T) T {
	t.Helper()
	select {
	case v := <-ch:
		return v
	case <-time.After(sim.Patience):
		t.Fatalf("no %s came", what)
		panic("unreachable")
	}
}

func TestParkedConnectionsHoldNoGoroutine(t *testing.T) {
	forTransports(t, testParkedConnectionsHoldNoGoroutine)
}

func testParkedConnectionsHoldNoGoroutine(t *testing.T, transport string) {
	r := newParker()
	s := serve(t, transport, options{handler: r.handle}, nil)
	var conns []*Conn
	var clients []*client
	for range 200 {
		clients = append(clients, s.dial(t, nil))
		conns = append(conns, receive(t, "connection", r.conns))
	}
	for _, c := range conns {
		waitParked(t, c)
	}
	sim.Eventually(t, "goroutines end", func() bool { return runtime.NumGoroutine() < 100 })
	for i, cl := range clients {
		_, _ = cl.Write(puback(uint16(i)))
		if got := receive(t, "PUBACK", r.acks); got != uint16(i) {
			t.Fatalf("PUBACK %d, want %d", got, i)
		}
	}
	if n := r.calls.Load(); n > int64(len(conns)) {
		t.Fatalf("PUBACKs woke %d handlers", n-int64(len(conns)))
	}
}

// TestWhatWakesAParkedConnection checks that everything that arrives on a parked connection is delivered in order,
// in whatever segments it comes.
func TestWhatWakesAParkedConnection(t *testing.T) {
	r := newParker()
	s := serve(t, "tcp", options{handler: r.handle}, nil)
	cl := s.dial(t, nil)
	c := receive(t, "connection", r.conns)
	say := func(pieces ...[]byte) {
		for _, p := range pieces {
			_, _ = cl.Write(p)
		}
	}
	for i, pieces := range [][][]byte{
		{publish(3, 'a')},
		{append(puback(7), publish(3, 'a')...)},
		{{0x30}, {3}, []byte("aa"), []byte("a")},
		{publish(20_000, 'a')},
		{append(publish(3, 'a'), puback(7)...)},
	} {
		waitParked(t, c)
		say(pieces...)
		if got := receive(t, "packet", r.packets); got[:3] != "aaa" {
			t.Fatalf("%d: packet %q", i, got)
		}
	}
	if len(r.acks) != 1 {
		t.Fatalf("%d PUBACKs", len(r.acks))
	}
	if got := receive(t, "PUBACK behind another packet", r.packets); got != "\x00\x07" { // Next returns this PUBACK
		t.Fatalf("packet %q", got)
	}
}

func TestEndOfAParkedConnection(t *testing.T) { forTransports(t, testEndOfAParkedConnection) }

func testEndOfAParkedConnection(t *testing.T, transport string) {
	for name, tc := range map[string]struct {
		do   func(c *Conn, cl *client)
		want func(error) bool
	}{
		"the client ends": {func(_ *Conn, cl *client) { _ = cl.Close() }, func(err error) bool { return errors.Is(err, io.EOF) }},
		"its half": {
			func(_ *Conn, cl *client) { _ = cl.tcp().CloseWrite() },
			func(err error) bool { return errors.Is(err, io.EOF) },
		},
		"with last words":           {func(_ *Conn, cl *client) { _, _ = cl.Write(puback(1)); _ = cl.Close() }, func(err error) bool { return errors.Is(err, io.EOF) }},
		"in the middle of a packet": {func(_ *Conn, cl *client) { _, _ = cl.Write([]byte{0x30}); _ = cl.Close() }, func(err error) bool { return errors.Is(err, io.ErrUnexpectedEOF) }},
		"a reset": {
			func(_ *Conn, cl *client) { _ = cl.tcp().SetLinger(0); _ = cl.tcp().Close() },
			func(err error) bool { return err != nil },
		},
		"Close":                   {func(c *Conn, _ *client) { _ = c.Close() }, func(err error) bool { return errors.Is(err, net.ErrClosed) }},
		"CloseAfterFlush":         {func(c *Conn, _ *client) { c.CloseAfterFlush(time.Minute) }, func(err error) bool { return errors.Is(err, net.ErrClosed) }},
		"a deadline":              {func(c *Conn, _ *client) { _ = c.SetReadDeadline(time.Now().Add(time.Millisecond)) }, func(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }},
		"a deadline that is past": {func(c *Conn, _ *client) { _ = c.SetReadDeadline(time.Unix(1, 0)) }, func(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }},
		"the last of several deadlines": {func(c *Conn, _ *client) {
			_ = c.SetReadDeadline(time.Now().Add(time.Hour))
			_ = c.SetReadDeadline(time.Unix(1, 0))
		}, func(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }},
		"Close in the same moment twice": {func(c *Conn, _ *client) { go c.Close(); _ = c.Close() }, func(err error) bool { return errors.Is(err, net.ErrClosed) }},
	} {
		t.Run(name, func(t *testing.T) {
			r := newParker()
			s := serve(t, transport, options{handler: r.handle}, nil)
			cl := s.dial(t, nil)
			c := receive(t, "connection", r.conns)
			waitParked(t, c)
			tc.do(c, cl)
			if err := receive(t, "end", r.ended); !tc.want(err) {
				t.Fatalf("ended with %v", err)
			}
			_ = cl.Close()
			sim.Eventually(t, "nothing is left", func() bool { return s.l.Stats().Active == 0 })
		})
	}
}

func TestPanicAfterParking(t *testing.T) {
	for name, first := range map[string][]byte{"in the handler": {0x30, 0}, "in the function for PUBACKs": puback(1)} {
		t.Run(name, func(t *testing.T) {
			var log logBuffer
			conns := make(chan *Conn, 1)
			s := serve(t, "tcp", options{log: log.logger(), handler: func(c *Conn) Handler {
				pr := NewPacketReader(c)
				pr.OnPuback(func(uint16) { panic("boom") })
				for !pr.Idle() {
					runtime.Gosched()
				}
				conns <- c
				return func(*Conn) Handler {
					if _, _, err := pr.Next(1); err != nil {
						return nil
					}
					panic("boom")
				}
			}}, nil)
			cl := s.dial(t, nil)
			waitParked(t, receive(t, "connection", conns))
			_, _ = cl.Write(first)
			_, _ = io.ReadAll(cl)
			sim.Eventually(t, "connection gone", func() bool { return s.l.Stats().Active == 0 })
			if n := s.l.Stats().Panics; n != 1 {
				t.Fatalf("%d panics counted: %s", n, log.String())
			}
		})
	}
}

// TestParkingLosesNothing checks that no byte is lost and no reader sleeps forever when bytes arrive while a
// connection is being parked. Many clients write packets and PUBACKs in pieces, and each waits for its answer before
// it continues.
func TestParkingLosesNothing(t *testing.T) { forTransports(t, testParkingLosesNothing) }

func testParkingLosesNothing(t *testing.T, transport string) {
	const clients, rounds = 16, 300
	s := serve(t, transport, options{handler: func(c *Conn) Handler {
		pr := NewPacketReader(c)
		acked := 0
		pr.OnPuback(func(uint16) { acked++ })
		var h Handler
		h = func(*Conn) Handler {
			for {
				if pr.Idle() {
					return h
				}
				first, _, err := pr.Next(1 << 20)
				switch {
				case err != nil:
					return nil
				case first == 0x40:
					acked++
				default: // the answer contains how many PUBACKs came before
					_, _ = c.Send(publish(acked, 'x'))
					acked = 0
				}
			}
		}
		return h(c)
	}}, nil)
	var wg sync.WaitGroup
	errs := make(chan error, clients)
	for i := range clients {
		cl := s.dial(t, nil)
		wg.Go(func() {
			rnd := rand.New(rand.NewPCG(uint64(i), 1))
			pr := NewPacketReader(cl)
			for n := range rounds {
				var b []byte
				acks := rnd.IntN(4)
				for range acks {
					b = append(b, puback(uint16(n))...)
				}
				b = append(b, publish(rnd.IntN(300), 'y')...)
				for len(b) > 0 {
					k := 1 + rnd.IntN(len(b))
					if _, err := cl.Write(b[:k]); err != nil {
						errs <- err
						return
					}
					b = b[k:]
				}
				_ = cl.SetReadDeadline(time.Now().Add(20 * time.Second))
				_, body, err := pr.Next(1 << 20)
				if err != nil || len(body) != acks {
					errs <- fmt.Errorf("client %d, round %d: %d PUBACKs seen of %d: %w", i, n, len(body), acks, err)
					return
				}
			}
		})
	}
	wg.Wait()
	close(errs)
	for err := range errs {
		t.Error(err)
	}
}

// TestParkedConnectionsUnderLoad checks that nothing is left of a connection when a deadline, a close and new
// bytes come at the same time.
func TestParkedConnectionsUnderLoad(t *testing.T) { forTransports(t, testParkedConnectionsUnderLoad) }

func testParkedConnectionsUnderLoad(t *testing.T, transport string) {
	r := newParker()
	s := serve(t, transport, options{handler: r.handle}, nil)
	for i := range 200 {
		cl := s.dial(t, nil)
		c := receive(t, "connection", r.conns)
		var wg sync.WaitGroup
		wg.Go(func() { _, _ = cl.Write(append(puback(1), publish(i, 'x')...)) })
		wg.Go(func() { _ = c.SetReadDeadline(time.Now().Add(time.Duration(i) * time.Microsecond)) })
		wg.Go(func() {
			if i%2 == 0 {
				_ = c.Close()
			} else {
				c.CloseAfterFlush(time.Millisecond)
			}
		})
		wg.Go(func() { _ = cl.Close() })
		wg.Wait()
		_ = receive(t, "end", r.ended)
	}
	sim.Eventually(t, "nothing is left", func() bool { return s.l.Stats().Active == 0 })
}
