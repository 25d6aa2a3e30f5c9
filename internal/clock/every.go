package clock

import (
	"context"
	"time"
)

// Every calls job at regular intervals until ctx ends.
func Every(ctx context.Context, interval time.Duration, job func(context.Context)) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			job(ctx)
		}
	}
}
