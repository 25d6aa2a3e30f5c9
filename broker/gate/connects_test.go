package gate

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestConnects checks that a fixed number of CONNECTs is handled at once, in the order of arrival. A fixed number
// waits, and further ones are refused at once.
func TestConnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewAdmission(2, 3)
		c.Open()
		var mu sync.Mutex
		var came []int
		leave := make(chan struct{})
		var running sync.WaitGroup
		for i := range 7 {
			running.Go(func() {
				ok := c.NewStart().BeginConnect(t.Context()) == nil
				if ok != (i < 5) {
					t.Errorf("number %d: let in: %v", i, ok)
				}
				if !ok {
					return
				}
				mu.Lock()
				came = append(came, i)
				mu.Unlock()
				<-leave
				c.EndConnect()
			})
			synctest.Wait()
		}
		if n, full := c.Waiting(); n != 3 || !full || len(came) != 2 {
			t.Errorf("%d wait, %v came in", n, came)
		}
		for i := range 5 {
			leave <- struct{}{}
			synctest.Wait()
			if want := min(3+i, 5); len(came) != want || came[want-1] != want-1 {
				t.Errorf("after %d have left %v came in", i+1, came)
			}
		}
		running.Wait()
		if c.handled != 0 || len(c.connects) != 0 {
			t.Errorf("left behind: %+v", c)
		}
	})
}

// TestConnectsAreBounded checks that a CONNECT waits for its patience at most, and that one that gives up frees its place
// in the queue.
func TestConnectsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewAdmission(1, 100)
		began := time.Now()
		if c.NewStart().BeginConnect(t.Context()) == nil {
			t.Error("let in before the node may serve")
		}
		if took := time.Since(began); took != 5*time.Second {
			t.Errorf("told after %v", took)
		}
		c.Open()
		if c.NewStart().BeginConnect(t.Context()) != nil {
			t.Fatal("not let in")
		}
		for range 5 {
			var running sync.WaitGroup
			ctx, cancel := context.WithCancel(t.Context())
			for range 100 {
				running.Go(func() {
					if c.NewStart().BeginConnect(ctx) == nil {
						t.Error("let in")
					}
				})
			}
			synctest.Wait()
			if _, full := c.Waiting(); !full {
				t.Error("there is place")
			}
			cancel()
			running.Wait()
		}
		if n, _ := c.Waiting(); n != 0 || len(c.connects) > 100 {
			t.Errorf("%d wait, %d places are kept", n, len(c.connects))
		}
		if got := c.RetryAfter(); got < time.Second {
			t.Errorf("to come again after %v", got)
		}
		c.EndConnect()
		if c.NewStart().BeginConnect(t.Context()) != nil {
			t.Error("the place is lost")
		}
	})
}

// TestConnectsAreReloaded checks new limits for the queue. With a higher limit, waiting CONNECTs get their turn at
// once. With a lower one, none gets a turn until enough have left. A waiting CONNECT keeps its place, even if the
// queue is now too long.
func TestConnectsAreReloaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewAdmission(1, 4)
		c.Open()
		leave := make(chan struct{})
		var running sync.WaitGroup
		come := func(ok bool) {
			running.Go(func() {
				if got := c.NewStart().BeginConnect(t.Context()) == nil; got != ok {
					t.Errorf("let in: %v", got)
				}
				if ok {
					<-leave
					c.EndConnect()
				}
			})
			synctest.Wait()
		}
		state := func(working, waiting int) {
			t.Helper()
			synctest.Wait()
			if n, _ := c.Waiting(); c.handled != working || n != waiting {
				t.Errorf("%d are worked on, %d wait, want %d and %d", c.handled, n, working, waiting)
			}
		}
		for range 5 {
			come(true)
		}
		come(false)
		state(1, 4)
		c.SetLimits(3, 4)
		state(3, 2)
		c.SetLimits(1, 1)
		state(3, 2)
		come(false)
		for range 2 {
			leave <- struct{}{}
		}
		state(1, 2)
		c.SetLimits(0, 1)
		state(3, 0)
		for range 3 {
			leave <- struct{}{}
		}
		running.Wait()
		state(0, 0)
	})
}
