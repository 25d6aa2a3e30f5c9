// Package clock is the only package that reads the wall clock.
//
// Code that needs the time of day calls Now. Code that measures a duration may use it too, because the result keeps
// Go's monotonic reading. A test in internal/arch fails when another package calls time.Now, time.Since or
// time.Until. Tests advance the time with SetOffset, and set the wall clock with Step.
package clock

import (
	"sync/atomic"
	"time"
)

var offset atomic.Int64 // nanoseconds added to the wall clock; 0 outside tests

// Now returns the current time, with the changes of SetOffset and Step. It is safe for concurrent use.
func Now() time.Time {
	t := time.Now()
	if s := stepped.Load(); s != 0 {
		t = setWall(t, s)
	}
	if d := offset.Load(); d != 0 {
		return t.Add(time.Duration(d))
	}
	return t
}

// Since returns the time since t. It uses the monotonic clock if t has a monotonic reading.
func Since(t time.Time) time.Duration { return Now().Sub(t) }

// Until returns the time until t.
func Until(t time.Time) time.Duration { return t.Sub(Now()) }

// Deadline returns the time after d for deadlines of connections and timers of the runtime. SetOffset does not affect
// it.
func Deadline(d time.Duration) time.Time { return time.Now().Add(d) }

// UnixMilli returns the wall clock in milliseconds since the epoch, the unit of all stored times.
func UnixMilli() int64 { return Now().UnixMilli() }

// SetOffset advances all later readings by d and returns a function that restores the previous offset. Only tests use
// it.
func SetOffset(d time.Duration) (restore func()) {
	old := offset.Swap(int64(d))
	return func() { offset.Store(old) }
}
