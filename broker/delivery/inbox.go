package delivery

import (
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
)

// inbox is how other goroutines reach a worker.
type inbox struct {
	mu      sync.Mutex
	tasks   []func()
	chores  []func()    // see postChore
	grown   []grownRoom // rooms with new entries
	dirty   []*Subscriber
	wake    chan struct{}
	stopped bool // the worker's goroutine is about to end
	alone   bool // a goroutine runs the remaining tasks after the stop
}

// grownRoom is a room with new entries, and the time of Pool.Elapsed at which the dispatcher passed them on.
type grownRoom struct {
	key storage.RoomKey
	at  time.Duration
}

// sliceChores is how many chores a round does. Each takes about a tenth of a millisecond.
const sliceChores = 16

// postChore is post for work that can come in thousands, such as the SUBSCRIBEs of apps that open at once. Chores keep
// their order, and follow all tasks that were posted before. Later tasks and messages may pass them.
func (w *worker) postChore(f func()) {
	w.mu.Lock()
	stopped := w.stopped
	if !stopped {
		w.chores = append(w.chores, f)
	}
	w.mu.Unlock()
	if stopped {
		w.post(f)
	} else {
		wakeup.Send(w.wake)
	}
}

// takeInbox takes the work of a round. more reports that chores are left.
func (w *worker) takeInbox() (tasks []func(), grown []grownRoom, dirty []*Subscriber, more bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := sliceChores
	if w.stopped {
		n = len(w.chores)
	}
	tasks, grown, dirty = append(w.tasks, take(&w.chores, n)...), w.grown, w.dirty
	w.tasks, w.grown, w.dirty = nil, nil, nil
	return tasks, grown, dirty, w.chores != nil
}

// post runs f in the worker's goroutine, after everything posted before. It never waits for the worker. After the
// worker has stopped, the caller runs f itself, unless another caller is running tasks: then that one runs f too.
func (w *worker) post(f func()) {
	w.mu.Lock()
	w.tasks = append(w.tasks, f)
	mine := w.stopped && !w.alone
	w.alone = w.alone || mine
	w.mu.Unlock()
	if mine {
		w.finishTasks()
	} else {
		wakeup.Send(w.wake)
	}
}

// finishTasks runs posted tasks until none is left. The caller has set w.alone.
func (w *worker) finishTasks() {
	for {
		w.mu.Lock()
		tasks := w.tasks
		w.tasks = nil
		w.alone = len(tasks) > 0
		w.mu.Unlock()
		if len(tasks) == 0 {
			return
		}
		for _, f := range tasks {
			f()
		}
	}
}

// call posts f and waits until it has run.
func (w *worker) call(f func()) { await(w.post, f) }

func await(post func(func()), f func()) {
	done := make(chan struct{})
	post(func() { defer close(done); f() })
	<-done
}

func (w *worker) enqueue(c *Subscriber) {
	w.mu.Lock()
	w.dirty = append(w.dirty, c)
	w.mu.Unlock()
	wakeup.Send(w.wake)
}
