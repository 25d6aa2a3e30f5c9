package app

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
)

// NodeName returns the name of the node that a configuration describes.
func NodeName(c *config.Config) string { return nodeName(c) }

// openEvents begins to record events. backlog is the queue of the log, or nil.
func (a *App) openEvents(log *slog.Logger, backlog logs.Backlog) {
	a.events = logs.NewEvents(log, backlog)
	a.events.Limits = a.refusals
	a.onStop("events", func(context.Context) error { a.events.Close(); return nil })
	a.metrics.MustRegister(eventCounters{a})
	if backlog != nil {
		a.metrics.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "madang_log_lines_dropped_total",
			Help: "Lines that were not logged because stderr was blocked or had no reader.",
		}, func() float64 { return float64(backlog.Dropped()) }))
	}
}

// Events returns the recent events of the node.
func (a *App) Events() *logs.Events { return a.events }

// eventMetrics has the counter for each event that has one.
var eventMetrics = map[string]*prometheus.Desc{
	logs.LoginRefused:       prometheus.NewDesc("madang_logins_refused_total", "Refused logins over MQTT and HTTP, by error code.", []string{"code"}, nil),
	logs.RequestRefused:     prometheus.NewDesc("madang_requests_refused_total", "Refused publishes, filters and calls, by error code.", []string{"code"}, nil),
	logs.ClientDisconnected: prometheus.NewDesc("madang_disconnects_total", "MQTT connections that ended, by reason.", []string{"reason"}, nil),
	logs.ListenerRefused: prometheus.NewDesc("madang_listener_errors_total", "Connections that a listener refused before a login, by reason.",
		[]string{"listener", "reason"}, nil),
}

// eventCounters is the collector of eventMetrics.
type eventCounters struct{ a *App }

// Describe implements prometheus.Collector.
func (eventCounters) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range eventMetrics {
		out <- desc
	}
}

// Collect implements prometheus.Collector. Each series begins at 0, so that rate() shows its first event.
func (c eventCounters) Collect(out chan<- prometheus.Metric) {
	counts := c.a.events.Counts()
	for _, code := range problem.Codes() {
		counts[logs.Counter{Name: logs.LoginRefused, Cause: string(code)}] += 0
		counts[logs.Counter{Name: logs.RequestRefused, Cause: string(code)}] += 0
	}
	for _, reason := range logs.DisconnectReasons {
		counts[logs.Counter{Name: logs.ClientDisconnected, Cause: reason}] += 0
	}
	for _, listener := range []string{"mqtt", "mqtts", "web", "ops"} {
		if c.a.Addr(listener) == "" {
			continue
		}
		for _, reason := range logs.ListenerReasons {
			counts[logs.Counter{Name: logs.ListenerRefused, Listener: listener, Cause: reason}] += 0
		}
	}
	for counter, n := range counts {
		labels := []string{counter.Cause}
		if counter.Name == logs.ListenerRefused {
			labels = []string{counter.Listener, counter.Cause}
		}
		out <- prometheus.MustNewConstMetric(eventMetrics[counter.Name], prometheus.CounterValue, float64(n), labels...)
	}
}
