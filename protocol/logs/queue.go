package logs

import (
	"io"
	"math"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/wakeup"
)

// A line is dropped when so many bytes wait for the output. Audit lines are never dropped. Instead the node refuses the
// calls that cause them while auditBytes wait.
const (
	infoBytes    = 1 << 20
	warningBytes = 2 << 20
	auditBytes   = 8 << 20
	unlimited    = math.MaxInt
)

// retryWrite is the pause after a failed write, as on a full disk.
const retryWrite = time.Second

// queue passes lines to an output in their order. It is safe for concurrent use.
type queue struct {
	out  io.Writer
	wake chan struct{}
	done chan struct{} // closed when run has ended

	mu       sync.Mutex
	lines    []byte
	waiting  int // bytes in lines and in the running write
	dropped  uint64
	isClosed bool
}

func newQueue(out io.Writer) *queue {
	return &queue{out: out, wake: make(chan struct{}, 1), done: make(chan struct{})}
}

// lane writes lines to a queue while fewer than limit bytes wait.
type lane struct {
	queue *queue
	limit int
}

// Write implements io.Writer. It does not block.
func (l lane) Write(line []byte) (int, error) {
	q := l.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-q.done:
		return len(line), nil
	default:
	}
	if q.waiting >= l.limit {
		q.dropped++
		return len(line), nil
	}
	q.lines = append(q.lines, line...)
	q.waiting += len(line)
	wakeup.Send(q.wake)
	return len(line), nil
}

// run writes the lines until the queue is closed and empty. It calls report when it writes again after lines were dropped.
func (q *queue) run(report func(dropped uint64)) {
	defer close(q.done)
	var reported uint64
	for {
		lines, isClosed := q.take()
		switch {
		case len(lines) == 0 && isClosed:
			return
		case len(lines) == 0:
			<-q.wake
		case !q.write(lines):
			return
		}
		q.mu.Lock()
		dropped, hasSpace := q.dropped, q.waiting < infoBytes
		q.mu.Unlock()
		if dropped > reported && hasSpace {
			report(dropped - reported)
			reported = dropped
		}
	}
}

func (q *queue) take() (lines []byte, isClosed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	lines, q.lines = q.lines, nil
	return lines, q.isClosed
}

// write repeats a failed write until it succeeds. It returns false if it fails after the queue was closed.
func (q *queue) write(lines []byte) bool {
	for {
		n, err := q.out.Write(lines)
		lines = lines[n:]
		q.mu.Lock()
		q.waiting -= n
		isClosed := q.isClosed
		q.mu.Unlock()
		if len(lines) == 0 || err != nil && isClosed {
			return len(lines) == 0
		}
		time.Sleep(retryWrite)
	}
}

// close waits until all lines are written, but not longer than wait.
func (q *queue) close(wait time.Duration) {
	q.mu.Lock()
	q.isClosed = true
	q.mu.Unlock()
	wakeup.Send(q.wake)
	late := time.NewTimer(wait)
	defer late.Stop()
	select {
	case <-q.done:
	case <-late.C:
	}
}

// IsFull implements Backlog.
func (q *queue) IsFull() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.waiting >= auditBytes
}

// Dropped implements Backlog.
func (q *queue) Dropped() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}
