package storage

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// A message with a ttl ends in two steps. From its expiry on, readers leave it out with its edits and reactions: see
// View. Later the leader proposes ExpireMessages, which removes what a deletion removes.

// changesMessage reports whether entries of a type add content to an earlier message.
func changesMessage(typ string) bool { return typ == TypeEdit || typ == TypeReaction }

// inheritedExpiry returns the expiry of a new edit or reaction, which is that of its message. It is 0 for other entries.
func (t *tx) inheritedExpiry(d *draft, typ string, target uint64) int64 {
	if t.has(since.Expiry) && changesMessage(typ) {
		if m, _ := t.referencedMessage(d, target); m != nil {
			return m.Expiry
		}
	}
	return 0
}

func (t *tx) expireMessages(c *command.ExpireMessages) command.Result {
	if len(c.Seqs) > removedBlock {
		return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a command expires at most %d messages", removedBlock)}
	}
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	if r := d.checkHold("expiry waits"); r.Outcome != command.Done {
		return r
	}
	for _, seq := range c.Seqs {
		if e, _ := t.referencedMessage(d, seq); e != nil && e.Erased == 0 && e.Expiry != 0 && e.Expiry <= t.now {
			t.endMessage(d, e)
			t.replaceByStub(d, e, stubTail(e.Collapse))
		}
	}
	return command.Result{}
}

// ExpiredMessages calls f with the seqs for each ExpireMessages that a room needs at a log time, until f returns false. f may
// use the store. Below level 3 it finds nothing.
func (s *Store) ExpiredMessages(r *Room, now int64, f func(seqs []uint64) (more bool)) error {
	if r.Head.Removed == 0 {
		return nil
	}
	var failed error
	index := uint64(0)
	err := s.pages(key(prefixRemoved, r.Key.NS, r.Key.Room), func(_ pebble.Reader, k, b []byte) (func() bool, error) {
		block, err := decodeRemoved(b)
		if err != nil {
			return nil, fmt.Errorf("room %q: %w", r.Key.Room, err)
		}
		var due []uint64
		for _, x := range block.expiring {
			if n := kv.LastNumber(k)*removedBlock + uint64(x.at); x.expiry <= now && n > r.Head.GoneN {
				due = append(due, n)
			}
		}
		if due == nil {
			return nil, nil
		}
		return func() bool {
			var seqs []uint64
			seqs, failed = s.seqsOf(r, due, &index)
			return failed == nil && (seqs == nil || f(seqs))
		}, nil
	})
	if err != nil {
		return err
	}
	return failed
}

// seqsOf returns the seqs of the messages with the ascending numbers ns. It begins at an index among the kept entries, and
// advances it. N grows by at most one for each entry, so a step of the missing count never passes the message.
func (s *Store) seqsOf(r *Room, ns []uint64, index *uint64) (seqs []uint64, err error) {
	for len(ns) > 0 && *index < r.Head.Kept() {
		seq := r.Head.At(*index)
		es, err := s.EntriesAsSent(r.Key, seq, seq, 1, 1)
		if err != nil || len(es) == 0 { // trimmed meanwhile
			return seqs, err
		}
		e := es[0]
		if e.N == ns[0] && e.Message() {
			seqs = append(seqs, seq)
		}
		if e.N >= ns[0] {
			ns = ns[1:]
		}
		if len(ns) > 0 && ns[0] > e.N {
			*index += ns[0] - e.N
		}
	}
	return seqs, nil
}
