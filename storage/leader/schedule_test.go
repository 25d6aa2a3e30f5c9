package leader

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/storage"
)

// The store has 10,000 items, one for each minute.
func TestScheduleVisitsOnlyWhatIsDue(t *testing.T) {
	const minute, items = 60_000, 10_000
	var isDone [items]atomic.Bool
	var scans, visits atomic.Int64
	var failure error
	s := &schedule[int]{
		scan: func(_ context.Context, _ int64, f func(int, int64) bool) error {
			scans.Add(1)
			for i := 0; i < items && (isDone[i].Load() || f(i, int64(i)*minute)); {
				i++
			}
			return nil
		},
		visit: func(_ context.Context, i int, now int64) (int64, error) {
			if visits.Add(1); int64(i)*minute > now || failure != nil {
				return int64(i) * minute, failure
			}
			isDone[i].Store(true)
			return storage.Never, nil
		},
	}
	for _, step := range []struct {
		name              string
		do                func()
		at, scans, visits int64
	}{
		{"the start, with a backlog", func() {}, 2999, 1, 3000},
		{"nothing is due", func() {}, 2999, 0, 0},
		{"two minutes later", func() {}, 3001, 0, 2},
		{"changes", func() { s.add(3003, 0); s.add(3003, 0); s.add(9000, 0); s.add(3002, 3003*minute) }, 3001, 0, 2},
		{"a later time does not postpone", func() {}, 3002, 0, 1},
		{"a visit fails", func() { failure = errInterrupted }, 3003, 0, 1},
		{"it is repeated", func() { failure = nil }, 3003, 1, 1},
		{"before the horizon", func() {}, 3003 + 1439, 0, 1439},
		{"at the horizon", func() {}, 3003 + 1440, 1, 1},
	} {
		step.do()
		err := s.run(t.Context(), step.at*minute)
		n, m := scans.Swap(0), visits.Swap(0)
		if !errors.Is(err, failure) || n != step.scans || m != step.visits || len(s.queue) > 1440 {
			t.Errorf("%s: %d scans and %d visits, %d items in memory; %v", step.name, n, m, len(s.queue), err)
		}
	}
}

// The end of a leadership can cut a scan short. The next leadership must still find all that is due.
func TestScheduleScansAgainAfterACancelledScan(t *testing.T) {
	visited := false
	s := &schedule[int]{
		scan: func(ctx context.Context, _ int64, f func(int, int64) bool) error {
			if ctx.Err() == nil {
				f(1, 1000)
			}
			return nil
		},
		visit: func(context.Context, int, int64) (int64, error) {
			visited = true
			return storage.Never, nil
		},
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.run(ended, 0); !errors.Is(err, context.Canceled) {
		t.Errorf("the cancelled run: %v", err)
	}
	if err := s.run(t.Context(), 1000); err != nil || !visited {
		t.Errorf("the next run: %v; it has visited the item: %t", err, visited)
	}
}

func TestManyVisitsRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const items = 100 * visitsAtOnce * visitsPerRest
		s := &schedule[int]{visit: func(context.Context, int, int64) (int64, error) { return storage.Never, nil }}
		began := time.Now()
		if err := s.visitAll(t.Context(), make([]int, items), 0); err != nil {
			t.Fatal(err)
		}
		if got := time.Since(began); got < 99*visitRest || got > 100*visitRest {
			t.Errorf("%d visits have rested for %v, want 99 or 100 times %v", items, got, visitRest)
		}
	})
}
