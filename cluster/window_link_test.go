package cluster

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// slowLink is a carrier to a leader that takes 500 commands a second, and answers after a delay.
type slowLink struct {
	p      *proposer
	delay  atomic.Int64
	freeAt time.Time
	last   arrival
}

// arrival is an outcome that is closed when the batch has its results.
type arrival chan struct{}

func (a arrival) Error() error {
	<-a
	return nil
}

func (l *slowLink) carry(first uint64, commands [][]byte) outcome {
	results, before, arrived := make([][]byte, len(commands)), l.last, make(arrival)
	for i := range results {
		results[i] = []byte{1}
	}
	l.freeAt = time.Now().Add(max(time.Until(l.freeAt), 0) + time.Duration(len(commands))*2*time.Millisecond)
	l.last = arrived
	time.AfterFunc(time.Until(l.freeAt)+time.Duration(l.delay.Load()), func() {
		if before != nil {
			<-before
		}
		l.p.resolve(first, results, results)
		close(arrived)
	})
	return arrived
}

// The batches of a full window always wait behind each other, so none of them shows that the delay has passed.
func TestFullWindowForgetsAPassingDelay(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		limits := proposeLimits{entryBytes: 1 << 20, entryCommands: 1024, inFlight: 2, pendingBytes: 1 << 30}
		p := newProposer("a", 1, nil, nil, limits)
		link, command := &slowLink{p: p}, make([]byte, 500)
		p.start()
		defer p.stop(t.Context().Done())
		p.follow(link)
		wait := func() time.Duration {
			began, done := time.Now(), make(chan struct{})
			p.propose(command, func([]byte, error) { close(done) })
			<-done
			return time.Since(began)
		}
		link.delay.Store(int64(2 * time.Second))
		for range 8 {
			wait()
		}

		var flood sync.WaitGroup
		end := time.Now().Add(50 * time.Second)
		flood.Go(func() {
			for time.Now().Before(end) {
				if full := p.space(); full != nil {
					<-full
				}
				p.propose(command, func([]byte, error) {})
			}
		})
		defer flood.Wait()
		sim.Sleep(t, 15*time.Second)
		p.mu.Lock()
		span := p.window.span()
		p.mu.Unlock()
		if span < 4*time.Second {
			t.Errorf("the span is %v during the delay, so the window has not learnt it", span)
		}
		link.delay.Store(0)
		sim.Sleep(t, 16*time.Second)
		for range 5 {
			if took := wait(); took > time.Second {
				t.Errorf("after the delay, a command still waits for %v", took)
			}
		}
	})
}
