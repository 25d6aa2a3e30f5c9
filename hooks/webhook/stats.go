package webhook

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// counters are the counters of one webhook since the node started.
type counters struct{ sent, failed, dead, dropped atomic.Uint64 }

// collector exports the counters of all webhooks, labelled by name.
type collector struct {
	h                                           *Hooks
	sent, failed, dead, dropped, lag, lagEvents *prometheus.Desc
}

// Collector returns the metrics of the webhooks.
func (h *Hooks) Collector() prometheus.Collector {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("madang_webhook_"+name, help, []string{"webhook"}, nil)
	}
	return &collector{
		h: h, sent: desc("sent_total", "Events that the receiver accepted."), failed: desc("failed_total", "Attempts that the receiver did not accept."),
		dead: desc("dead_total", "Events that became dead letters."), dropped: desc("dropped_total", "Events about users that were dropped because the queue was full."),
		lag:       desc("lag", "The same as madang_webhook_lag_events."),
		lagEvents: desc("lag_events", "Events that wait to be sent. Only the leader has this metric."),
	}
}

// Failing returns the error of each webhook whose last attempt has failed, by name. Only the leader has any.
func (h *Hooks) Failing() map[string]string {
	failing := map[string]string{}
	for _, p := range h.cfg.Follower.Positions(group) {
		if p.Error != "" {
			failing[p.Name] = p.Error
		}
	}
	return failing
}

// Describe sends the descriptions.
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.sent, c.failed, c.dead, c.dropped, c.lag, c.lagEvents} {
		out <- d
	}
}

// Collect sends the metrics.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	c.h.mu.Lock()
	defer c.h.mu.Unlock()
	for name, f := range c.h.stats {
		for d, v := range map[*prometheus.Desc]uint64{
			c.sent: f.sent.Load(), c.failed: f.failed.Load(), c.dead: f.dead.Load(), c.dropped: f.dropped.Load(),
		} {
			out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), name)
		}
	}
	_, next, _ := c.h.cfg.Store.Feed()
	for _, p := range c.h.cfg.Follower.Positions(group) {
		lag := float64(next - 1 - min(p.Pos, next-1))
		out <- prometheus.MustNewConstMetric(c.lag, prometheus.GaugeValue, lag, p.Name)
		out <- prometheus.MustNewConstMetric(c.lagEvents, prometheus.GaugeValue, lag, p.Name)
	}
}
