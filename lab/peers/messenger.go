//go:build linux

package main

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// A broker needs some seconds to finish the work of the opening, and has periodic work that a short run would miss.
const (
	messengerWarmup   = 3 * time.Second
	messengerDuration = 5 * time.Second // at least
)

// floorRuns limits the runs of the null broker in the rows of the messenger, which take long.
const floorRuns = 3

// messengerReport contains the needed fields that only the scenario messenger has.
type messengerReport struct {
	Rate        float64  `json:"rate"`
	Forgotten   int      `json:"sessions_forgotten"`
	CPU         float64  `json:"cpu_ms_per_message"`
	KBPerUser   float64  `json:"broker_kb_per_user"`
	OpenSeconds float64  `json:"open_seconds"`
	OpenCPU     float64  `json:"open_cpu_ms_per_user"`
	OpenLatency *latency `json:"open_live_latency_ms"`
	PageLatency *latency `json:"page_latency_ms"`
	Unacked     int64    `json:"unacked"`
	Misdirected int64    `json:"misdirected"`

	Nodes []nodeReport `json:"nodes"`
}

type nodeReport struct {
	CPU float64 `json:"cpu_ms_per_message"`
	RSS float64 `json:"rss_bytes"`
}

// ofNode returns a figure of the node that pick chooses by its CPU time.
func ofNode(name string, pick func([]nodeReport, func(a, b nodeReport) int) nodeReport, of func(nodeReport) float64) figure {
	return cost(name, func(m *messengerReport) float64 {
		if len(m.Nodes) == 0 {
			return 0
		}
		return of(pick(m.Nodes, func(a, b nodeReport) int { return cmp.Compare(a.CPU, b.CPU) }))
	})
}

// Figures of single nodes.
var (
	busiestCPU = ofNode("CPU for a message on the busiest node, ms", slices.MaxFunc, func(n nodeReport) float64 { return n.CPU })
	idlestCPU  = ofNode("CPU for a message on a follower, ms", slices.MinFunc, func(n nodeReport) float64 { return n.CPU })
	idlestRSS  = ofNode("resident on that follower, MB", slices.MinFunc, func(n nodeReport) float64 { return n.RSS / 1e6 })
)

// scalingGroup returns the rows that show what a further node adds.
func scalingGroup() group {
	var rows []row
	add := func(name, title string, nodes int, figures ...figure) {
		w := messengerRow(name, title, 5000, 600, nil)
		w.only, w.nodes, w.figures = []string{ours}, nodes, append(figures, p99)
		rows = append(rows, w)
	}
	add("spread-1", "one node", 1, busiestCPU, resident)
	add("spread-3", "users on three nodes", 3, busiestCPU)
	add("follower", "three nodes, all users on the leader", 3, busiestCPU, idlestCPU, idlestRSS)
	rows[len(rows)-1].leader = true
	return group{"A messenger on more nodes", "5,000 users send 600 messages/s. All nodes share the cores and the disk.", rows}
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
	stored := []row{
		messengerRow("300", "300 messages/s", users, rate, sized),
		messengerRow("1000", "1,000 messages/s", users, 1000, nil),
	}
	for i := range stored {
		stored[i] = withFloor(stored[i])
		stored[i].shares = "stored"
	}
	history := messengerRow("history", "beside 100 pages of history/s", users, rate, []figure{pageP99}, "--history=100")
	web := messengerRow("wss", "WebSocket with TLS", users, rate, []figure{resident, perUser})
	history.only, web.wss = []string{ours}, true
	return group{
		"A messenger",
		"[The load of a messenger](performance.md#the-load-of-a-messenger), with MQTT 5. " +
			"Unless a row says otherwise, 5,000 users with stored " +
			"sessions send 300 messages/s.",
		append(stored,
			messengerRow("users-1500", "1,500 users", 1500, rate, []figure{resident}),
			messengerRow("users-15000", "15,000 users", 15000, rate, sized),
			history, web,
		),
	}
}

func messengerRow(name, title string, users, rate int, figures []figure, args ...string) row {
	return row{
		name: "messenger-" + name, title: title, timed: true, steady: true, only: []string{ours, "mosquitto"}, rates: []int{rate},
		args:    append([]string{"messenger", fmt.Sprintf("-c=%d", users)}, args...),
		figures: slices.Concat([]figure{perMessage, p50, p99}, figures),
	}
}

// withFloor adds the null broker to a row of the messenger.
func withFloor(w row) row {
	w.null, w.synced, w.routed, w.only = true, true, true, []string{ours, kernel, "mosquitto"}
	return w
}

// joined returns the scenario that measures rows in one run. They differ only in their rates.
func joined(rows []row) *row {
	all := rows[0]
	for _, w := range rows[1:] {
		all.rates = slices.Concat(all.rates, w.rates)
	}
	all.rates = slices.Sorted(slices.Values(all.rates))
	return &all
}

// own returns the part of a run's report that belongs to a row.
func (w *row) own(r *report) (*report, error) {
	if w.rates == nil {
		return r, nil
	}
	for _, step := range slices.Concat(r.earlier, []*report{r}) {
		if step.Messenger.Rate == float64(w.rates[0]) {
			return step, nil
		}
	}
	return nil, fmt.Errorf("the run ended at %v messages/s", r.Messenger.Rate)
}
