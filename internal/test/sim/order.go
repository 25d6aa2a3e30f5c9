package sim

import (
	"runtime"
	"strings"
	"testing/synctest"
)

// AfterWrite waits until all that a write has caused is done, as far as it needs no time. The test clients call it, so
// that the next step of a test never depends on the order of goroutines. It waits only in the test's own goroutine, in
// simulated time and outside Race.
func AfterWrite() {
	var callers [128]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	for frame, more := frames.Next(); more; frame, more = frames.Next() {
		switch {
		case strings.HasSuffix(frame.Function, "/sim.Race"):
			return
		case strings.HasSuffix(frame.Function, "/sim.runInOrder"):
			synctest.Wait()
			return
		}
	}
}

// Race runs f with test clients that return as soon as they have their answer. Use it to test what a client sees right
// after a write, and while the test holds up a goroutine at a mutex.
func Race(f func()) { f() }

// runInOrder marks the stack of a test's own goroutine for AfterWrite.
func runInOrder(f func()) { f() }
