//go:build linux

package bench

import (
	"context"
	"fmt"
	"time"
)

// batch is how many messages are sent before received packets, the time and the end of the run are checked again.
const batch = 256

// totals contains the counters since the start of a run.
type totals struct {
	sent, acked, refused uint64
	delivered            int64
}

// load is a scenario that sends and counts messages for some time.
type load interface {
	step(start int64) error // sends the messages that are due, waits for a while and handles events
	totals() totals
	resetHistograms() // clears the histograms
	over() bool
}

// period contains the duration of a run and of its warm-up, which is not measured.
type period struct {
	warmup, duration time.Duration
}

func (p period) check() error {
	if p.warmup < 0 || p.duration <= 0 {
		return optionf("-d %v, --warmup %v: the duration must be positive and the warm-up must not be negative", p.duration, p.warmup)
	}
	return nil
}

// measurement contains the results of the measured part.
type measurement struct {
	totals
	nanoseconds int64
	cpu         float64 // seconds
	rss         int     // bytes, at the end of the measured part
}

// run calls step of the load during the period. The warm-up is not measured, unless the load ends within it. If ctx
// ends first, run returns the results up to then together with the cause.
func (c *crowd) run(ctx context.Context, p period, load load) (t measurement, err error) {
	begin, err := measure(c.target.PIDs)
	if err != nil {
		return t, err
	}
	var first, shown totals
	start := c.clock()
	from, said := start+int64(p.warmup), start
	to := from + int64(p.duration)
	began := false
	for now := start; (!began || now < to) && ctx.Err() == nil; now = c.clock() {
		if !began && now >= from {
			began = true
			if begin, err = measure(c.target.PIDs); err != nil {
				return t, err
			}
			c.locked(func() { first = load.totals(); load.resetHistograms() })
			from = c.clock()
			to = from + int64(p.duration)
		}
		if err := load.step(start); err != nil {
			return t, err
		}
		var at totals
		var over bool
		c.locked(func() { at, over = load.totals(), load.over() })
		if over {
			break
		}
		if now-said >= int64(time.Second) {
			c.say(progressLine(now-start, now-said, at, shown))
			said, shown = now, at
		}
	}
	end, err := measure(c.target.PIDs)
	if err != nil {
		return t, err
	}
	if !began {
		from = start
	}
	c.locked(func() { t.totals = load.totals() })
	t.nanoseconds = c.clock() - from
	t.sent -= first.sent
	t.acked -= first.acked
	t.refused -= first.refused
	t.delivered -= first.delivered
	t.cpu, t.rss = end.cpu-begin.cpu, end.rss
	if ctx.Err() != nil {
		return t, context.Cause(ctx)
	}
	return t, nil
}

// per returns n per second for a duration of ns. It never returns Inf or NaN, which JSON does not support.
func per(n float64, ns int64) float64 {
	if ns <= 0 {
		return 0
	}
	return n * 1e9 / float64(ns)
}

func progressLine(since, span int64, now, before totals) string {
	rate := func(n int64) string { return count(per(float64(n), span)) }
	line := fmt.Sprintf("%3.0f s", float64(since)/1e9)
	if now.sent > 0 {
		line += fmt.Sprintf("  %s messages/s", rate(int64(now.sent-before.sent)))
	}
	if now.acked > 0 {
		line += fmt.Sprintf("  %s acknowledgements/s", rate(int64(now.acked-before.acked)))
	}
	if now.delivered > 0 || now.sent == 0 {
		line += fmt.Sprintf("  %s deliveries/s", rate(now.delivered-before.delivered))
	}
	return line
}

// fill adds the results to the report.
func (t *measurement) fill(r *Report) {
	r.Seconds = float64(t.nanoseconds) / 1e9
	r.Published, r.Acked, r.Refused, r.Delivered = t.sent, t.acked, t.refused, uint64(t.delivered)
	r.PublishedPerSecond = per(float64(r.Published), t.nanoseconds)
	r.AckedPerSecond = per(float64(r.Acked), t.nanoseconds)
	r.DeliveriesPerSecond = per(float64(r.Delivered), t.nanoseconds)
	r.CPUSeconds, r.RSS = t.cpu, t.rss
	if t.cpu > 0 {
		r.DeliveriesPerCPU = float64(r.Delivered) / t.cpu
		r.AcksPerCPU = float64(r.Acked) / t.cpu
	}
}
