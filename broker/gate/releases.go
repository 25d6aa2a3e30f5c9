package gate

import (
	"sync"
	"time"
)

const (
	releasesAtOnce = 4
	logPatience    = 10 * time.Millisecond // longest wait for the log, which may have no leader
)

// Releases is the queue of ended connections. It is safe for concurrent use.
//
// When a network fails, thousands of connections end at once. Each end is work for a worker and a command for the log,
// and would delay messages of clients that are still connected. So only a few ends are processed at a time, each until
// the log has it. The rest wait in the queue. Their sockets are already closed, so the listener does not count them any
// more.
type Releases struct {
	mu      sync.Mutex
	running int        // ends being processed
	queue   []*Release // oldest first
	stopped bool       // the broker stops: no end waits
}

// Release is the entry of a connection. The zero value is ready for Enter.
type Release struct {
	turn    chan struct{} // closed when the turn comes; nil = the connection does not wait
	hurried bool
}

// Enter waits for the turn of a connection. The turn ends when done is called, and after logPatience at the latest. done
// may be called more than once.
func (q *Releases) Enter(r *Release) (done func()) {
	if turn := q.add(r); turn != nil {
		<-turn
	}
	done = sync.OnceFunc(q.leave)
	time.AfterFunc(logPatience, done)
	return done
}

// add returns a channel to wait for, or nil when it is the connection's turn at once.
func (q *Releases) add(r *Release) chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.running < releasesAtOnce || q.stopped || r.hurried {
		q.running++
		return nil
	}
	r.turn = make(chan struct{})
	q.queue = append(q.queue, r)
	return r.turn
}

func (q *Releases) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running--
	for q.running < releasesAtOnce && len(q.queue) > 0 {
		r := q.queue[0]
		q.queue[0] = nil
		q.queue = q.queue[1:]
		q.admitLocked(r)
	}
}

// SkipQueue ends the wait of a connection, because a CONNECT waits for its session.
func (q *Releases) SkipQueue(r *Release) {
	q.mu.Lock()
	defer q.mu.Unlock()
	r.hurried = true
	q.admitLocked(r)
}

// Stop ends the wait of all connections.
func (q *Releases) Stop() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stopped = true
	for _, r := range q.queue {
		q.admitLocked(r)
	}
	q.queue = nil
}

// admitLocked gives a connection its turn if it waits.
func (q *Releases) admitLocked(r *Release) {
	if r.turn != nil {
		close(r.turn)
		r.turn = nil
		q.running++
	}
}
