package alert

import (
	"maps"
	"slices"
	"time"
)

// keepRecords is how long a record stays. A node that returns within this time sends no end a second time.
const keepRecords = 7 * 24 * time.Hour

// Record is the last notice of an alert that a channel has accepted. Of two records the higher version wins.
type Record struct {
	Channel string `json:"channel"`
	Name    string `json:"name"`
	Node    string `json:"node,omitempty"`
	Since   int64  `json:"since"`
	IsOpen  bool   `json:"open,omitempty"`
	Sender  string `json:"sender"`
	Version int64  `json:"version"` // the time of the notice in milliseconds, but always above the version before

	sentAt time.Time // by the clock of this node
}

type recordKey struct {
	channel string
	subject
}

func (r Record) alert() Alert { return Alert{Name: r.Name, Node: r.Node, Since: r.Since} }

func (r Record) key() recordKey { return recordKey{r.Channel, r.alert().subject()} }

func (r Record) isExpired(now time.Time) bool {
	return now.Sub(time.UnixMilli(r.Version)) > keepRecords
}

// change is a notice that is due: it would replace one version of a record.
type change struct {
	recordKey
	version int64
	isEnd   bool
}

// queueDueLocked queues the notices that are due, if it is the turn of this node.
func (m *Monitor) queueDueLocked(now time.Time) {
	maps.DeleteFunc(m.records, func(_ recordKey, r Record) bool { return r.isExpired(now) })
	dueSince := map[change]time.Time{}
	for _, c := range m.dueLocked(now) {
		since, ok := m.dueSince[c]
		if !ok {
			since = now
		}
		dueSince[c] = since
		if now.Sub(since) >= m.delayLocked(c, now) && !m.isQueuedLocked(c.recordKey) {
			m.enqueueLocked(c.channel, m.noticeLocked(c, now), &c)
		}
	}
	m.dueSince = dueSince
}

// dueLocked compares the alerts with their records.
func (m *Monitor) dueLocked(now time.Time) (due []change) {
	channels := m.channels.names()
	for s, f := range m.faults {
		for _, channel := range channels {
			key := recordKey{channel, s}
			if r := m.records[key]; f.isOpen && !f.isMuted && (!r.IsOpen || now.Sub(r.sentAt) >= repeatAfter) {
				due = append(due, change{recordKey: key, version: r.Version})
			}
		}
	}
	for key, r := range m.records {
		_, isKnown := rules[key.name] // a newer release may have more alerts
		if r.IsOpen && isKnown && slices.Contains(channels, key.channel) && m.isOverLocked(r, now) {
			due = append(due, change{recordKey: key, version: r.Version, isEnd: true})
		}
	}
	return due
}

// isOverLocked reports whether no node sees the fault of a record any more. If only other nodes hear the record's sender,
// this node cannot know. Otherwise one cut link would make two nodes open and end the alert in turn.
func (m *Monitor) isOverLocked(record Record, now time.Time) bool {
	s, senderDown := record.alert().subject(), subject{NodeDown, record.Sender}
	for _, r := range m.heardLocked(now) {
		_, seesFault := r.fault(s)
		_, missesSender := r.fault(senderDown)
		if seesFault || m.faults[senderDown] != nil && !missesSender {
			return false
		}
	}
	return m.faults[s] == nil
}

// delayLocked returns how long a change must be due before this node sends it. Each node with a lower name that could
// send it gets its time first.
func (m *Monitor) delayLocked(c change, now time.Time) (delay time.Duration) {
	switch {
	case c.isEnd && (c.name == WebhookFailing || c.name == PushFailing || c.name == SSOFailing):
		delay = serviceGrace // a new leader needs an attempt to see the fault
	case c.isEnd:
		delay = endAfter
	}
	if !rules[c.name].isShared {
		return delay
	}
	for name, r := range m.heardLocked(now) {
		_, seesFault := r.fault(c.subject)
		if name < m.cfg.Node && slices.Contains(r.Channels, c.channel) && (c.isEnd || seesFault) {
			delay += handOverAfter
		}
	}
	return delay
}

// recordLocked records that a channel has accepted the notice of a change.
func (m *Monitor) recordLocked(c change, a Alert, now time.Time) {
	m.records[c.recordKey] = Record{
		Channel: c.channel, Name: a.Name, Node: a.Node, Since: a.Since, IsOpen: !c.isEnd, Sender: m.cfg.Node,
		Version: max(now.UnixMilli(), m.records[c.recordKey].Version+1), sentAt: now,
	}
	m.commitLocked()
}
