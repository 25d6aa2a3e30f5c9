package delivery

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/topic"
)

// manyFilters returns a function that handles one SUBSCRIBE of a new client, with n filters of one room.
func (r *rig) manyFilters(tb testing.TB, n int) (subscribe func()) {
	tb.Helper()
	c, _ := r.connect(tb, frame.V5, fmt.Sprint("user", n), nil)
	req := new(Request)
	for i := range n {
		f, bad := topic.ParseFilter(fmt.Sprint("chat/rooms/r/live/ann/key", i))
		if bad != nil {
			tb.Fatal(bad)
		}
		c.Grant(req, &Subscription{Filter: f, QoS: 1}, 0, 0)
	}
	return func() {
		c.Subscribe(req)
		c.w.call(func() {
			c.w.finishSubscribe(c, req, 0)
			for _, cur := range c.cursors.All() {
				n -= len(cur.filters)
			}
		})
		if n != 0 {
			tb.Errorf("the cursor lacks %d filters", n)
		}
	}
}

// Each pass over the filters of a room allocates a list of them.
func TestSubscribeDoesNotMatchEachFilterWithAllOthers(t *testing.T) {
	const filters = 1000
	subscribe := newRig(t).manyFilters(t, filters)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	subscribe()
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / filters; each > 4*filters {
		t.Errorf("%d bytes were allocated for each of %d filters", each, filters)
	}
}

func BenchmarkSubscribeWithManyFilters(b *testing.B) {
	r := newRig(b)
	for b.Loop() {
		b.StopTimer()
		subscribe := r.manyFilters(b, 1000)
		b.StartTimer()
		subscribe()
	}
}
