package alert

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Report is what a node sends to the other nodes every second. It is immutable.
type Report struct {
	Channels   []string        `json:"channels,omitempty"` // by which the node can send
	Faults     []ReportedFault `json:"faults,omitempty"`
	Records    []Record        `json:"records,omitempty"` // of shared alerts
	LastBackup int64           `json:"last_backup,omitempty"`
	IsStopping bool            `json:"stopping,omitempty"` // the node shuts down on request
}

// ReportedFault is a fault in a Report.
type ReportedFault struct {
	Alert
	IsOpen  bool `json:"open,omitempty"`
	IsMuted bool `json:"muted,omitempty"`
}

func (r *Report) fault(s subject) (ReportedFault, bool) {
	for _, f := range r.Faults {
		if f.subject() == s {
			return f, true
		}
	}
	return ReportedFault{}, false
}

// peer is another node.
type peer struct {
	heardAt time.Time
	report  *Report // nil = its release has no alerts
}

func (p *peer) isHeard(now time.Time) bool { return p != nil && now.Sub(p.heardAt) <= heardWithin }

// Report returns the report of this node.
func (m *Monitor) Report() *Report { return m.report.Load() }

// updateReportLocked makes the report from the current state.
func (m *Monitor) updateReportLocked() {
	r := &Report{LastBackup: m.state.LastBackup, IsStopping: m.isStopping}
	if !m.isStopping {
		r.Channels = m.channels.names()
	}
	for _, f := range m.faults {
		if f.isOpen || rules[f.name].isShared {
			r.Faults = append(r.Faults, ReportedFault{Alert: f.alert(), IsOpen: f.isOpen, IsMuted: f.isMuted})
		}
	}
	for _, record := range m.records {
		if rules[record.Name].isShared {
			r.Records = append(r.Records, record)
		}
	}
	m.report.Store(r)
}

// Hear records that another node runs, and takes the news of its report. r may be nil.
func (m *Monitor) Hear(node string, r *Report) {
	now := clock.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.peers[node] = &peer{heardAt: now, report: r}
	if r == nil {
		return
	}
	// A time in the future comes from a wrong clock, and would hide missing backups.
	hasNews := r.LastBackup > m.state.LastBackup && r.LastBackup < now.Add(time.Hour).UnixMilli()
	if hasNews {
		m.state.LastBackup = r.LastBackup
	}
	for _, record := range r.Records {
		isOutage := record.Name == NoLeader || record.Name == NodeDown && record.Node == m.cfg.Node
		if record.Version <= m.records[record.key()].Version || record.isExpired(now) {
			continue
		}
		if isOutage && now.Sub(m.startedAt) < faultGrace {
			m.isOutageReported = true
		}
		record.sentAt = now
		m.records[record.key()], hasNews = record, true
	}
	if hasNews {
		m.commitLocked()
	}
}

// heardLocked returns the current reports of the other nodes, by name.
func (m *Monitor) heardLocked(now time.Time) iter.Seq2[string, *Report] {
	return func(yield func(string, *Report) bool) {
		for name, p := range m.peers {
			if p.isHeard(now) && p.report != nil && !yield(name, p.report) {
				return
			}
		}
	}
}

// openElsewhereLocked returns an alert that another node considers worth a notice.
func (m *Monitor) openElsewhereLocked(s subject, now time.Time) (Alert, bool) {
	for _, r := range m.heardLocked(now) {
		if f, _ := r.fault(s); f.IsOpen && !f.IsMuted {
			return f.Alert, true
		}
	}
	return Alert{}, false
}

// List returns the open alerts of all nodes, the oldest first, and the members whose alerts are unknown.
func (m *Monitor) List() (alerts []Alert, silent []string) {
	members := slices.Sorted(slices.Values(m.cfg.Facts().Members)) // m.members is as old as the last evaluation
	m.mu.Lock()
	defer m.mu.Unlock()
	heard := maps.Collect(m.heardLocked(clock.Now()))
	reports := []*Report{m.Report()}
	for _, name := range members {
		if r := heard[name]; r != nil {
			reports = append(reports, r)
		} else if name != m.cfg.Node {
			silent = append(silent, name)
		}
	}
	isListed := map[subject]bool{}
	for _, r := range reports {
		for _, f := range r.Faults {
			if f.IsOpen && !isListed[f.subject()] {
				isListed[f.subject()] = true
				alerts = append(alerts, f.Alert)
			}
		}
	}
	slices.SortFunc(alerts, func(a, b Alert) int {
		return cmp.Or(cmp.Compare(a.Since, b.Since), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
	})
	return alerts, silent
}
