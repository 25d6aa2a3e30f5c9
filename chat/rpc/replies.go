package rpc

import (
	"container/list"
	"context"
	"errors"
	"sync"
)

// Limits for Replies.
const (
	maxReplies      = 64      // stored answers
	maxRepliesBytes = 1 << 20 // total size of the stored answers
	smallReply      = 4 << 10 // Most answers are smaller than this, and larger ones do not displace them.
)

// Replies stores the answers of one connection, so that a call repeated under its id has no second effect. Old answers
// are removed first, and large ones before small ones.
//
// The answers must not outlive the connection. Clients count their ids from 1 after each connect, and would get the
// answer to a different call. The zero value is ready to use. It is safe for concurrent use.
type Replies struct {
	mu    sync.Mutex
	byID  map[string]*reply
	order list.List // of *reply with an answer, oldest first
	bytes int
}

type reply struct {
	id     string
	done   chan struct{} // closed when answer is set
	answer []byte
}

var errFailed = errors.New("the first call under this id failed")

// Do returns the stored answer to the call id, or calls run and stores its answer. If the first run for this id is
// still going on, Do waits for it. It returns an error if that run takes longer than ctx allows, or panics. The answer
// must not be changed.
func (r *Replies) Do(ctx context.Context, id string, run func() []byte) ([]byte, error) {
	r.mu.Lock()
	if known := r.byID[id]; known != nil {
		r.mu.Unlock()
		return known.wait(ctx)
	}
	if r.byID == nil {
		r.byID = map[string]*reply{}
	}
	mine := &reply{id: id, done: make(chan struct{})}
	r.byID[id] = mine
	r.mu.Unlock()

	finished := false
	defer func() {
		if !finished { // run panicked: remove the call, so that no caller waits for ever
			r.mu.Lock()
			delete(r.byID, id)
			r.mu.Unlock()
			close(mine.done)
		}
	}()
	mine.answer = run()
	finished = true
	close(mine.done)

	r.mu.Lock()
	defer r.mu.Unlock()
	r.order.PushBack(mine)
	r.bytes += len(mine.answer)
	r.forget()
	return mine.answer, nil
}

// wait returns the answer when there is one. An existing answer is returned even if ctx has ended.
func (y *reply) wait(ctx context.Context) ([]byte, error) {
	select {
	case <-y.done:
	case <-ctx.Done():
		select {
		case <-y.done:
		default:
			return nil, ctx.Err()
		}
	}
	if y.answer == nil {
		return nil, errFailed
	}
	return y.answer, nil
}

// forget removes answers until the limits hold. r.mu must be held.
func (r *Replies) forget() {
	for e := r.order.Front(); e != nil && r.bytes > maxRepliesBytes; {
		next := e.Next()
		if len(e.Value.(*reply).answer) > smallReply {
			r.drop(e)
		}
		e = next
	}
	for r.order.Len() > maxReplies {
		r.drop(r.order.Front())
	}
}

func (r *Replies) drop(e *list.Element) {
	old := r.order.Remove(e).(*reply)
	r.bytes -= len(old.answer)
	delete(r.byID, old.id)
}
