package files

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	barrierTime  = 5 * time.Second
	barrierPause = 20 * time.Millisecond // between two barriers, since each is a command in the log and anybody can cause one
)

// barrier lets all requests that wait at the same time share one Config.Barrier.
type barrier struct {
	mu      sync.Mutex
	next    *barrierRound // has not begun yet; nil = no request waits for it
	running bool
}

type barrierRound struct {
	done chan struct{}
	err  error
}

// confirm returns the result of check. If that is a refusal, it first waits until this node has applied all acknowledged
// commands, and checks again. A client may have learned of a file or a membership from another node.
func (s *Service) confirm(ctx context.Context, check func() error) error {
	err := check()
	if p, ok := errors.AsType[*problem.Problem](err); !ok || p.Code == problem.Internal {
		return err
	}
	if !s.catchUp(ctx) {
		return problem.New(problem.NoQuorum, "").After(retrySoon)
	}
	return check()
}

// catchUp waits for a barrier that begins after this call, and reports whether it has succeeded.
func (s *Service) catchUp(ctx context.Context) bool {
	b := &s.barrier
	b.mu.Lock()
	if b.next == nil {
		b.next = &barrierRound{done: make(chan struct{})}
	}
	round := b.next
	if !b.running {
		b.running = s.spawn(s.runBarriers)
	}
	b.mu.Unlock()
	select {
	case <-round.done:
		return round.err == nil
	case <-ctx.Done():
	case <-s.ctx.Done():
	}
	return false
}

func (s *Service) runBarriers() {
	for b := &s.barrier; ; clock.Sleep(s.ctx, barrierPause) {
		b.mu.Lock()
		round := b.next
		b.next, b.running = nil, round != nil
		b.mu.Unlock()
		if round == nil {
			return
		}
		ctx, cancel := context.WithTimeout(s.ctx, barrierTime)
		round.err = s.cfg.Barrier(ctx)
		cancel()
		close(round.done)
	}
}
