package presence

import (
	"slices"
	"testing"
)

// TestActive checks that a user's activity is committed once a minute, and once more after the user has left.
func TestActive(t *testing.T) {
	w := newWorld(t, 1)
	tb := w.nodes[0].table
	id := deviceID("ann", "d")
	clock := int64(1_000_000)
	d := tb.Connect(id, false, clock)
	written := func(all bool) (out []int64) {
		for _, a := range tb.TakeActivity(all) {
			out = append(out, a.At)
		}
		return out
	}
	expect := func(what string, got []int64, want ...int64) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}
	expect("after CONNECT", written(false), clock)
	for range 120 { // one message a second
		clock += 1000
		tb.RecordActivity(d, clock)
	}
	expect("once", written(false), clock)
	tb.RecordActivity(d, clock+1000)
	expect("within the minute", written(false))
	tb.End(d, Closed, clock+2000)
	expect("and when it ends", written(false))
	w.turn(activeEvery)
	expect("a minute later", written(false), clock+2000)
	if len(tb.users) > 0 {
		t.Error("the user is kept")
	}
	if n, at := tb.UserNow(User{"chat", "ann"}); n != 0 || at != clock+2000 {
		t.Errorf("%d devices, active at %d", n, at)
	}
	d = tb.Connect(id, false, clock+3000)
	tb.End(d, Closed, clock+4000)
	expect("when the node stops", written(true), clock+4000)
	tb.Connect(deviceID("guest~1", "x"), true, clock)
	expect("of guests", written(true))
}
