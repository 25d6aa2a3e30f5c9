// Package gcpace collects garbage early while a node allocates little.
//
// Go lets the heap grow to twice its live size. Much of a node's heap is Pebble's caches, which have no pointers and cost
// a collection nothing. So a node that allocates slowly can collect more often, and needs less memory for garbage.
//
// A lower GOGC would do the same, but stalls the node. At a low rate of allocation, Go starts a collection as late as
// 4 MB before its goal. If a burst then reaches the goal, each goroutine that allocates must help until the collection
// ends, for a tenth of a second or more. A collection that this package starts is far from the goal.
//
// While a crowd arrives, the node allocates too fast for that, and reaches its peak of memory. A lower GOGC does no
// such harm then, because Go starts its collections early at a high rate.
package gcpace

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	defaultPercent = 100      // GOGC
	busyPercent    = 45       // GOGC of a large heap in a crowd, or at a high rate of allocation
	largeHeap      = 64 << 20 // live bytes

	scanRate   = 25 << 20 // bytes a second that collections should scan at most; about a twentieth of a core
	minSeconds = 2        // between two collections
	minGarbage = 32 << 20 // bytes
	minShare   = 0.3      // of the live heap

	// crowdTime covers the back-off of the clients that a busy node has turned away.
	crowdTime = time.Minute
)

// Run decides once a second whether to collect or to use busyPercent, until ctx ends. It does nothing if the
// environment or the program has set GOGC.
//
// strain rises while the node is too busy for its clients. Run starts no collection for a minute after it has risen,
// since the clients need the processor time.
func Run(ctx context.Context, strain func() uint64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	before := 0.0
	var seenStrain uint64
	var pausedUntil time.Time
	percent := defaultPercent // as this function has left it
	isOurs := func() bool { return read("/gc/gogc:percent") == float64(percent) }
	setPercent := func(to int) {
		if to != percent && isOurs() {
			debug.SetGCPercent(to)
			percent = to
		}
	}
	defer setPercent(defaultPercent)
	clock.Every(ctx, time.Second, func(context.Context) {
		allocated, live := read("/gc/heap/allocs:bytes"), read("/gc/heap/live:bytes")
		rate := allocated - before
		before = allocated
		if n := strain(); n != seenStrain {
			seenStrain, pausedUntil = n, clock.Now().Add(crowdTime)
		}
		garbage := read("/memory/classes/heap/objects:bytes") - live
		allowed := allowedGarbage(rate, live, read("/gc/scan/total:bytes"))
		if clock.Now().Before(pausedUntil) {
			allowed = math.Inf(1)
		}
		// The next decision is a second away, so the time of a collection is rounded to the nearest second.
		garbageInHalfASecond := garbage + rate/2
		if garbageInHalfASecond >= allowed && isOurs() {
			runtime.GC()
		}
		if live <= largeHeap || allowed <= live*busyPercent/100 {
			setPercent(defaultPercent)
		} else if percent != busyPercent && awaitCollection(ctx) { // At other times the heap may be above the new goal.
			setPercent(busyPercent)
		}
	})
}

// awaitCollection returns true as soon as a collection has ended, or false after almost a second without one.
func awaitCollection(ctx context.Context) bool {
	const cycles = "/gc/cycles/total:gc-cycles"
	before := read(cycles)
	for range 9 {
		if clock.Sleep(ctx, 100*time.Millisecond) && read(cycles) != before {
			return true
		}
	}
	return false
}

func read(metric string) float64 {
	sample := []metrics.Sample{{Name: metric}}
	metrics.Read(sample)
	return float64(sample[0].Value.Uint64())
}

// allowedGarbage returns the bytes of garbage at which a collection is worth its time. Its arguments are the allocated
// bytes a second, the live bytes, and those that a collection scans. Above the live bytes, Go collects first.
func allowedGarbage(rate, live, scanned float64) float64 {
	return max(rate*max(scanned/scanRate, minSeconds), minGarbage, minShare*live)
}
