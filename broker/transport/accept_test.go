package transport

import (
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

// acceptBurst runs the accept loop over connections that are all there at once. Each gets a goroutine.
// It returns the most goroutines that were waiting for their first run.
func acceptBurst(connections int64) (mostWaiting int64) {
	var all sync.WaitGroup
	var accepted int64
	var begun atomic.Int64
	new(Listener).accept(func() error {
		if accepted == connections {
			return net.ErrClosed
		}
		accepted++
		mostWaiting = max(mostWaiting, accepted-begun.Load())
		all.Go(func() { begun.Add(1) })
		return nil
	})
	all.Wait()
	return mostWaiting
}

// The goroutine for a ping waits behind all new connections in Go's run queue.
func TestBurstOfAcceptsKeepsTheRunQueueShort(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	// A yield returns after at most 61 goroutines. Only when the processor's own queue overflows do all get their turn.
	const burst, localQueue = 5000, 256
	if waiting := acceptBurst(burst); waiting > localQueue+acceptBatch {
		t.Errorf("%d of %d connections waited in the run queue", waiting, burst)
	}
}

func BenchmarkAcceptLoop(b *testing.B) { acceptBurst(int64(b.N)) }
