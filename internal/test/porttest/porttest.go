// Package porttest returns free addresses for servers that tests start, stop and restart.
package porttest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
)

// The range is below the ports that Linux assigns to outgoing connections (net.ipv4.ip_local_port_range starts at
// 32768). A port assigned by the kernel could be in use by a connection when a server listens on it again.
const (
	lowest  = 16000
	highest = 32000
)

// Free returns a free loopback address. No other test gets it until this one ends, in this process or another.
func Free(t testing.TB) string {
	t.Helper()
	for range 1000 {
		at := fmt.Sprintf("127.0.0.1:%d", lowest+rand.IntN(highest-lowest))
		reserved, err := net.ListenPacket("udp", at) // the UDP port is the lock of the TCP port
		if err != nil {
			continue
		}
		if l, err := net.Listen("tcp", at); err == nil {
			_ = l.Close()
			t.Cleanup(func() { _ = reserved.Close() })
			return at
		}
		_ = reserved.Close()
	}
	t.Fatal("no port is free")
	return ""
}
