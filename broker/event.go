package broker

import "sync/atomic"

// event is something that happens once, such as the end of a connection. Unlike a channel it takes no memory until a
// goroutine waits for it. The zero value is ready to use, and it is safe for concurrent use.
type event struct{ ch atomic.Pointer[chan struct{}] }

// happened is the channel of all events that have happened.
var happened = func() *chan struct{} {
	ch := make(chan struct{})
	close(ch)
	return &ch
}()

// fire records that the event has happened.
func (e *event) fire() {
	if ch := e.ch.Swap(happened); ch != nil && ch != happened {
		close(*ch)
	}
}

// done returns a channel that is closed when the event has happened.
func (e *event) done() <-chan struct{} {
	if e.ch.Load() == nil {
		ch := make(chan struct{})
		e.ch.CompareAndSwap(nil, &ch)
	}
	return *e.ch.Load()
}
