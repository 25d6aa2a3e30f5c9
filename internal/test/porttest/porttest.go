// Package porttest returns free addresses for servers that tests start, stop and restart.
package porttest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
)

// The range is below the ports that Linux assigns to outgoing connections (net.ipv4.ip_local_port_range starts at
// 32768). A port assigned by the kernel could be in use by a connection when a server listens on it again.
const (
	lowest  = 16000
	highest = 32000
)

var given = struct {
	sync.Mutex
	ports map[int]bool
}{ports: map[int]bool{}}

// Free returns a free loopback address that no other test of this process has received.
func Free(t testing.TB) string {
	t.Helper()
	given.Lock()
	defer given.Unlock()
	for range 1000 {
		port := lowest + rand.IntN(highest-lowest)
		at := fmt.Sprintf("127.0.0.1:%d", port)
		if given.ports[port] {
			continue
		}
		if l, err := net.Listen("tcp", at); err == nil {
			given.ports[port] = true
			_ = l.Close()
			return at
		}
	}
	t.Fatal("no port is free")
	return ""
}
