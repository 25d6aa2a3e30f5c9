package gate

import (
	"context"
	"time"
)

// A CONNECT begins when its start could have a turn, but it takes none: it mostly waits for the log and other nodes.
// CONNECTs have their own, higher limit instead.

// AskToConnect calls f once. Its argument is nil when the CONNECT may be handled; EndConnect must then follow. It is
// ErrFull at once when too many CONNECTs wait, and ErrLate after too long a wait. f must not block.
func (s *Start) AskToConnect(f func(error)) {
	a := s.admission
	a.add(&step{start: s, queue: &a.connects, answer: func(err error) { f(a.countRefusal(err)) }})
}

// BeginConnect is AskToConnect, but it blocks. It also returns ErrLate when ctx has ended.
func (s *Start) BeginConnect(ctx context.Context) error {
	return s.admission.countRefusal(s.admission.wait(ctx.Done(), s, &s.admission.connects))
}

func (a *Admission) countRefusal(err error) error {
	if err != nil {
		a.Refused.Add(1)
	}
	return err
}

// EndConnect lets the next CONNECT begin.
func (a *Admission) EndConnect() {
	a.mu.Lock()
	defer a.advanceAndUnlock()
	a.handled--
}

// lendTime is how long a CONNECT in Lend still counts.
const lendTime = 100 * time.Millisecond

// Lend calls f, which waits for a hook, during a CONNECT. If f is slow, the next CONNECT begins, so that a hook that
// hangs does not block the queue. The caller then continues above the limit, and still calls EndConnect.
func (a *Admission) Lend(f func()) {
	timer := time.AfterFunc(lendTime, a.EndConnect)
	f()
	if !timer.Stop() {
		a.mu.Lock()
		a.handled++
		a.mu.Unlock()
	}
}

// Open lets CONNECTs begin: the node may serve.
func (a *Admission) Open() {
	a.mu.Lock()
	defer a.advanceAndUnlock()
	a.isOpen = true
}

// IsOpen reports whether Open was called.
func (a *Admission) IsOpen() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.isOpen
}

// Waiting returns the number of waiting steps, and whether further CONNECTs get ErrFull.
func (a *Admission) Waiting() (n int, full bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.handshakes) + len(a.connects) + len(a.steps), a.isFullLocked(&a.connects)
}

// RetryAfter returns how long a refused client should wait: as long as the last CONNECT did, at least a second.
func (a *Admission) RetryAfter() time.Duration {
	return max(time.Duration(a.waited.Load()), time.Second)
}

const refusalDelay = time.Second

// DelayRefusal waits before the refusal of a CONNECT is sent, or until ctx ends. So a client that reconnects at once
// costs only one attempt a second. It returns at once if limit refusals are waiting already.
func (a *Admission) DelayRefusal(ctx context.Context, limit int64) {
	defer a.delaying.Add(-1)
	if a.delaying.Add(1) > limit {
		return
	}
	a.Delayed.Add(1)
	t := time.NewTimer(refusalDelay)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}
