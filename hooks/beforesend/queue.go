package beforesend

import (
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// Queue keeps the commands of one sender in order while answers arrive in any order. Do and Hold must not be
// called concurrently.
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
	if m, isMessage := cmd.(*command.Append); q.Empty() && (!isMessage || !client.AppliesTo(m)) {
		do(nil)
		return
	}
	q.Hold(client, cmd, do)(nil)
}

// Hold is Do for a command that another check must accept first. It keeps the command's place until release gets the
// refusal of that check, or nil. Any goroutine may call release, once.
func (q *Queue) Hold(
	client *Client, cmd command.Command, do func(bad *problem.Problem),
) (release func(bad *problem.Problem)) {
	s := &step{do: do}
	q.waiting.Add(1)
	q.mu.Lock()
	q.steps = append(q.steps, s)
	q.mu.Unlock()
	finish := func(bad *problem.Problem) { q.update(func() { s.ready, s.bad = true, bad }) }
	return func(bad *problem.Problem) {
		if m, isMessage := cmd.(*command.Append); bad == nil && isMessage && client.AppliesTo(m) {
			client.Ask(m, finish)
		} else {
			finish(bad)
		}
	}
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
