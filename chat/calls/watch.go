package calls

import (
	"context"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
)

// follows wakes the followers of a room when it changes, and the calls that wait for a commit. They all share one
// watcher. It exists only while there are any, so that Apply has no watcher to notify otherwise.
type follows struct {
	watch func() *storage.Watcher

	mu    sync.Mutex
	rooms map[storage.RoomKey]map[chan struct{}]struct{}
	stop  chan struct{} // of the watcher's goroutine; nil while it does not run
	done  chan struct{}
}

// anyChange is the key under which calls follow the whole store. No room has it.
var anyChange = storage.RoomKey{}

// wait returns when visible returns true, when limit is over, or when ctx ends. The caller continues in each case: the
// change is committed, and is at worst not visible yet. wait calls visible again after every change of the store.
func (s *follows) wait(ctx context.Context, limit time.Duration, visible func() (bool, error)) error {
	if ok, err := visible(); ok || err != nil {
		return err
	}
	changed, leave := s.enter(anyChange)
	defer leave()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for {
		if ok, err := visible(); ok || err != nil {
			return err
		}
		select {
		case <-changed:
		case <-timer.C:
			return nil
		case <-ctx.Done():
			return nil
		}
	}
}

// enter adds a follower of a room.
func (s *follows) enter(k storage.RoomKey) (changed chan struct{}, leave func()) {
	changed = make(chan struct{}, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rooms == nil {
		s.rooms = map[storage.RoomKey]map[chan struct{}]struct{}{}
	}
	if s.rooms[k] == nil {
		s.rooms[k] = map[chan struct{}]struct{}{}
	}
	s.rooms[k][changed] = struct{}{}
	if s.stop == nil {
		s.stop, s.done = make(chan struct{}), make(chan struct{})
		go s.run(s.watch(), s.stop, s.done)
	}
	return changed, sync.OnceFunc(func() { s.forget(k, changed) })
}

func (s *follows) forget(k storage.RoomKey, changed chan struct{}) {
	s.mu.Lock()
	delete(s.rooms[k], changed)
	if len(s.rooms[k]) == 0 {
		delete(s.rooms, k)
	}
	var done chan struct{}
	if len(s.rooms) == 0 && s.stop != nil {
		close(s.stop)
		done = s.done
		s.stop = nil
	}
	s.mu.Unlock()
	if done != nil {
		<-done
	}
}

func (s *follows) run(w *storage.Watcher, stop, done chan struct{}) {
	defer close(done)
	defer w.Close()
	for {
		select {
		case <-stop:
			return
		case <-w.Wake():
		}
		ch := w.Take()
		s.mu.Lock()
		wake(s.rooms[anyChange])
		for k := range ch.Rooms {
			wake(s.rooms[k])
		}
		if ch.Reset {
			for _, all := range s.rooms {
				wake(all)
			}
		}
		s.mu.Unlock()
	}
}

func wake(all map[chan struct{}]struct{}) {
	for c := range all {
		wakeup.Send(c)
	}
}
