package transport

import (
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/broker/gate"
)

// acceptBurst runs the accept loop over connections that are all there at once. Each gets a goroutine.
// It returns the most goroutines that were waiting for their first run.
func acceptBurst(l *Listener, connections int64) (mostWaiting int64) {
	var all sync.WaitGroup
	var accepted int64
	var begun atomic.Int64
	l.accept(func() error {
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
	if waiting := acceptBurst(new(Listener), burst); waiting > localQueue+acceptBatch {
		t.Errorf("%d of %d connections waited in the run queue", waiting, burst)
	}
}

// Go reports the socket of a ping after all new sockets, and only 12,800 a second while its processors are busy.
func TestAcceptsSlowDownOnlyWhileHandshakesWait(t *testing.T) {
	for name, c := range map[string]struct {
		cert  *certificate
		turns int // Zero means no limit.
		want  time.Duration
	}{
		"handshakes wait": {cert: new(certificate), turns: 1, want: time.Second},
		"turns are free":  {cert: new(certificate)},
		"a plain port":    {turns: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				admission := gate.NewAdmission(c.turns, 0)
				defer admission.Stop()
				for range 5 {
					go func() { _ = admission.NewStart().BeginHandshake(nil) }()
				}
				synctest.Wait()
				began := time.Now()
				acceptBurst(&Listener{cert: c.cert, cfg: ListenerConfig{Admission: admission}}, 6400)
				if took := time.Since(began); took != c.want {
					t.Errorf("6,400 accepts took %v, want %v", took, c.want)
				}
			})
		})
	}
}

func BenchmarkAcceptLoop(b *testing.B) { acceptBurst(new(Listener), int64(b.N)) }
