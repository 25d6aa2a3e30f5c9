package sim

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

func TestIsActive(t *testing.T) {
	if IsActive() {
		t.Error("the wall clock counts as simulated")
	}
	Always(t, func(t *testing.T) {
		if !IsActive() || !time.Now().Equal(Start) {
			t.Errorf("simulated: %v, at %v", IsActive(), time.Now())
		}
	})
}

func pair(t *testing.T) (l net.Listener, client, server net.Conn) {
	t.Helper()
	l, err := Listen(Address(t))
	if err == nil {
		client, err = Dial(t.Context(), "tcp", l.Addr().String())
	}
	if err == nil {
		server, err = l.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _, _ = l.Close(), client.Close(), server.Close() })
	return l, client, server
}

// TestConnectionsEndLikeTCP also runs on real sockets, which shows that both networks agree.
func TestConnectionsEndLikeTCP(t *testing.T) {
	check := func(t *testing.T) {
		l, client, server := pair(t)
		_, _ = server.Write([]byte("last"))
		_ = server.Close()
		if b, err := io.ReadAll(client); string(b) != "last" || err != nil {
			t.Errorf("read %q, %v", b, err)
		}
		if _, err := client.Write([]byte("x")); err != nil {
			t.Errorf("first write: %v", err)
		}
		Eventually(t, "writes fail", func() bool { _, err := client.Write([]byte("x")); return err != nil })
		if _, err := server.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
			t.Errorf("read after Close: %v", err)
		}
		_ = l.Close()
		if _, err := Dial(t.Context(), "tcp", l.Addr().String()); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dial after Close: %v", err)
		}
	}
	t.Run("tcp", check)
	t.Run("memory", func(t *testing.T) { Always(t, check) })
}

func TestDeadlinesEndWaits(t *testing.T) {
	Always(t, func(t *testing.T) {
		_, client, _ := pair(t)
		_ = client.SetWriteDeadline(Start.Add(time.Second))
		_ = client.SetReadDeadline(Start.Add(time.Hour))
		if n, err := client.Write(make([]byte, bufferSize+1)); n != bufferSize || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("wrote %d bytes, %v", n, err)
		}
		ExpectTime(t, "the write ends", Start, time.Second, time.Second)
		if _, err := client.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("read: %v", err)
		}
		ExpectTime(t, "the read ends", Start, time.Hour, time.Hour)
	})
}
