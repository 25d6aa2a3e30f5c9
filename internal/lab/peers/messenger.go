//go:build linux

package main

import (
	"fmt"
	"slices"
	"time"
)

// A broker needs some seconds to finish the work of the opening, and has periodic work that a short run would miss.
const (
	messengerWarmup   = 5 * time.Second
	messengerDuration = 10 * time.Second // at least
)

// messengerReport contains the needed fields that only the scenario messenger has.
type messengerReport struct {
	CPU         float64  `json:"cpu_ms_per_message"`
	KBPerUser   float64  `json:"broker_kb_per_user"`
	OpenSeconds float64  `json:"open_seconds"`
	OpenCPU     float64  `json:"open_cpu_ms_per_user"`
	OpenLatency *latency `json:"open_live_latency_ms"`
	PageLatency *latency `json:"page_latency_ms"`
	Unacked     int64    `json:"unacked"`
	Misdirected int64    `json:"misdirected"`
}

// cost returns a figure of the messenger for which a lower value is better. 0 means that it was not measured.
func cost(name string, of func(m *messengerReport) float64) figure {
	return figure{name: name, text: precise, less: true, of: func(_ *row, r *report) (float64, bool) {
		v := of(&r.Messenger)
		return v, v > 0
	}}
}

var (
	perMessage = cost("CPU for a message, ms", func(m *messengerReport) float64 { return m.CPU })
	perUser    = cost("KB per user", func(m *messengerReport) float64 { return m.KBPerUser })
	openTime   = cost("opening, s", func(m *messengerReport) float64 { return m.OpenSeconds })
	openCPU    = cost("opening, CPU for a user, ms", func(m *messengerReport) float64 { return m.OpenCPU })
	openP99    = cost("opening, p99 of messages, ms", func(m *messengerReport) float64 { v, _ := m.OpenLatency.p99(); return v })
	pageP99    = cost("p99 of a page, ms", func(m *messengerReport) float64 { v, _ := m.PageLatency.p99(); return v })
)

// messengerGroup returns the rows with the load of a messenger.
func messengerGroup() group {
	const users, rate = 5000, 300
	sized := []figure{resident, perUser, openTime, openCPU, openP99}
	rows := []row{
		messengerRow("300", "300 messages/s", users, rate, sized),
		messengerRow("600", "600 messages/s", users, 600, nil),
		messengerRow("1000", "1,000 messages/s", users, 1000, nil),
		messengerRow("clean-300", "clean sessions, 300 messages/s", users, rate, sized, "--clean"),
		messengerRow("clean-600", "clean sessions, 600 messages/s", users, 600, nil, "--clean"),
		messengerRow("clean-1000", "clean sessions, 1,000 messages/s", users, 1000, nil, "--clean"),
		messengerRow("users-1500", "1,500 users", 1500, rate, sized),
		messengerRow("users-15000", "15,000 users", 15000, rate, sized),
		messengerRow("offline", "half of the users offline", users, rate, nil, "--offline=0.5"),
	}
	history := messengerRow("history", "beside 100 pages of history/s", users, rate, []figure{pageP99}, "--history=100")
	web := messengerRow("wss", "WebSocket with TLS", users, rate, []figure{resident, perUser})
	three := messengerRow("nodes", "three nodes, all together", users, rate, []figure{resident, openTime})
	history.only, three.only = []string{ours}, []string{ours}
	web.wss, three.nodes = true, 3
	return group{
		"A messenger",
		"[The load of a messenger](#the-load-of-a-messenger), with MQTT 5. Unless a row says otherwise, 5,000 users with stored " +
			"sessions send 300 messages/s.",
		append(rows, history, web, three),
	}
}

func messengerRow(name, title string, users, rate int, figures []figure, args ...string) row {
	return row{
		name: "messenger-" + name, title: title, timed: true, steady: true, only: []string{ours, "mosquitto"},
		args:    append([]string{"messenger", fmt.Sprintf("-c=%d", users), fmt.Sprintf("--rate=%d", rate)}, args...),
		figures: slices.Concat([]figure{perMessage, p50, p99}, figures),
	}
}
