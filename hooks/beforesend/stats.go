package beforesend

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// counters are counters since the node started.
type counters struct{ asked, allowed, denied, replaced, failed, skipped atomic.Uint64 }

// Collectors returns the metrics of the before-send hook.
func (a *Client) Collectors() []prometheus.Collector {
	counter := func(name, help string, v *atomic.Uint64) prometheus.Collector {
		return prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: "madang", Subsystem: "before_send", Name: name, Help: help},
			func() float64 { return float64(v.Load()) })
	}
	gauge := func(name, help string, f func(g *activeHook) float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "madang", Subsystem: "before_send", Name: name, Help: help},
			func() float64 {
				sum := 0.0
				for _, g := range []*activeHook{a.program, a.now.Load()} {
					if g != nil {
						sum += f(g)
					}
				}
				return sum
			})
	}
	s := &a.stats
	return []prometheus.Collector{
		counter("asked_total", "Messages sent to the before-send hook.", &s.asked),
		counter("allowed_total", "Messages that the before-send hook allowed.", &s.allowed),
		counter("denied_total", "Messages that the before-send hook denied.", &s.denied),
		counter("replaced_total", "Messages whose data the before-send hook replaced.", &s.replaced),
		counter("failed_total", "Messages without a valid answer of the before-send hook.", &s.failed),
		counter("skipped_total", "Messages not sent to the before-send hook because it does not answer.", &s.skipped),
		gauge("waiting", "Messages that wait for an answer of the before-send hook.", func(g *activeHook) float64 {
			g.mu.Lock()
			defer g.mu.Unlock()
			return float64(g.open)
		}),
		gauge("broken", "1 while the before-send hook is not asked because it does not answer.", func(g *activeHook) float64 {
			if g.breaker.IsOpen() {
				return 1
			}
			return 0
		}),
	}
}
