package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Level 2 did not count the bytes of retained values. PlainCount adds them to PlainHead.RetainedBytes page by page, in
// the order of their topics. A change of a value counts only if the pages have passed its topic.

// retainedSize returns the bytes of a value that count against limits.retained_bytes.
func retainedSize(topic string, payload, properties []byte) uint64 {
	return uint64(plainFieldBytes + len(topic) + len(payload) + len(properties))
}

func (m *PlainMessage) retainedSize() uint64 { return retainedSize(m.Topic, m.Payload, m.Properties) }

// counts reports whether RetainedBytes includes the value of a topic.
func (h *PlainHead) counts(topic string) bool { return h.IsCounted || topic <= h.CountedTo }

// checkRetained refuses a value that exceeds a limit. old is the value that it replaces, or nil. A value that needs no
// more space than the old one is always accepted.
func (t *tx) checkRetained(c *command.PlainPublish, old *PlainMessage) command.Result {
	head := &t.plain.head
	size, freed := retainedSize(c.Topic, c.Payload, c.Properties), uint64(0)
	if old != nil {
		freed = old.retainedSize()
	}
	switch {
	case len(c.Payload) == 0 || size <= freed:
	case old == nil && c.MaxRetained > 0 && head.Retained >= c.MaxRetained:
		return command.Result{
			Outcome: command.Limit, Limit: "limits.retained",
			Detail: fmt.Sprintf("%d retained values are the limit; delete some with an empty payload", c.MaxRetained),
		}
	case t.has(since.RetainedBytes) && c.MaxRetainedBytes > 0 && head.RetainedBytes+size-freed > c.MaxRetainedBytes:
		return command.Result{
			Outcome: command.Limit, Limit: "limits.retained_bytes",
			Detail: fmt.Sprintf("retained values may have %d bytes together; delete some with an empty payload", c.MaxRetainedBytes),
		}
	}
	return command.Result{}
}

// setRetained stores a value for a topic that has none.
func (t *tx) setRetained(m *PlainMessage) {
	head := &t.plain.head
	if t.has(since.RetainedBytes) && head.Retained == 0 {
		head.IsCounted, head.CountedTo = true, ""
	}
	t.set(plainKey(plainKindRetained, m.Topic), m.appendTo(nil))
	head.Retained++
	head.Expiring += countIf(m.Expiry > 0)
	head.RetainedBytes += countIf(head.counts(m.Topic)) * m.retainedSize()
}

func (t *tx) deleteRetained(m *PlainMessage) {
	head := &t.plain.head
	t.del(plainKey(plainKindRetained, m.Topic))
	head.Retained--
	head.Expiring -= countIf(m.Expiry > 0)
	head.RetainedBytes -= countIf(head.counts(m.Topic)) * m.retainedSize()
}

// HasRetained reports whether the store has a retained value for a topic.
func (s *Store) HasRetained(topic string) (bool, error) {
	b, err := s.read(plainKey(plainKindRetained, topic))
	return b != nil, err
}

// plainCount counts the next page of retained values. The command has its own batch, so the store has all of them.
func (t *tx) plainCount() command.Result {
	head := &t.plain.head
	if head.IsCounted {
		return command.Result{}
	}
	var work scanWork
	err := kv.Scan(t.s.db, plainKey(plainKindRetained, ""), append(plainKey(plainKindRetained, head.CountedTo), 0), func(_, v []byte) (bool, error) {
		m, err := decodePlain(v)
		head.RetainedBytes, head.CountedTo = head.RetainedBytes+m.retainedSize(), m.Topic
		work.add(&m)
		return !work.isSpent(), err
	})
	if err != nil {
		t.fail(err)
	}
	if !work.isSpent() {
		head.IsCounted, head.CountedTo = true, ""
	}
	return command.Result{Present: !head.IsCounted}
}
