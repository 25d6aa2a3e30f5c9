package turns

import (
	"container/list"
	"context"
	"sync"
)

// Fair is a semaphore whose owners, such as users or addresses, take turns. So the many jobs of one owner delay the job
// of another owner by at most one job. It is safe for concurrent use.
type Fair[K comparable] struct {
	share int

	mu     sync.Mutex
	free   int
	owners map[K]*owner // those with jobs
	ready  list.List    // of *owner: those with a waiting job that are below their share, the next one first
}

type owner struct {
	running int
	waiting list.List     // of chan struct{}, oldest first
	ready   *list.Element // in Fair.ready, or nil
}

// NewFair returns a semaphore for total jobs at once, of which one owner may have share.
func NewFair[K comparable](total, share int) *Fair[K] {
	return &Fair[K]{share: share, free: total, owners: map[K]*owner{}}
}

// Acquire waits for a turn, which Release ends. If ctx ends first, it returns the cause.
func (f *Fair[K]) Acquire(ctx context.Context, key K) error {
	granted := make(chan struct{})
	f.mu.Lock()
	o := f.owners[key]
	if o == nil {
		o = new(owner)
		f.owners[key] = o
	}
	job := o.waiting.PushBack(granted)
	f.updateLocked(key, o)
	f.mu.Unlock()
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	select {
	case <-granted:
		return nil
	default:
		o.waiting.Remove(job)
		f.updateLocked(key, o)
		return context.Cause(ctx)
	}
}

// Release ends a turn.
func (f *Fair[K]) Release(key K) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o := f.owners[key]
	o.running--
	f.free++
	if o.ready != nil {
		f.ready.MoveToBack(o.ready)
	}
	f.updateLocked(key, o)
}

// updateLocked grants the free turns after the jobs of an owner have changed.
func (f *Fair[K]) updateLocked(key K, o *owner) {
	if f.listLocked(o); o.running+o.waiting.Len() == 0 {
		delete(f.owners, key)
	}
	for ; f.free > 0 && f.ready.Len() > 0; f.free-- {
		next, _ := f.ready.Front().Value.(*owner)
		granted, _ := next.waiting.Remove(next.waiting.Front()).(chan struct{})
		close(granted)
		next.running++
		f.ready.MoveToBack(next.ready)
		f.listLocked(next)
	}
}

// listLocked adds an owner to those that are ready, or removes it.
func (f *Fair[K]) listLocked(o *owner) {
	switch isReady := o.waiting.Len() > 0 && o.running < f.share; {
	case isReady && o.ready == nil:
		o.ready = f.ready.PushBack(o)
	case !isReady && o.ready != nil:
		f.ready.Remove(o.ready)
		o.ready = nil
	}
}
