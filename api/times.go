package api

import (
	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/histogram"
)

// callTimes has the durations of requests by the name of their call.
type callTimes = map[string]*histogram.Histogram

// timesOfCalls returns an empty histogram for each operation.
func timesOfCalls(doc *huma.OpenAPI) callTimes {
	times := callTimes{}
	for _, item := range doc.Paths {
		for _, op := range operations(item) {
			times[op.OperationID] = new(histogram.Histogram)
		}
	}
	return times
}

// timeCall samples the duration of a request. It leaves out streams, long polls, exports and imports.
func (a *API) timeCall(ctx huma.Context, next func(huma.Context)) {
	times := a.CallTimes()[ctx.Operation().OperationID]
	if r, _ := humago.Unwrap(ctx); times == nil || isLong(r) {
		next(ctx)
		return
	}
	start := clock.Now()
	next(ctx)
	times.Observe(clock.Since(start))
}

// CallTimes returns the durations of requests by the name of their call. The map must not be changed.
func (a *API) CallTimes() map[string]*histogram.Histogram {
	if times := a.times.Load(); times != nil {
		return *times
	}
	return nil
}

// Streams returns the number of open event streams and long polls.
func (a *API) Streams() int {
	a.streams.mu.Lock()
	defer a.streams.mu.Unlock()
	return a.streams.all
}
