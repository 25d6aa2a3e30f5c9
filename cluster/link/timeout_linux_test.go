package link

import (
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

// TestConnectionsOfNodesHaveATimeout checks that both ends of a connection use userTimeout, so that they notice a
// vanished node even during a transfer.
func TestConnectionsOfNodesHaveATimeout(t *testing.T) {
	a, _ := serve(t, identity(t, "a", secret))
	b, _ := serve(t, identity(t, "b", secret))
	c, err := b.Dial(t.Context(), a.Addr().String(), "echo", "a")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Read(make([]byte, 1)); err != nil { // a has accepted it
		t.Fatal(err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	ends := []net.Conn{c.NetConn()}
	for accepted := range a.open {
		ends = append(ends, accepted)
	}
	if len(ends) != 2 {
		t.Fatalf("%d ends of one connection", len(ends))
	}
	for _, end := range ends {
		raw, err := end.(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		var ms int
		if e := raw.Control(func(fd uintptr) { ms, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT) }); e != nil || err != nil {
			t.Fatal(e, err)
		}
		if ms != int(userTimeout.Milliseconds()) {
			t.Errorf("a connection waits %d ms for a node that has vanished", ms)
		}
	}
}
