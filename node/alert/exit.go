package alert

import (
	"context"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// ReportFailure takes 5 s at most: two writes of the state, and the notices between them.
const (
	saveTime    = 500 * time.Millisecond
	failureTime = 4 * time.Second
)

// AnnounceStop records that the node shuts down on request. The other nodes then wait longer for its return.
func (m *Monitor) AnnounceStop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isStopping, m.state.IsRunning, m.state.Crashes = true, false, 0
	m.commitLocked()
}

// Close writes the state of a node that has announced its stop.
func (m *Monitor) Close() {
	if !m.Report().IsStopping {
		return
	}
	if err := m.saveWithin(4 * saveTime); err != nil {
		m.cfg.Logger.Warn("cannot record the clean stop; the next start may report a crash", "err", err)
	}
}

// ReportFailure sends node_failed before the process ends with an error. In a restart loop it sends once in 4 hours.
func (m *Monitor) ReportFailure(failure error) {
	now := clock.Now()
	m.mu.Lock()
	a := Alert{Name: NodeFailed, Node: m.cfg.Node, Since: now.UnixMilli(), Text: "The node ends because of an error."}
	n, channels := m.newNoticeLocked(firing, a, failure.Error(), now), m.channels
	var due []change
	for _, channel := range channels.names() {
		key := recordKey{channel, a.subject()}
		if r := m.records[key]; !r.IsOpen || now.Sub(r.sentAt) >= repeatAfter {
			due = append(due, change{recordKey: key})
		}
	}
	m.mu.Unlock()
	if len(due) == 0 {
		return
	}
	// Without its file a node cannot know that the last start has sent the same. The other nodes report it as down.
	if err := m.saveWithin(saveTime); err != nil && now.Sub(m.startedAt) < stableAfter {
		m.cfg.Logger.Warn("the failure is not sent as an alert, since each start would send it again", "err", err)
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), failureTime)
	defer cancel()
	var sending sync.WaitGroup
	for _, c := range due {
		sending.Go(func() {
			if _, err := channels.senders[c.channel](ctx, n); err != nil {
				m.cfg.Logger.Warn("cannot send an alert", "channel", c.channel, "alert", NodeFailed, "err", err)
				return
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			m.recordLocked(c, a, now)
		})
	}
	sending.Wait()
	_ = m.saveWithin(saveTime) // at worst the next start sends one more notice
}
