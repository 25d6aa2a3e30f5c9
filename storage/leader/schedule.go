package leader

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/priority"
	"github.com/madang-chat/madang/storage"
)

const (
	horizon      = 24 * time.Hour
	visitsAtOnce = 8 // their commands share a raft entry, and messages wait until it is applied
	scanPage     = 1024

	// Most visits only read. Without rests, thousands of them would keep all processors from the messages.
	visitsPerRest = 32
	visitRest     = time.Millisecond
)

// schedule knows when rooms or sessions need the leader, up to a horizon. One scan of the store fills it, and the changes of
// each batch keep it current. The next scan comes at the horizon, or after invalidate.
//
// It is in memory, since due times depend on the leader's configuration. A replicated index would also cost every node a
// key for each change. Times are log times in ms; one that is too early costs only a visit.
type schedule[K comparable] struct {
	// scan calls f for all that is due before a time, until f returns false.
	scan func(ctx context.Context, before int64, f func(k K, at int64) (more bool)) error
	// visit does what is due, and returns the next time or storage.Never.
	visit func(ctx context.Context, k K, now int64) (next int64, err error)

	mu    sync.Mutex
	until int64 // the horizon; 0 = the next run scans
	queue priority.Queue[*due[K]]
	byKey map[K]*due[K]
}

// add asks for a visit at a time, unless one comes earlier. It is safe for concurrent use.
func (s *schedule[K]) add(k K, at int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch d := s.byKey[k]; {
	case max(at, 0) >= s.until:
	case d == nil:
		s.byKey[k] = &due[K]{key: k, at: at}
		s.queue.Add(s.byKey[k])
	case at < d.at:
		d.at = at
		s.queue.Fix(d)
	}
}

// invalidate empties the schedule, because it has missed changes. It is safe for concurrent use.
func (s *schedule[K]) invalidate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.until, s.queue, s.byKey = 0, nil, nil
}

// next returns the time of the next visit or scan.
func (s *schedule[K]) next() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) == 0 {
		return s.until
	}
	return s.queue[0].at
}

// run visits all that is due, once. Only one goroutine may call it.
func (s *schedule[K]) run(ctx context.Context, now int64) (err error) {
	keys, scanBefore := s.takeDue(now)
	if scanBefore > 0 {
		scanErr := s.scan(ctx, scanBefore, func(k K, at int64) bool {
			if at > now {
				s.add(k, at)
			} else if keys = append(keys, k); len(keys) == scanPage { // a new retention makes all rooms due
				keys, err = nil, s.visitAll(ctx, keys, now)
			}
			return err == nil
		})
		err = cmp.Or(err, scanErr, ctx.Err()) // a scan can stop without an error when the leadership ends
	}
	if err == nil {
		err = s.visitAll(ctx, keys, now)
	}
	if err != nil {
		s.invalidate()
	}
	return err
}

// takeDue removes and returns all that is due. At the horizon it returns the next horizon instead.
func (s *schedule[K]) takeDue(now int64) (keys []K, scanBefore int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now >= s.until {
		s.until, s.queue, s.byKey = now+horizon.Milliseconds(), nil, map[K]*due[K]{}
		return nil, s.until
	}
	for len(s.queue) > 0 && s.queue[0].at <= now {
		k := s.queue.TakeFirst().key
		keys = append(keys, k)
		delete(s.byKey, k)
	}
	return keys, 0
}

func (s *schedule[K]) visitAll(ctx context.Context, keys []K, now int64) error {
	visits, ctx := errgroup.WithContext(ctx)
	var taken atomic.Int64
	for range min(visitsAtOnce, len(keys)) {
		visits.Go(func() error {
			visited := 0
			for i := taken.Add(1); i <= int64(len(keys)) && ctx.Err() == nil; i = taken.Add(1) {
				next, err := s.visit(ctx, keys[i-1], now)
				if err != nil {
					return err
				}
				if next != storage.Never {
					s.add(keys[i-1], next)
				}
				visited++
				if visited%visitsPerRest == 0 {
					clock.Sleep(ctx, visitRest)
				}
			}
			return ctx.Err()
		})
	}
	return visits.Wait()
}

type due[K comparable] struct {
	priority.Place
	key K
	at  int64
}

// Before puts the earliest first.
func (d *due[K]) Before(other *due[K]) bool { return d.at < other.at }
