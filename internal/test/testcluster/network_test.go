package testcluster

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// connect returns both ends of a new connection from one node to another.
func connect(t *testing.T, n *network, from, to string) (dialed, accepted net.Conn) {
	t.Helper()
	l := sim.MustListen(t, "127.0.0.1:0")
	t.Cleanup(func() { _ = l.Close() })
	n.name(l.Addr().String(), to)
	dialed, err := n.plugIn(from).dial(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if accepted, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	return dialed, accepted
}

// expectSend writes size bytes, and checks the error of their reader.
func expectSend(t *testing.T, from, to net.Conn, size int, want error) {
	t.Helper()
	_, _ = from.Write(make([]byte, size))
	_ = to.SetReadDeadline(time.Now().Add(time.Second))
	if _, err := io.ReadFull(to, make([]byte, size)); !errors.Is(err, want) {
		t.Fatalf("read of %d bytes: %v, want %v", size, err, want)
	}
}

func TestRefusedDialsHaveOneDirection(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		n := newNetwork()
		a, b := connect(t, n, "a", "b")
		n.impair(n.refused, "a", "b")
		expectSend(t, a, b, 1, io.EOF)
		_, err := n.plugIn("a").dial(t.Context(), "tcp", b.LocalAddr().String())
		if !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("dial: %v", err)
		}
		b, a = connect(t, n, "b", "a")
		expectSend(t, a, b, 1, nil)
		n.heal()
		a, b = connect(t, n, "a", "b")
		expectSend(t, a, b, 1, nil)
	})
}

func TestLargeWritesAreLostInOneDirection(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		n := newNetwork()
		dialedA, acceptedB := connect(t, n, "a", "b")
		n.impair(n.narrow, "a", "b")
		dialedB, acceptedA := connect(t, n, "b", "a")
		ends := map[net.Conn]net.Conn{dialedA: acceptedB, acceptedA: dialedB}
		for a, b := range ends {
			expectSend(t, a, b, largestWrite, nil)
			expectSend(t, a, b, largestWrite+1, os.ErrDeadlineExceeded)
			expectSend(t, a, b, 1, os.ErrDeadlineExceeded)
			expectSend(t, b, a, largestWrite+1, nil)
		}
		n.heal()
		for a, b := range ends {
			expectSend(t, a, b, 1, io.EOF)
		}
	})
}
