package clock

import (
	"sync/atomic"
	"time"
	"unsafe"
)

var stepped atomic.Int64 // seconds by which Step has set the wall clock; 0 outside tests

// Step changes the wall clock of all later readings by d, in whole seconds, and returns a function that undoes it. It
// simulates an operator who sets the clock: the time of day jumps, but the monotonic reading, which measures
// durations, is not affected. Only tests use Step, and not in simulated time, which has no monotonic reading.
func Step(d time.Duration) (restore func()) {
	t := time.Now()
	if far := setWall(t, -3600); far.Sub(t) != 0 || far.Unix() != t.Unix()-3600 {
		panic("Step does not support this memory layout of time.Time")
	}
	old := stepped.Swap(int64(d / time.Second))
	return func() { stepped.Store(old) }
}

// setWall changes the wall clock of a time and keeps its monotonic reading. Package time has no function for that.
// The first word of such a time contains a flag for the monotonic reading, 33 bits of seconds and 30 bits of
// nanoseconds.
func setWall(t time.Time, seconds int64) time.Time {
	*(*uint64)(unsafe.Pointer(&t)) += uint64(seconds) << 30
	return t
}
