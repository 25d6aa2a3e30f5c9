// Package turns has queues for thousands of jobs that arrive at once.
package turns

import (
	"sync"
	"time"
)

// Queue lets a limited number of jobs run at a time, in the order of their arrival. A job that takes longer than patience
// loses its turn, and goes on beside the others. Queue is safe for concurrent use.
type Queue struct {
	atOnce   int
	patience time.Duration

	mu      sync.Mutex
	running int     // jobs that have a turn
	queue   []*Turn // oldest first
	stopped bool    // no job waits any more
}

// New returns a queue that runs atOnce jobs at a time.
func New(atOnce int, patience time.Duration) *Queue {
	return &Queue{atOnce: atOnce, patience: patience}
}

// Turn is the place of a job in the queue. The zero value is ready for Enter.
type Turn struct {
	start   func() // starts the job without blocking; nil = the job does not wait
	hurried bool
}

// Enter waits for a turn. The turn ends when done is called, which may happen more than once.
func (q *Queue) Enter(t *Turn) (done func()) {
	started := make(chan struct{})
	q.add(t, func() { close(started) })
	<-started
	return q.begin()
}

// Go runs f on a new goroutine when its turn comes. It does not block, and f needs no goroutine until then.
func (q *Queue) Go(f func()) {
	q.add(&Turn{}, func() {
		go func() {
			defer q.begin()()
			f()
		}()
	})
}

func (q *Queue) add(t *Turn, start func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t.start = start
	if q.running < q.atOnce || q.stopped || t.hurried {
		q.admitLocked(t)
		return
	}
	q.queue = append(q.queue, t)
}

// begin starts the timer of a turn, and returns the function that ends the turn earlier.
func (q *Queue) begin() (done func()) {
	late := time.AfterFunc(q.patience, q.leave)
	return func() {
		if late.Stop() {
			q.leave()
		}
	}
}

func (q *Queue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running--
	for q.running < q.atOnce && len(q.queue) > 0 {
		q.admitLocked(q.queue[0])
		q.queue[0], q.queue = nil, q.queue[1:]
	}
}

// SkipQueue ends the wait of a job, even if the job enters later.
func (q *Queue) SkipQueue(t *Turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t.hurried = true
	q.admitLocked(t)
}

// Stop ends the wait of all jobs, and of later ones.
func (q *Queue) Stop() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stopped = true
	for _, t := range q.queue {
		q.admitLocked(t)
	}
	q.queue = nil
}

// admitLocked gives a job its turn if it waits.
func (q *Queue) admitLocked(t *Turn) {
	if t.start != nil {
		t.start()
		t.start = nil
		q.running++
	}
}
