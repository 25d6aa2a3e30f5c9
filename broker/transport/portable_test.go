//go:build !linux || portable

package transport

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// TestFirstWriteThatWaitsIsAStall checks that a connection counts as stalled if its socket is full before a write begins.
func TestFirstWriteThatWaitsIsAStall(t *testing.T) {
	s := serve(t, "tcp", options{listener: ListenerConfig{SendBuffer: 8 << 10}}, nil)
	c, _ := slowly(t, s)
	socket := c.tcp.(anyStream)
	for n := 1; n > 0; { // fills the socket
		_ = socket.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		n, _ = socket.Write(make([]byte, 1<<20))
	}
	_ = socket.SetWriteDeadline(time.Time{})
	c.wire.add(make([]byte, maxWrite), false)
	ended := make(chan error)
	go func() { ended <- c.sendWait() }()
	sim.Eventually(t, "stalled", func() bool { return c.StalledFor() > 0 })
	_ = socket.SetWriteDeadline(time.Now())
	<-ended
	c.wire.drop()
}
