package storage

import (
	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// From level 3 on, a shared group without room for a message falls behind: it keeps an offset in the log, and new messages
// cost it nothing. When a member has room again, the group reads the log from there until it has caught up.

// setBehind moves a group between the two trees.
func (g *sharedGroups) setBehind(group string, isBehind bool) {
	filter, _ := wildcard.CutShare(group)
	if isBehind {
		g.tree.Remove(filter, group)
		g.behindTree.Add(filter, group)
		g.behind[group] = true
	} else if g.behind[group] {
		g.behindTree.Remove(filter, group)
		g.tree.Add(filter, group)
		delete(g.behind, group)
	}
}

// catchUp assigns messages of the log to a group that is behind, while its members have room.
func (t *tx) catchUp(group string) {
	q := t.groupQueue(group)
	before := *q
	filter, _ := wildcard.CutShare(group)
	hasRoom := q.empty() && t.hasRoom(group)
	reachedEnd := hasRoom && !t.plain.work.isSpent() && t.scanLog(q.Behind, func(m *PlainMessage) bool {
		if wildcard.Match(filter, m.Topic) && !t.assign(group, q, backlogItem{Seq: m.Seq, QoS: m.QoS}) {
			q.Behind, hasRoom = m.Seq, false
			return false
		}
		q.Behind = m.Seq + 1
		t.plain.work.add(m)
		return !t.plain.work.isSpent()
	})
	if reachedEnd {
		q.Behind = 0
		t.s.groups.setBehind(group, false)
	}
	q.IsDue = hasRoom && !reachedEnd
	t.changed.Groups = t.changed.Groups || q.IsDue
	if *q != before {
		t.setGroupQueue(group, q)
	}
}

// scanLog calls f for the stored messages from a seq on, with the changes of this batch. It stops and returns false when
// f does. m is valid only during the call.
func (t *tx) scanLog(from uint64, f func(m *PlainMessage) (more bool)) (more bool) {
	more = true
	visit := func(k []byte, m *PlainMessage) {
		if _, isChanged := t.written[string(k)]; isChanged || t.removed(k) {
			m = t.plainMessage(k)
		}
		more = m == nil || f(m)
	}
	if err := kv.Scan(t.s.db, plainKey(plainKindLog, ""), plainLogKey(from), func(k, v []byte) (bool, error) {
		m, err := decodePlain(v)
		if err == nil {
			visit(k, &m)
		}
		return more, err
	}); err != nil {
		t.fail(err)
		return false
	}
	count := t.s.plain.head.Newest.Count
	for _, m := range t.plain.messages {
		if more && m.Seq >= from && m.Count > count {
			visit(plainLogKey(m.Seq), m)
		}
		count = m.Count
	}
	return more
}

func (t *tx) plainDrain(c *command.PlainDrain) command.Result {
	t.drainGroup(c.Group)
	return command.Result{}
}

// eachGroupQueue calls f for the queue of each group.
func eachGroupQueue(r pebble.Reader, f func(group string, q *groupQueue) error) error {
	prefix := plainKey(plainKindQueue, "")
	return kv.Scan(r, prefix, nil, func(k, v []byte) (bool, error) {
		var q groupQueue
		if err := decodeRecord(v, &q); err != nil {
			return false, err
		}
		return true, f(string(k[len(prefix):]), &q)
	})
}

// DueGroups returns the shared groups that need a PlainDrain.
func (s *Store) DueGroups() (groups []string, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		return eachGroupQueue(r, func(group string, q *groupQueue) error {
			if q.IsDue {
				groups = append(groups, group)
			}
			return nil
		})
	})
	return groups, err
}
