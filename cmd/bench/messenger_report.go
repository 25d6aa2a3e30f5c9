//go:build linux

package bench

import (
	"fmt"
	"slices"
	"strings"
)

// MessengerReport contains the results that only Messenger has.
type MessengerReport struct {
	Users        int     `json:"users"`
	Offline      int     `json:"offline_users"`
	Stored       bool    `json:"stored_sessions"`
	Rate         float64 `json:"rate"` // planned messages a second
	SetupSeconds float64 `json:"setup_seconds,omitempty"`

	// The opening: all users subscribe at once.
	OpenSeconds    float64  `json:"open_seconds"` // until the last SUBACK and the last first head
	OpenCPUPerUser float64  `json:"open_cpu_ms_per_user,omitempty"`
	OpenLatency    *Latency `json:"open_live_latency_ms,omitempty"` // of the messages that are sent meanwhile

	// Averages for one message of the measured part.
	CPU          float64            `json:"cpu_ms_per_message,omitempty"`
	GeneratorCPU float64            `json:"generator_cpu_ms_per_message"`
	Deliveries   float64            `json:"deliveries_per_message"`
	Marks        float64            `json:"marks_per_message"`
	Packets      float64            `json:"packets_per_message"` // that the users receive
	Reads        float64            `json:"reads_per_message"`   // reads from sockets that returned these packets
	ByKind       map[string]float64 `json:"packets_per_message_by_kind,omitempty"`

	Nodes []NodeReport `json:"nodes,omitempty"` // in the order of the process ids

	Lateness    *Latency  `json:"generator_lateness_ms,omitempty"` // from the time when a message is due until it is sent
	P99BySecond []float64 `json:"p99_ms_by_second"`                // by the second in which the messages were due; 0 = no delivery
	Pages       uint64    `json:"pages,omitempty"`
	PageLatency *Latency  `json:"page_latency_ms,omitempty"`

	RSSAfterSetup int     `json:"broker_rss_after_setup_bytes,omitempty"` // before the users connect
	KBPerUser     float64 `json:"broker_kb_per_user,omitempty"`           // growth since the start, including the set-up

	// These fields cover the whole run.
	Unacked     uint64 `json:"unacked"`
	Misdirected uint64 `json:"misdirected"` // deliveries to users outside the room
	Forgotten   int    `json:"sessions_forgotten"`
	Errors      uint64 `json:"errors"` // events on chat/me/error, and refused pages
	ErrorsWhy   string `json:"errors_why,omitempty"`

	Churn *ChurnReport `json:"churn,omitempty"`
}

// ChurnReport counts the users that have left and returned, in the whole run.
type ChurnReport struct {
	Disconnected int `json:"left_with_disconnect"`
	Closed       int `json:"left_without_disconnect"`
	Returned     int `json:"returned"`
	CaughtUp     int `json:"caught_up"` // deliveries of messages that were due before the reader returned
}

// NodeReport contains what one process of the broker has used in the measured part.
type NodeReport struct {
	PID int     `json:"pid"`
	CPU float64 `json:"cpu_ms_per_message"` // for each message of the cluster
	RSS int     `json:"rss_bytes"`          // at the end
}

// nodeReports returns a report for each process that has run from before until after.
func nodeReports(pids []int, before, after []usage, messages uint64) (all []NodeReport) {
	for i, pid := range pids {
		if messages > 0 && i < len(before) && before[i].rss > 0 && after[i].rss > 0 {
			all = append(all, NodeReport{PID: pid, CPU: (after[i].cpu - before[i].cpu) * 1000 / float64(messages), RSS: after[i].rss})
		}
	}
	return all
}

// divide sets the averages for one message.
func (m *MessengerReport) divide(r *Report, packets [packetKinds]uint64, marks, reads uint64, ownCPU float64) {
	if r.Published == 0 {
		return
	}
	n := float64(r.Published)
	m.CPU, m.GeneratorCPU = r.CPUSeconds*1000/n, ownCPU*1000/n
	m.Deliveries, m.Marks, m.Reads = float64(r.Delivered)/n, float64(marks)/n, float64(reads)/n
	m.ByKind = map[string]float64{}
	for kind, count := range packets {
		if count > 0 {
			m.ByKind[packetNames[kind]] = float64(count) / n
			m.Packets += float64(count) / n
		}
	}
}

// count adds the results that are complete only after the last delivery. The caller holds mu.
func (r *messenger) count(rep *Report) {
	m := rep.Messenger
	rep.Lost, rep.Repeated, rep.OutOfOrder = new(max(r.missing, 0)), new(r.repeats), new(r.disordered)
	rep.Latency, rep.AckLatency, rep.SessionsPresent = r.latency.latency(), r.ackLatency.latency(), r.resumed
	m.OpenLatency, m.Lateness = r.probeLatency.latency(), r.lateness.latency()
	m.Pages, m.PageLatency = r.pageLatency.n, r.pageLatency.latency()
	m.Unacked, m.Misdirected, m.Forgotten = r.sum.sent-r.sum.acked, r.misdirected, r.forgotten
	m.Errors, m.ErrorsWhy = r.errors, r.firstError
	m.P99BySecond = r.bySecond.milliseconds()
	if r.o.Churn > 0 {
		m.Churn = new(r.trips)
	}
}

// maxListedSeconds is the length of the longest run whose table lists each second.
const maxListedSeconds = 300

// rows writes the results as rows of a table.
func (m *MessengerReport) rows(row func(name, format string, args ...any)) {
	name, p99s := "p99 by second", m.P99BySecond
	if len(p99s) > maxListedSeconds {
		name, p99s = "worst p99 by minute", nil
		for minute := range slices.Chunk(m.P99BySecond, 60) {
			p99s = append(p99s, slices.Max(minute))
		}
	}
	row(name, "%s ms", strings.Trim(fmt.Sprintf("%.1f", p99s), "[]"))
	sessions := "clean"
	if m.Stored {
		sessions = "stored"
	}
	row("rate", "%g messages/s planned", m.Rate)
	row("users", "%d with %s sessions, %d of them offline; set up in %.1f s", m.Users, sessions, m.Offline, m.SetupSeconds)
	if c := m.Churn; c != nil {
		row("churn", "%d left with DISCONNECT and %d without; %d returned and got %d missed messages",
			c.Disconnected, c.Closed, c.Returned, c.CaughtUp)
	}
	if m.Forgotten > 0 {
		row("", "the broker forgot %d sessions", m.Forgotten)
	}
	row("opening", "%.3f s until the last first value", m.OpenSeconds)
	if m.OpenCPUPerUser > 0 {
		row("", "%.3f ms of the broker's CPU for a user", m.OpenCPUPerUser)
	}
	if m.OpenLatency != nil {
		row("", "messages meanwhile: %s", m.OpenLatency)
	}
	row("a message", "%.1f deliveries, %.1f marks, %.1f received packets in %.1f reads", m.Deliveries, m.Marks, m.Packets, m.Reads)
	var kinds []string
	for _, name := range packetNames {
		if n := m.ByKind[name]; n > 0 {
			kinds = append(kinds, fmt.Sprintf("%.1f %s", n, name))
		}
	}
	row("", "%s", strings.Join(kinds, ", "))
	if m.CPU > 0 {
		row("", "%.3f ms of the broker's CPU", m.CPU)
	}
	for i := 0; i < len(m.Nodes) && len(m.Nodes) > 1; i++ {
		n := &m.Nodes[i]
		row("", "process %d: %.3f ms of CPU, %.1f MB resident", n.PID, n.CPU, float64(n.RSS)/1e6)
	}
	if m.PageLatency != nil {
		row("history", "%d pages, %s", m.Pages, m.PageLatency)
	}
	if m.Errors > 0 {
		row("errors", "%d, the first: %s", m.Errors, m.ErrorsWhy)
	}
	row("generator", "%.3f ms of CPU for a message", m.GeneratorCPU)
	if m.Lateness != nil {
		row("", "late by %s", m.Lateness)
	}
	if m.KBPerUser > 0 {
		row("memory", "%.1f KB per user; %.1f MB resident before the users connected", m.KBPerUser, float64(m.RSSAfterSetup)/1e6)
	}
}
