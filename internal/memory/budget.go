package memory

import (
	"context"
	"runtime"
	"runtime/metrics"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Pressure says how near the live memory is to the budget. Each step includes the measures of those before it.
type Pressure int32

// The steps of Pressure.
const (
	Normal   Pressure = iota
	Tight             // Caches shrink, and idle HTTP connections are closed.
	Low               // New MQTT connections are refused.
	Critical          // Only few new sockets are accepted.
)

// percents has the parts of the budget at which a step begins and ends. Tight ends late, since the caches grow again.
// Gaps in the heap add about a fifth to the live memory, so a critical node has almost no space for garbage.
var percents = [...]struct{ begin, end int64 }{Tight: {60, 50}, Low: {65, 62}, Critical: {78, 75}}

const (
	measureEvery = 100 * time.Millisecond
	readEvery    = time.Minute     // A container can be resized while it runs.
	tightPauses  = 4               // The pause is this many times as long while the node still admits clients.
	minPause     = 5 * time.Second // Watch starts a collection only after this time without one.
	pauseFactor  = 20              // The pause is at least this many times as long as the collection before it.
)

// Budget is the memory of a node. The zero value means that the node has no budget.
type Budget struct {
	Bytes  int64
	Source string // the limit that Bytes comes from, for the log
	// Read returns the current Bytes and Source; nil means that they never change.
	Read func() (bytes int64, source string)
	// Measure returns the bytes that the last garbage collection has left, and the number of collections so far.
	Measure func() (live int64, collections uint64)
	// Collect runs a garbage collection.
	Collect func()
}

// OfProcess returns Go's memory limit as a budget, or no budget if Go has no limit.
func OfProcess() Budget {
	bytes, source := readBudget()
	if bytes == unlimited {
		return Budget{}
	}
	return Budget{Bytes: bytes, Source: source, Read: readBudget, Measure: measure, Collect: runtime.GC}
}

// measure adds the stacks and the runtime's own memory to the live heap. Gaps in the heap do not count, since new
// objects fill them.
func measure() (live int64, collections uint64) {
	samples := []metrics.Sample{
		{Name: "/gc/cycles/total:gc-cycles"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/metadata/mspan/inuse:bytes"},
		{Name: "/memory/classes/metadata/other:bytes"},
		{Name: "/memory/classes/profiling/buckets:bytes"},
		{Name: "/memory/classes/other:bytes"},
	}
	metrics.Read(samples)
	for _, s := range samples[1:] {
		live += int64(s.Value.Uint64())
	}
	return live, samples[0].Value.Uint64()
}

// Fit returns size, or one of so many parts of the budget if that is less. A size of 0 means no limit.
func (b Budget) Fit(size, parts int64) int64 {
	if b.Bytes == 0 || (size > 0 && size < b.Bytes/parts) {
		return size
	}
	return b.Bytes / parts
}

// Watch calls report ten times a second, until ctx ends. It reads the budget again each minute, and passes the
// current one. Without a budget it returns at once.
//
// A growing node collects garbage often, so its figure is recent. A node under pressure may allocate nothing, so Watch
// starts collections at every step above Normal, to notice that memory is free again.
func (b Budget) Watch(ctx context.Context, report func(current Budget, p Pressure, live int64)) {
	if b.Bytes == 0 {
		return
	}
	var seen uint64
	pressure, collected, pause := Normal, clock.Now(), minPause
	read := clock.Now()
	clock.Every(ctx, measureEvery, func(context.Context) {
		if b.Read != nil && clock.Since(read) >= readEvery {
			read = clock.Now()
			b.Bytes, b.Source = b.Read()
		}
		live, collections := b.Measure()
		if collections != seen {
			seen, collected = collections, clock.Now()
		}
		pressure = pressure.next(100 * live / b.Bytes)
		report(b, pressure, live)
		since := clock.Since(collected)
		if (pressure >= Low && since >= pause) || (pressure == Tight && since >= tightPauses*pause) {
			collected = clock.Now()
			b.Collect()
			pause = max(minPause, pauseFactor*clock.Since(collected))
		}
	})
}

// next returns the step that follows p when this percentage of the budget is live.
func (p Pressure) next(percent int64) Pressure {
	for p < Critical && percent >= percents[p+1].begin {
		p++
	}
	for percent < percents[p].end {
		p--
	}
	return p
}
