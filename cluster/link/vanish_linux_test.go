//go:build real

package link

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/test/tool"
)

// TestAMachineVanishesDuringATransfer checks that the sender notices within userTimeout that the other machine has
// vanished during a transfer. It needs root, because it cuts the loopback interface of its own network namespace.
func TestAMachineVanishesDuringATransfer(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: needs a network namespace (root can make one)")
	}
	tool.Find(t, "ip")
	runtime.LockOSThread() // never unlocked: the thread and its namespace end with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("SKIPPED: needs a network namespace: %v", err)
	}
	loopback := func(state string) {
		if out, err := exec.Command("ip", "link", "set", "lo", state).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	loopback("up")
	a, _ := serve(t, identity(t, "a", secret)) // the socket belongs to the namespace of the thread that opened it
	b := identity(t, "b", secret)
	p := &Port{id: b, dial: dialHere}
	c, err := p.Dial(t.Context(), a.Addr().String(), "echo", "a")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	loopback("down")
	began := time.Now()
	_ = c.SetDeadline(began.Add(6 * userTimeout))
	for err == nil { // the kernel buffers some of the data
		_, err = c.Write(make([]byte, 64<<10))
	}
	took := time.Since(began)
	if errors.Is(err, os.ErrDeadlineExceeded) || took > 2*userTimeout {
		t.Errorf("noticed after %v: %v", took, err)
	}
	if !strings.Contains(err.Error(), "timed out") {
		t.Logf("it ended with %v", err)
	}
	t.Logf("noticed after %v", took.Round(time.Millisecond))
}

// dialHere connects on the calling thread, while a net.Dialer may use a different one.
func dialHere(_ context.Context, _, address string) (net.Conn, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), "connection")
	defer f.Close()
	if err := unix.Connect(fd, &unix.SockaddrInet4{Port: int(at.Port()), Addr: at.Addr().As4()}); err != nil {
		return nil, err
	}
	return net.FileConn(f)
}
