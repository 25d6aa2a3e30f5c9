package turns

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestOwnersTakeTurns(t *testing.T) {
	for _, c := range []struct {
		total, share    int
		arrive, started string
	}{
		{1, 1, "aaaabcb", "abcabaa"},
		{2, 2, "aaaab", "aabaa"},
		{3, 1, "aaab", "abaa"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, started := NewFair[rune](c.total, c.share), make(chan rune, len(c.arrive))
			for _, key := range c.arrive {
				go func() {
					if f.Acquire(t.Context(), key) == nil {
						started <- key
					}
				}()
				synctest.Wait()
			}
			var order []rune
			for range c.arrive {
				if len(started) > c.total {
					t.Errorf("%+v: %d jobs run at once", c, len(started))
				}
				key := <-started
				order = append(order, key)
				f.Release(key)
				synctest.Wait()
			}
			if string(order) != c.started || len(f.owners) > 0 || f.free != c.total {
				t.Errorf("%+v: the order is %s; %d owners are left, %d turns free", c, string(order), len(f.owners), f.free)
			}
		})
	}
}

func TestCancelledJobLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := NewFair[string](1, 1)
		for i, key := range []string{"a", "a", "b"} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if err := f.Acquire(ctx, key); errors.Is(err, context.DeadlineExceeded) != (i > 0) {
				t.Errorf("job %d: %v", i, err)
			}
			cancel()
		}
		if f.Release("a"); len(f.owners) > 0 || f.ready.Len() > 0 || f.free != 1 {
			t.Errorf("%d owners are left, %d turns free", len(f.owners), f.free)
		}
	})
}
