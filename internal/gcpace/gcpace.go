// Package gcpace lowers GOGC while a node allocates little.
//
// Go lets the heap grow to twice its live size. Much of a node's heap is Pebble's caches, which have no pointers and cost
// a collection nothing. So a node that allocates slowly can collect more often, and needs less memory for garbage.
package gcpace

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	minPercent  = 30
	percentStep = 10
	maxPercent  = 100 // Go's default

	scanRate   = 20 << 20 // bytes a second that collections should scan at most; about a twentieth of a core
	minSeconds = 2        // between two collections
	minGarbage = 32 << 20 // bytes; a burst can begin a second before GOGC rises
)

// Run sets GOGC once a second until ctx ends. It leaves a value of the environment or of the program unchanged.
func Run(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	samples := []metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/gc/scan/total:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
	}
	current, before, rate := maxPercent, 0.0, 0.0
	set := func(next int) {
		if next != current && percentNow() == current {
			current = next
			debug.SetGCPercent(next)
		}
	}
	defer set(maxPercent)
	clock.Every(ctx, time.Second, func(context.Context) {
		metrics.Read(samples)
		value := func(i int) float64 { return float64(samples[i].Value.Uint64()) }
		rate, before = max(value(0)-before, rate/2), value(0)
		set(max(percentFor(rate, value(1), value(2)), min(current, lowestSafePercent(rate, value(1), value(3)))))
	})
}

func percentNow() int {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return int(sample[0].Value.Uint64())
}

// percentFor returns GOGC for the allocated bytes a second, the live bytes, and those that a collection scans. It has
// few values, since each change stops all goroutines for a moment.
func percentFor(rate, live, scanned float64) int {
	garbage := max(rate*max(scanned/scanRate, minSeconds), minGarbage)
	percent := int(min(100*garbage/max(live, 1), maxPercent))
	return max((percent+percentStep/2)/percentStep*percentStep, minPercent)
}

// lowestSafePercent returns the lowest GOGC that leaves room above the present heap for a collection.
//
// A lower one would start a collection whose goal the heap has already reached. Go then makes each goroutine that
// allocates help until the collection ends, which stalls the whole node for a tenth of a second or more.
func lowestSafePercent(rate, live, heap float64) int {
	garbage := heap - live + max(rate, minGarbage/2)
	return int(math.Ceil(min(100*garbage/max(live, 1), maxPercent)/percentStep)) * percentStep
}
