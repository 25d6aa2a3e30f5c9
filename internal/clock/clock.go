// Package clock is the only package that reads the wall clock.
//
// Code that needs the time of day calls Now. Code that measures a duration may use it too, because the result keeps
// Go's monotonic reading. A test in internal/arch fails when another package calls time.Now, time.Since or
// time.Until. Tests set the wall clock with Step.
package clock

import "time"

// Now returns the current time, with the change of Step. It is safe for concurrent use.
func Now() time.Time {
	t := time.Now()
	if s := stepped.Load(); s != 0 {
		return setWall(t, s)
	}
	return t
}

// Since returns the time since t. It uses the monotonic clock if t has a monotonic reading.
func Since(t time.Time) time.Duration { return Now().Sub(t) }

// Until returns the time until t.
func Until(t time.Time) time.Duration { return t.Sub(Now()) }

// Deadline returns the time after d for deadlines of connections and timers of the runtime.
func Deadline(d time.Duration) time.Time { return time.Now().Add(d) }

// UnixMilli returns the wall clock in milliseconds since the epoch, the unit of all stored times.
func UnixMilli() int64 { return Now().UnixMilli() }
