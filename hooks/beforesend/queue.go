package beforesend

import (
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/storage/command"
)

// Queue keeps the commands of one sender in order while answers arrive in any order. Do must not be called
// concurrently.
type Queue struct {
	waiting atomic.Int32 // steps that are not done

	mu    sync.Mutex
	steps []*step
}

type step struct {
	ready bool
	bad   *problem.Problem
	do    func(bad *problem.Problem)
}

// Empty reports whether all steps are done. A command that needs no question can then skip the queue. A nil Queue is
// empty.
func (q *Queue) Empty() bool { return q == nil || q.waiting.Load() == 0 }

// Do asks the hook about cmd if needed, and calls do once, after the do of all earlier commands. With nil, cmd is to be
// proposed, with the data that the hook may have replaced. Otherwise bad is the refusal. do must not block. The caller
// must not use cmd until then.
func (q *Queue) Do(client *Client, cmd command.Command, do func(bad *problem.Problem)) {
	m, asks := cmd.(*command.Append)
	asks = asks && client.AppliesTo(m)
	if !asks && q.Empty() {
		do(nil)
		return
	}
	s := &step{ready: !asks, do: do}
	q.waiting.Add(1)
	q.mu.Lock()
	q.steps = append(q.steps, s)
	q.mu.Unlock()
	if !asks {
		q.update(func() {})
		return
	}
	client.Ask(m, func(bad *problem.Problem) {
		q.update(func() { s.ready, s.bad = true, bad })
	})
}

// update calls f, and then do for each step at the front that is ready.
func (q *Queue) update(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f()
	n := 0
	for _, s := range q.steps {
		if !s.ready {
			break
		}
		s.do(s.bad)
		n++
		q.waiting.Add(-1)
	}
	if q.steps = q.steps[n:]; len(q.steps) == 0 {
		q.steps = nil
	}
}
