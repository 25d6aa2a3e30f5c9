//go:build linux

package main

import (
	"fmt"
	"strconv"
	"strings"
)

// figure is one value of a report.
type figure struct {
	name string // includes the unit
	of   func(w *row, r *report) (v float64, ok bool)
	text func(float64) string
	less bool // a lower value is better
}

var (
	perCPU = figure{
		name: "deliveries per CPU-second", text: count,
		of: func(_ *row, r *report) (float64, bool) { return r.PerCPU, r.PerCPU > 0 },
	}
	perSecond = figure{
		name: "deliveries/s", text: count,
		of: func(_ *row, r *report) (float64, bool) { return r.PerSecond, true },
	}
	share = figure{
		name: "offered messages delivered", text: percent,
		of: func(w *row, r *report) (float64, bool) { return w.share(r), true },
	}
	p50 = figure{
		name: "p50, ms", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.Latency.p50() },
	}
	p99 = figure{
		name: "p99, ms", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.Latency.p99() },
	}
	acks = figure{
		name: "acknowledgements/s", text: count,
		of: func(_ *row, r *report) (float64, bool) { return r.AcksPerSecond, r.AcksPerSecond > 0 },
	}
	ackP99 = figure{
		name: "p99, ms", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.AckLatency.p99() },
	}
	drain = figure{
		name: "time to catch up, s", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.DrainSeconds, r.DrainSeconds > 0 },
	}
	complete = figure{
		name: "missed messages delivered", text: percent,
		of: func(_ *row, r *report) (float64, bool) {
			all := r.Delivered + r.Lost
			return float64(r.Delivered) / float64(all), all > 0
		},
	}
	connects = figure{
		name: "connections/s", text: count,
		of: func(_ *row, r *report) (float64, bool) { return r.ConnectsPerSecond, r.ConnectsPerSecond > 0 },
	}
	perConnection = figure{
		name: "KB per connection", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.KBPerConnection, r.KBPerConnection > 0 },
	}
	resident = figure{
		name: "resident, MB", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return float64(r.RSS) / 1e6, r.RSS > 0 },
	}
)

func (l *latency) p50() (float64, bool) {
	if l == nil {
		return 0, false
	}
	return l.P50, true
}

func (l *latency) p99() (float64, bool) {
	if l == nil {
		return 0, false
	}
	return l.P99, true
}

// count formats a number with three significant digits and a unit prefix.
func count(v float64) string {
	switch {
	case v >= 999.5e3:
		return precise(v/1e6) + " M"
	case v >= 999.5:
		return precise(v/1e3) + " k"
	}
	return precise(v)
}

// precise formats a number with three significant digits, but never drops digits before the decimal point.
func precise(v float64) string {
	if v == 0 {
		return "0"
	}
	_, e, _ := strings.Cut(strconv.FormatFloat(v, 'e', 2, 64), "e") // rounded, so that 9.999 has two digits before the point
	exponent, _ := strconv.Atoi(e)
	return strconv.FormatFloat(v, 'f', min(max(2-exponent, 0), 3), 64)
}

// percent formats a share. It returns 100 % only for exactly 1 or more.
func percent(v float64) string {
	if v < 1 && v >= 0.9995 {
		v = 0.999
	}
	return fmt.Sprintf("%s %%", precise(v*100))
}
