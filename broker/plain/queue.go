package plain

import (
	"slices"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Bounds of a session's queue. Further messages wait in the log.
const (
	maxQueued     = stepMessages
	maxQueueBytes = 256 << 10
	keptCapacity  = 32 // an empty list above this is freed
)

// queued is a message of the log that waits for its session.
type queued struct {
	message *storage.PlainMessage
	filter  *filter // the only one that matches; nil = look at all
}

// offer queues a new message that the filter matches.
func (s *Session) offer(m *storage.PlainMessage, f *filter) {
	switch n := len(s.queue); {
	case s.isBehind || m.Seq <= f.Pos || m.Seq < s.next:
	case n > 0 && s.queue[n-1].message == m:
		s.queue[n-1].filter = nil
	case s.queueFull():
		s.fallBehind(m.Seq)
	default:
		s.enqueue(m, f)
		s.r.schedule(s)
	}
}

func (s *Session) queueFull() bool { return len(s.queue) >= maxQueued || s.queueBytes >= maxQueueBytes }

func (s *Session) enqueue(m *storage.PlainMessage, f *filter) {
	s.queue = append(s.queue, queued{m, f})
	s.queueBytes += m.Size()
}

// fallBehind makes the session read the log itself, from a seq on.
func (s *Session) fallBehind(from uint64) {
	if !s.isBehind {
		s.isBehind, s.next = true, max(s.next, from)
		s.conn.Wake()
	}
}

// position returns the seq before which all messages of the log were sent.
func (s *Session) position() uint64 {
	switch {
	case len(s.queue) > 0:
		return s.queue[0].message.Seq
	case s.isBehind:
		return s.next
	}
	return max(s.next, s.r.routed+1)
}

// Lag returns how many messages wait for the session. Those that are still in the log count even if no filter matches them.
func (s *Session) Lag() uint64 {
	n := uint64(len(s.queue))
	if s.isBehind && s.r.routed >= s.next {
		n += s.r.routed + 1 - s.next
	}
	return n
}

// catchUp fills the empty queue from the log.
func (s *Session) catchUp() {
	const comparisons = 4096 // of a topic with a filter, in one turn
	recent, ok := s.r.cfg.Store.PlainRecent(nil, s.next, min(1+comparisons/(1+len(s.filters)), 4*maxQueued))
	if !ok {
		s.readLog()
		return
	}
	for _, m := range recent {
		if s.queueFull() {
			break
		}
		if slices.ContainsFunc(s.filters, func(f *filter) bool { return f.matches(m) }) {
			s.enqueue(m, nil)
		}
		s.next = m.Seq + 1
	}
	s.isBehind = s.next <= s.r.routed
	s.conn.Wake()
}

// readLog queues a page from the disk.
func (s *Session) readLog() {
	names := make([]string, len(s.filters))
	for i, f := range s.filters {
		names[i] = f.Filter
	}
	var page []*storage.PlainMessage
	next, head := s.next, s.r.head()
	s.read(func(store *storage.Store) (err error) {
		page, next, err = store.PlainPage(next, names)
		return err
	}, func() {
		if s.isOvertaken() {
			s.conn.Lost()
			return
		}
		s.next = min(next, head+1) // a filter that was added meanwhile may match later messages
		for _, m := range page {
			if m.Seq < s.next {
				s.enqueue(m, nil)
			}
		}
	})
}

// isOvertaken reports whether the log was trimmed past a clean session that is behind at QoS 1 or 2. The leader does not
// know the filters of such a session, so it keeps no messages for it.
func (s *Session) isOvertaken() bool {
	trimmed := s.r.cfg.Store.PlainHead().Trimmed.Seq
	return !s.isPersistent && s.next <= trimmed &&
		slices.ContainsFunc(s.filters, func(f *filter) bool { return f.QoS > 0 && !f.isShared && f.Pos < trimmed })
}

// sendQueue sends queued messages, and reports whether none is left.
func (s *Session) sendQueue() bool {
	n := 0
	for ; n < len(s.queue) && s.sendDue(); n++ {
		q := s.queue[n]
		m := q.message
		d, ok := s.deliveryOf(q)
		if ok && (d.QoS > 0 || m.Seq > s.resumedAt) {
			d.PacketID = logIDs.idFor(m.Seq)
			f, dup := flight{PlainDelivery: d}, m.Seq <= s.resumedAt && m.TS <= s.sentUntil
			if s.needsCopies(&d) {
				s.addCopies(m, dup)
			} else if s.expired(m) {
				s.leaveOut(&f, dup)
			} else if !s.transmit(m, &f, dup) {
				break
			}
		}
		s.queueBytes -= m.Size()
	}
	s.queue = shrink(slices.Delete(s.queue, 0, n))
	return len(s.queue) == 0 && s.sendDue()
}

// shrink frees the memory of an empty list that was long.
func shrink[T any](list []T) []T {
	if len(list) == 0 && cap(list) > keptCapacity {
		return nil
	}
	return list
}

func (s *Session) expired(m *storage.PlainMessage) bool {
	return m.Expiry > 0 && m.Expired(s.r.cfg.Store.Now())
}

// deliveryOf combines the options of all filters that take a message (MQTT 5, 3.3.4). ok is false if none does.
func (s *Session) deliveryOf(q queued) (d command.PlainDelivery, ok bool) {
	if q.filter != nil {
		ok = !q.filter.isEnded && q.filter.addOptions(&d, q.message)
		return d, ok
	}
	for _, f := range s.filters {
		if f.matches(q.message) && f.addOptions(&d, q.message) {
			ok = true
		}
	}
	return d, ok
}

// matches reports whether the filter covers a message. Seq 0 stands for a message that is not in the log.
func (f *filter) matches(m *storage.PlainMessage) bool {
	return !f.isShared && (m.Seq > f.Pos || m.Seq == 0) && wildcard.Match(f.Filter, m.Topic)
}

// addOptions adds the filter's options to a delivery. It returns false if No Local excludes the message.
func (f *filter) addOptions(d *command.PlainDelivery, m *storage.PlainMessage) bool {
	if f.NoLocal && m.Origin == f.session.client.Origin {
		return false
	}
	d.Seq, d.QoS, d.Retain = m.Seq, max(d.QoS, min(f.QoS, m.QoS)), d.Retain || f.RAP && m.Retain
	if f.ID != 0 {
		d.IDs = append(d.IDs, f.ID)
	}
	return true
}

// Send sends a message at QoS 0 that is not in the log, if a filter matches it and the socket has room.
func (s *Session) Send(m *storage.PlainMessage) {
	d, ok := s.deliveryOf(queued{message: m})
	if !ok || s.isClosed {
		return
	}
	if s.needsCopies(&d) {
		for _, d := range s.copiesOf(m) {
			s.transmit(m, &flight{PlainDelivery: d}, false)
		}
	} else {
		s.transmit(m, &flight{PlainDelivery: d}, false)
	}
	s.flush()
}
