package storage

import (
	"bytes"
	"errors"
	"slices"
	"sync"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage/kv"
)

// Bounds of the newest messages in memory. A subscriber that is further behind misses those at QoS 0.
const (
	plainTailCount = 32_768
	plainTailBytes = 32 << 20
)

// Bounds of one read from the disk.
const (
	plainPageBytes   = 256 << 10 // of the result
	plainPageRecords = 4096      // that are looked at
)

// plainTail has the counters and the newest messages of plain topics. Only Apply changes it, and reads it without the
// lock.
type plainTail struct {
	mu       sync.RWMutex
	head     PlainHead
	messages deque[*PlainMessage] // without gaps, up to head.Newest
	bytes    int
}

// add makes a committed batch visible to readers.
func (p *plainTail) add(d *plainDraft) {
	if d.head == p.head {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.messages.len() > plainTailCount || p.bytes > plainTailBytes { // first, so that the new batch stays whole
		p.bytes -= p.messages.at(0).Size()
		p.messages.pop()
	}
	for _, m := range d.messages {
		p.messages.push(m)
		p.bytes += m.Size()
	}
	p.head = d.head
}

// firstLocked returns the lowest seq that needs no disk.
func (p *plainTail) firstLocked() uint64 { return p.head.Newest.Seq + 1 - uint64(p.messages.len()) }

// loadPlain reads the counters and the shared groups of a store that was opened.
func (s *Store) loadPlain() error {
	var head PlainHead
	if err := viewRecord(s.db, plainKey(plainKindHead, ""), &head); err != nil {
		return err
	}
	s.plain.mu.Lock()
	s.plain.head, s.plain.messages, s.plain.bytes = head, deque[*PlainMessage]{}, 0
	s.plain.mu.Unlock()

	s.groups = sharedGroups{members: map[string][]groupMember{}, behind: map[string]bool{}}
	prefix := plainKey(plainKindGroup, "")
	err := kv.Scan(s.db, prefix, nil, func(k, v []byte) (bool, error) {
		var members []groupMember
		err := decodeRecord(v, &members)
		s.groups.set(string(k[len(prefix):]), members)
		return true, err
	})
	return errors.Join(err, eachGroupQueue(s.db, func(group string, q *groupQueue) error {
		s.groups.setBehind(group, q.Behind > 0)
		return nil
	}))
}

// PlainHead returns the counters of plain topics.
func (s *Store) PlainHead() PlainHead {
	s.plain.mu.RLock()
	defer s.plain.mu.RUnlock()
	return s.plain.head
}

// PlainRecent appends at most limit messages from the seq from on. ok is false if the first is no longer in memory.
func (s *Store) PlainRecent(dst []*PlainMessage, from uint64, limit int) (_ []*PlainMessage, ok bool) {
	p := &s.plain
	p.mu.RLock()
	defer p.mu.RUnlock()
	first := p.firstLocked()
	if from < first {
		return dst, false
	}
	for seq := from; seq <= p.head.Newest.Seq && seq-from < uint64(limit); seq++ {
		dst = append(dst, p.messages.at(int(seq-first)))
	}
	return dst, true
}

// PlainFrom returns the first stored message whose seq is at least from, or nil.
func (s *Store) PlainFrom(from uint64) (out *PlainMessage, err error) {
	err = s.scanPlain(plainKey(plainKindLog, ""), plainLogKey(from), func(m *PlainMessage) bool {
		out = m.clone()
		return false
	})
	return out, err
}

// PlainAt returns the message with a seq, nil if it was removed. With a topic, it looks among the retained values.
func (s *Store) PlainAt(seq uint64, topic string) (*PlainMessage, error) {
	if recent, _ := s.PlainRecent(nil, seq, 1); len(recent) == 1 {
		return recent[0].unlessErased(), nil
	}
	k := plainLogKey(seq)
	if topic != "" {
		k = plainKey(plainKindRetained, topic)
	}
	b, err := s.read(k)
	if b == nil || err != nil {
		return nil, err
	}
	m, err := decodePlain(b)
	if err != nil || m.Seq != seq {
		return nil, err
	}
	return m.unlessErased(), nil
}

// PlainPage returns stored messages that match one of the filters, from the seq from on. It stops before the messages
// that PlainRecent has. The next page begins at next; this one may be empty.
func (s *Store) PlainPage(from uint64, filters []string) (page []*PlainMessage, next uint64, err error) {
	s.plain.mu.RLock()
	end := max(s.plain.firstLocked(), from)
	s.plain.mu.RUnlock()
	if from = s.blocks.skip(from, filters); from >= end {
		return nil, end, nil
	}

	next = end
	size, whole := 0, from%blockSeqs == 0
	topics := new(blockTopics)
	blockEnd := from - from%blockSeqs + blockSeqs
	err = s.scanPlain(plainKey(plainKindLog, ""), plainLogKey(from), func(m *PlainMessage) bool {
		switch {
		case m.Seq >= min(blockEnd, end):
			if next = end; m.Seq < end {
				next = m.Seq - m.Seq%blockSeqs
			}
			return false
		case size >= plainPageBytes:
			next, whole = m.Seq, false
			return false
		case slices.ContainsFunc(filters, func(f string) bool { return wildcard.Match(f, m.Topic) }):
			page, size = append(page, m.clone()), size+m.Size()
		}
		topics.add(m.Topic)
		return true
	})
	if err == nil && whole && next >= blockEnd {
		topics.next = next - next%blockSeqs
		s.blocks.put(from, topics)
	}
	return page, next, err
}

// Retained returns retained values that match a filter, by their topics and from the topic from on. The next page begins
// at next, "" = this is the last one. A page may be empty.
func (s *Store) Retained(filter, from string) (page []*PlainMessage, next string, err error) {
	prefix := wildcard.Prefix(filter)
	size, seen := 0, 0
	err = s.scanPlain(plainKey(plainKindRetained, prefix), plainKey(plainKindRetained, max(prefix, from)), func(m *PlainMessage) bool {
		if seen++; size >= plainPageBytes || seen > plainPageRecords {
			next = m.Topic
			return false
		}
		if wildcard.Match(filter, m.Topic) {
			page, size = append(page, m.clone()), size+m.Size()
		}
		return prefix != filter // without a wildcard only the first topic can match
	})
	return page, next, err
}

// ExpiredRetained returns the topics whose retained value has expired at a log time.
func (s *Store) ExpiredRetained(now int64) (topics []string, err error) {
	if s.PlainHead().Expiring == 0 {
		return nil, nil
	}
	err = s.scanPlain(plainKey(plainKindRetained, ""), nil, func(m *PlainMessage) bool {
		if m.Expired(now) {
			topics = append(topics, m.Topic)
		}
		return true
	})
	return topics, err
}

// scanPlain is scan for messages. m is valid only during the call.
func (s *Store) scanPlain(prefix, start []byte, f func(m *PlainMessage) (more bool)) error {
	var m PlainMessage
	return s.scan(prefix, start, func(_, v []byte) (more bool, err error) {
		m, err = decodePlain(v)
		return err == nil && f(&m), err
	})
}

func (m *PlainMessage) clone() *PlainMessage {
	c := *m
	c.Payload, c.Properties = bytes.Clone(m.Payload), bytes.Clone(m.Properties)
	return &c
}
