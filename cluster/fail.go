package cluster

import (
	"runtime"
	"sync"
)

// failure holds the first error from which the node cannot recover. After it the node writes and applies nothing.
type failure struct {
	mu  sync.Mutex
	err error
	out chan error    // 1-buffered, gets err
	set chan struct{} // closed when err is set
}

func newFailure() *failure {
	return &failure{out: make(chan error, 1), set: make(chan struct{})}
}

// report records err if it is the first error, and returns the first error.
func (f *failure) report(err error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.err = err
		f.out <- err
		close(f.set)
	}
	return f.err
}

// get returns the recorded error, or nil.
func (f *failure) get() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// leaveRaft ends the calling goroutine, which is one of raft's, with its deferred calls. Raft panics when it cannot
// save its term or read its log. Ending only the goroutine gives the process time to log the reason and exit. Raft's
// main loop then stands still, as it must: a node that cannot write must not vote.
func leaveRaft() { runtime.Goexit() }
