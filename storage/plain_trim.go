package storage

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// This file removes old messages from the log of plain topics, and finds the readers that still need them. From level 3
// on, kept messages stay in the log at or below PlainHead.Trimmed.

func (t *tx) plainTrim(c *command.PlainTrim) command.Result {
	for _, topic := range c.Expired {
		if m := t.plainMessage(plainKey(plainKindRetained, topic)); m != nil && m.Expired(t.now) {
			t.deleteRetained(m)
		}
	}
	if !t.trimLog(c.Upto, c.Forced) {
		return command.Result{Outcome: command.NotFound}
	}
	return command.Result{Present: t.trimBacklogs()}
}

// trimLog removes the messages after PlainHead.Trimmed up to a seq. It returns false if that seq is of no stored message.
func (t *tx) trimLog(upto uint64, forced bool) bool {
	head := &t.plain.head
	if upto <= head.Trimmed.Seq {
		return true
	}
	last := t.storedPlain(upto)
	if last == nil {
		return false
	}
	t.delRange(plainLogKey(head.Trimmed.Seq+1), plainLogKey(upto+1))
	if forced {
		head.Dropped += last.Count - head.Trimmed.Count
	}
	head.Trimmed = last.PlainOffset
	return true
}

// plainEvict has its own batch, so the store has all messages.
func (t *tx) plainEvict(c *command.PlainEvict) command.Result {
	for _, id := range c.Lost {
		if rec := t.session(id); rec != nil {
			t.markPlain(id)
			t.set(plainSessionKey(id, partLoss), binary.AppendUvarint([]byte{plainVersion}, rec.Epoch))
			t.changed.Lost = append(t.changed.Lost, id)
		}
	}
	head := &t.plain.head
	for _, seq := range c.Free {
		if seq <= head.Trimmed.Seq {
			t.del(plainLogKey(seq))
		}
	}
	kept := map[uint64][]byte{}
	for _, seq := range c.Keep {
		if b := t.get(plainLogKey(seq)); b != nil && seq > head.Trimmed.Seq && seq <= c.Upto {
			kept[seq] = b
		}
	}
	if !t.trimLog(c.Upto, true) {
		return command.Result{Outcome: command.NotFound}
	}
	for seq, b := range kept {
		t.set(plainLogKey(seq), b)
		head.Dropped--
	}
	return command.Result{Present: t.trimBacklogs()}
}

// lossEpoch decodes the epoch in which a session lost messages. Without a record it returns 0.
func lossEpoch(b []byte) uint64 {
	epoch, _ := binary.Uvarint(b[min(1, len(b)):])
	return epoch
}

// forgetLoss deletes the record of a loss that the CONNACK of a connection has declared. A loss during or after that
// connection stays, so the command needs no fencing.
func (t *tx) forgetLoss(by command.Owner) command.Result {
	k := plainSessionKey(by.Session, partLoss)
	if epoch := lossEpoch(t.get(k)); epoch > 0 && epoch < by.Epoch {
		t.del(k)
	}
	return command.Result{}
}

// HasLoss reports whether a limit removed messages of a session, and its client does not know that yet.
func (s *Store) HasLoss(id SessionID) (bool, error) {
	b, err := s.read(plainSessionKey(id, partLoss))
	return b != nil, err
}

// PlainReader is a stored session or a shared group that may still need messages of the log.
type PlainReader struct {
	Group    string                 // "" = a session
	Origin   string                 // of the session's own messages
	Filters  []command.Subscription // each needs the messages after its Pos
	Seqs     []uint64               // of unfinished deliveries
	Sessions []SessionID            // to notify of a loss; those that have a record of one already are left out
}

// Oldest returns the lowest seq that the reader may need.
func (r *PlainReader) Oldest() uint64 {
	seq := ^uint64(0)
	for _, f := range r.Filters {
		seq = min(seq, f.Pos+1)
	}
	for _, s := range r.Seqs {
		seq = min(seq, s)
	}
	return seq
}

// PlainReaders returns the readers that may need a message up to a seq. It reads all sessions.
func (s *Store) PlainReaders(upto uint64) (readers []*PlainReader, err error) {
	// One snapshot, because messages move between the backlog of a group and its members.
	err = s.snapshot(func(r pebble.Reader) error {
		add := func(reader *PlainReader, err error) error {
			if err != nil || reader.Oldest() > upto {
				return err
			}
			readers = append(readers, reader)
			reader.Sessions = slices.DeleteFunc(reader.Sessions, func(id SessionID) bool {
				var rec sessionRecord
				loss, readErr := kv.Get(r, plainSessionKey(id, partLoss))
				if loss != nil {
					readErr = viewRecord(r, sessionKey(id), &rec)
				}
				err = errors.Join(err, readErr)
				return loss != nil && lossEpoch(loss) == rec.Epoch
			})
			return err
		}
		if err := eachGroupQueue(r, func(group string, q *groupQueue) error { return add(groupReader(r, group, q)) }); err != nil {
			return err
		}
		return kv.Scan(r, []byte{prefixSession}, nil, func(k, v []byte) (bool, error) { return true, add(sessionReader(r, k, v)) })
	})
	return readers, err
}

func groupReader(r pebble.Reader, group string, q *groupQueue) (*PlainReader, error) {
	reader, from := &PlainReader{Group: group}, q.Behind
	if !q.empty() && (from == 0 || q.Oldest < from) {
		from = q.Oldest
	}
	if from == 0 {
		return reader, nil
	}
	filter, _ := wildcard.CutShare(group)
	reader.Filters = []command.Subscription{{Filter: filter, Pos: from - 1}}
	var members []groupMember
	err := viewRecord(r, plainKey(plainKindGroup, group), &members)
	for _, m := range members {
		reader.Sessions = append(reader.Sessions, m.Session)
	}
	return reader, err
}

// sessionReader returns the reader for the key and record of a session.
func sessionReader(r pebble.Reader, k, v []byte) (*PlainReader, error) {
	names, err := splitNames(k, 2)
	if err != nil {
		return nil, err
	}
	id := SessionID{NS: names[0], User: names[1], Client: unescapeName(names[2])}
	var rec sessionRecord
	var p command.PlainProgress
	var a assignments
	if err := errors.Join(decodeRecord(v, &rec),
		viewRecord(r, plainSessionKey(id, partProgress), &p), viewRecord(r, plainSessionKey(id, partAssignments), &a)); err != nil {
		return nil, err
	}
	reader := &PlainReader{Sessions: []SessionID{id}, Origin: strings.TrimPrefix(id.User, command.PlainUser) + "/" + id.Client}
	for _, f := range rec.Plain {
		if f.QoS > 0 && !wildcard.IsShared(f.Filter) {
			f.Pos = max(f.Pos+1, p.Next) - 1
			reader.Filters = append(reader.Filters, f)
		}
	}
	for _, d := range p.Pending {
		if d.Topic == "" && !d.Received {
			reader.Seqs = append(reader.Seqs, d.Seq)
		}
	}
	for _, x := range a.Open {
		reader.Seqs = append(reader.Seqs, x.Seq)
	}
	return reader, nil
}

// EachPlain calls f for the stored messages up to a seq, kept ones included. m is valid only during the call, and f must
// not use the store.
func (s *Store) EachPlain(upto uint64, f func(m *PlainMessage)) (err error) {
	for from, more := uint64(0), true; more && err == nil; { // in pages, since a scan delays the swap of the store
		seen := 0
		more = false
		err = s.scanPlain(plainKey(plainKindLog, ""), plainLogKey(from), func(m *PlainMessage) bool {
			if m.Seq > upto {
				return false
			}
			f(m)
			seen++
			from, more = m.Seq+1, seen == plainPageRecords
			return !more
		})
	}
	return err
}
