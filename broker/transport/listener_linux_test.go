//go:build !portable

package transport

import (
	"testing"
)

// TestKernelHoldsLittle checks that the kernel buffers little for a client that never reads: its receive window and
// unsentBytes. By default it would buffer four megabytes.
func TestKernelHoldsLittle(t *testing.T) {
	forTransports(t, func(t *testing.T, transport string) {
		s := serve(t, transport, options{listener: ListenerConfig{QueueLimit: smallQueue}}, nil)
		c, _ := slowly(t, s)
		total := fill(t, c, publish(1000, 'x'))
		if held := total - c.Queued(); held <= 0 || held > 4*unsentBytes {
			t.Errorf("The kernel took %d bytes of %d", held, total)
		} else {
			t.Log(held)
		}
	})
}
