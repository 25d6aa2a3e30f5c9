package transport

import (
	"sync"
	"time"
)

const (
	turnsAtOnce = 128
	turnLasts   = 20 * time.Millisecond // at most; the function then goes on beside the others
)

// turns runs functions on goroutines of their own, in order and only some at a time. The others wait without a
// goroutine. When thousands of apps open at once, their readers would each hold a stack and a buffer while they wait
// for the broker. It is safe for concurrent use.
type turns struct {
	mu      sync.Mutex
	running int
	line    []func()
}

// add queues f and does not block.
func (q *turns) add(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.running == turnsAtOnce {
		q.line = append(q.line, f)
		return
	}
	q.running++
	go q.run(f)
}

func (q *turns) run(f func()) {
	late := time.AfterFunc(turnLasts, q.next)
	if f(); late.Stop() {
		q.next()
	}
}

// next ends a turn, and gives it to the function that has waited longest.
func (q *turns) next() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.line) == 0 {
		q.running, q.line = q.running-1, nil
		return
	}
	go q.run(q.line[0])
	q.line[0], q.line = nil, q.line[1:]
}
