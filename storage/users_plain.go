package storage

import (
	"bytes"
	"context"
	"strings"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// This file finds, erases and anonymises what a user has published on plain topics.

const (
	plainNamespace = "chat" // only its users reach plain topics

	// erasedTopic is the topic of an erased message, which keeps its place in the log. No valid filter matches it.
	erasedTopic = "$#"
)

// isFrom reports whether a user published the message. Its origin is the user, a slash and the client id.
func (m *PlainMessage) isFrom(u UserKey) bool {
	user, _, ok := strings.Cut(m.Origin, "/")
	return ok && user == u.User && u.NS == plainNamespace
}

// erased returns what stays of an erased message.
func (m *PlainMessage) erased() *PlainMessage {
	return &PlainMessage{PlainOffset: m.PlainOffset, TS: m.TS, Topic: erasedTopic}
}

// anonymised returns the message without its origin. The size stays, since counters contain it.
func (m *PlainMessage) anonymised() *PlainMessage {
	next := *m
	next.Origin = strings.Repeat("~", len(m.Origin))
	return &next
}

// unlessErased returns the message, or nil if it was erased.
func (m *PlainMessage) unlessErased() *PlainMessage {
	if m.Topic == erasedTopic {
		return nil
	}
	return m
}

func isPlainMessageOf(_, v []byte, u UserKey) bool {
	m, err := decodePlain(v)
	return err == nil && m.isFrom(u)
}

func (t *tx) forgetPlainMessage(x *deleteTarget, k []byte) {
	if len(k) != len(plainLogKey(0)) {
		return
	}
	switch m := t.storedPlain(kv.LastNumber(k)); {
	case m == nil || !m.isFrom(x.user):
	case x.next.Deleted == command.Erase:
		t.set(k, m.erased().appendTo(nil))
		t.eraseRecentPlain(x) // a message may have been on its way when the user was deleted
	default:
		t.set(k, m.anonymised().appendTo(nil))
	}
}

func (t *tx) forgetRetained(x *deleteTarget, k []byte) {
	switch m := t.plainMessage(k); {
	case m == nil || !m.isFrom(x.user):
	case x.next.Deleted == command.Erase:
		t.deleteRetained(m)
	default:
		t.set(k, m.anonymised().appendTo(nil))
	}
}

// eraseRecentPlain lets the batch erase a user's messages in memory, which also has those at QoS 0.
func (t *tx) eraseRecentPlain(x *deleteTarget) {
	if !t.has(since.ThoroughErasure) || x.next.Deleted != command.Erase {
		return
	}
	if t.erasedUpto == nil {
		t.erasedUpto = map[UserKey]uint64{}
	}
	t.erasedUpto[x.user] = t.plain.head.Newest.Seq
}

// erase erases the messages of users, each up to a seq.
func (p *plainTail) erase(upto map[UserKey]uint64) {
	for u, seq := range upto {
		p.mu.Lock()
		for i := range p.messages.len() {
			if m := p.messages.at(i); m.Seq <= seq && m.isFrom(u) {
				stub := m.erased()
				p.messages.set(i, stub)
				p.bytes += stub.Size() - m.Size()
			}
		}
		p.mu.Unlock()
	}
}

// PlainMessagesOf calls f for each message of a user in the log of plain topics, or among the retained values. It leaves
// out expired ones. f may use the store.
func (s *Store) PlainMessagesOf(ctx context.Context, u UserKey, retained bool, f func(*PlainMessage) error) (failed error) {
	if u.NS != plainNamespace {
		return nil
	}
	prefix, now := plainKey(plainKindLog, ""), s.Now()
	if retained {
		prefix = plainKey(plainKindRetained, "")
	}
	for start := prefix; start != nil && failed == nil; {
		var page []*PlainMessage
		from, size, seen := start, 0, 0
		start = nil
		failed = s.scan(prefix, from, func(k, v []byte) (bool, error) {
			if seen++; size >= plainPageBytes || seen > plainPageRecords {
				start = bytes.Clone(k)
				return false, ctx.Err()
			}
			m, err := decodePlain(v)
			if err == nil && m.isFrom(u) && !m.Expired(now) {
				page, size = append(page, m.clone()), size+m.Size()
			}
			return true, err
		})
		for i := 0; i < len(page) && failed == nil; i++ {
			failed = f(page[i])
		}
	}
	return failed
}
