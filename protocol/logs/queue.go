package logs

import (
	"bytes"
	"errors"
	"io"
	"math"
	"sync"
	"syscall"
	"time"

	"github.com/madang-chat/madang/internal/wakeup"
)

// A line is dropped when the bytes for its level wait for the output, and an audit line only if the output has lost
// its reader. Otherwise the node refuses the calls that cause them while auditBytes wait.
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
	failure  error // of the newest write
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
		dropped, works := q.dropped, q.faultLocked() == nil
		q.mu.Unlock()
		if dropped > reported && works {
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

// write retries a failed write until it succeeds, but drops the lines if the output has no reader, which may never
// return. It returns false if a write fails after the queue was closed.
func (q *queue) write(lines []byte) bool {
	for {
		n, err := q.out.Write(lines)
		q.mu.Lock()
		if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
			q.dropped += uint64(bytes.Count(lines[n:], []byte("\n")))
			n = len(lines)
		}
		lines = lines[n:]
		q.waiting -= n
		q.failure = err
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

var errBlocked = errors.New("its reader is too slow or blocked")

// Fault implements Backlog.
func (q *queue) Fault() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.faultLocked()
}

func (q *queue) faultLocked() error {
	if q.failure == nil && q.waiting >= infoBytes {
		return errBlocked
	}
	return q.failure
}

// Dropped implements Backlog.
func (q *queue) Dropped() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}
