package storage

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Messages that nobody can read any more do not count as unread: deleted ones, those that a newer message with the same
// collapse_key replaced, and expired ones. Each is marked in the block of its number, so the count needs no search in
// the log. Most rooms have no blocks; the head names the newest message that is in one.

const (
	removedVersion = 1
	removedBlock   = 256 // messages per block
)

// removedMessages is one block.
type removedMessages struct {
	gone     [removedBlock / 64]uint64 // deleted or replaced, one bit for each message
	expiring []expiring                // ascending
	changed  bool                      // by the current batch
}

// expiring is a message with a ttl that still has its content. Up to level 2, a replaced message is not listed.
type expiring struct {
	at     byte  // its place in the block
	expiry int64 // log time, ms
}

func removedKey(k RoomKey, block uint64) []byte {
	return kv.AppendNumber(key(prefixRemoved, k.NS, k.Room), block)
}

// appendTo appends the stored form: version, one bit for each message, and for each message with a ttl its place and
// its expiry, as the distance from the expiry before.
func (r *removedMessages) appendTo(b []byte) []byte {
	b = append(b, removedVersion)
	for _, word := range r.gone {
		b = binary.BigEndian.AppendUint64(b, word)
	}
	before := int64(0)
	for _, x := range r.expiring {
		b = binary.AppendVarint(append(b, x.at), x.expiry-before)
		before = x.expiry
	}
	return b
}

func decodeRemoved(b []byte) (out removedMessages, err error) {
	r := readRecord(b, removedVersion)
	for i := range out.gone {
		if word := r.Fixed(8); word != nil {
			out.gone[i] = binary.BigEndian.Uint64(word)
		}
	}
	for before := int64(0); !r.Bad && len(r.Rest) > 0; {
		at := r.Fixed(1)[0]
		before += r.Varint()
		r.Bad = r.Bad || len(out.expiring) > 0 && out.expiring[len(out.expiring)-1].at >= at
		out.expiring = append(out.expiring, expiring{at, before})
	}
	if r.Bad {
		return removedMessages{}, fmt.Errorf("%w: removed messages", r.Fault(ErrEntry))
	}
	return out, nil
}

func (r *removedMessages) isGone(at byte) bool { return r.gone[at/64]>>(at%64)&1 == 1 }

// count returns how many messages from..to can no longer be read at the given time. first is the first message of the
// block. Expired messages in own are left out, because they are counted there.
func (r *removedMessages) count(first, from, to uint64, now int64, own []ownRun) (n uint64) {
	for i, word := range r.gone {
		at := first + uint64(i)*64 // message of the lowest bit
		if from > at+63 || to < at {
			continue
		}
		if from > at {
			word &= ^uint64(0) << (from - at)
		}
		if to < at+63 {
			word &= ^uint64(0) >> (at + 63 - to)
		}
		n += uint64(bits.OnesCount64(word))
	}
	for _, x := range r.expiring {
		if m := first + uint64(x.at); x.expiry <= now && from <= m && m <= to && !r.isGone(x.at) && !isOwn(own, m) {
			n++
		}
	}
	return n
}

// removedIn returns the block of a message, with the changes of this batch.
func (t *tx) removedIn(d *draft, n uint64) *removedMessages {
	block := n / removedBlock
	if r := d.removed[block]; r != nil {
		return r
	}
	r := new(removedMessages)
	if b := t.get(removedKey(d.key, block)); b != nil {
		var err error
		if *r, err = decodeRemoved(b); err != nil {
			t.fail(fmt.Errorf("room %q: %w", d.key.Room, err))
		}
	}
	if d.removed == nil {
		d.removed = map[uint64]*removedMessages{}
	}
	d.removed[block] = r
	return r
}

// changeRemoved returns the block of a message, which the caller changes.
func (t *tx) changeRemoved(d *draft, n uint64) *removedMessages {
	r := t.removedIn(d, n)
	r.changed = true
	d.head.Removed, d.headChanged = max(d.head.Removed, n), true
	t.stampRoom(d)
	return r
}

// removeMessage records that a message has lost its content. Repeating it changes nothing.
func (t *tx) removeMessage(d *draft, e *Entry) {
	if !t.has(since.UnreadCounts) || !e.Message() {
		return
	}
	t.markGone(d, e)
	r := t.removedIn(d, e.N)
	r.expiring = slices.DeleteFunc(r.expiring, func(x expiring) bool { return x.at == byte(e.N%removedBlock) })
}

// markGone records that a message no longer counts as unread.
func (t *tx) markGone(d *draft, e *Entry) {
	r, at := t.changeRemoved(d, e.N), byte(e.N%removedBlock)
	if r.isGone(at) {
		return
	}
	r.gone[at/64] |= 1 << (at % 64)
	if m := t.mark(d, e.User); m.own != "" && e.N > m.N {
		m.own, m.changed = m.own.without(e.N), true
	}
}

// removeReplaced records that a new message replaces the newest one with the same collapse_key.
func (t *tx) removeReplaced(d *draft, e *Entry) {
	if !t.has(since.UnreadCounts) {
		return
	}
	newest, err := decodeCollapse(t.get(collapseKey(d.key, e.User, e.Collapse)))
	if err != nil {
		t.fail(fmt.Errorf("%w: room %q", err, d.key.Room))
	}
	if newest < d.head.First {
		return
	}
	switch old := t.entry(d, newest); {
	case old == nil || !old.Message():
	case t.has(since.Expiry):
		t.markGone(d, old) // it stays among the expiring ones, so that the leader removes its content
		t.endMentions(d, old)
		t.removeFromThread(d, old)
		if !t.keepsReplacedFiles(d, old) {
			t.endMessageFiles(d.key, old)
		}
	default:
		t.removeMessage(d, old)
	}
}

// addExpiring records that a new message has a ttl.
func (t *tx) addExpiring(d *draft, e *Entry) {
	r := t.changeRemoved(d, e.N)
	r.expiring = append(r.expiring, expiring{byte(e.N % removedBlock), e.Expiry})
	t.changed.Expiring = append(t.changed.Expiring, Expiring{d.key, e.Expiry})
}

// trimRemoved deletes the blocks of trimmed messages. n is the newest of them.
func (t *tx) trimRemoved(d *draft, n uint64) {
	first := (n + 1) / removedBlock // of the blocks that stay
	if d.head.Removed == 0 || d.head.Removed/removedBlock < (d.head.GoneN+1)/removedBlock || first == 0 {
		return // no block needs to be deleted
	}
	for block := range d.removed {
		if block < first {
			delete(d.removed, block)
		}
	}
	t.delRange(removedKey(d.key, 0), removedKey(d.key, first))
}

// writeRemoved writes the changed blocks of a room.
func (t *tx) writeRemoved(d *draft) {
	for block, r := range d.removed {
		if r.changed {
			t.buf = r.appendTo(t.buf[:0])
			t.setUncached(removedKey(d.key, block), t.buf)
		}
	}
}

// countRemoved returns how many messages from..to of a room can no longer be read. Expired messages in own are left
// out.
func (s *Store) countRemoved(k RoomKey, from, to uint64, own []ownRun) (n uint64, err error) {
	now := s.Now()
	err = s.snapshot(func(r pebble.Reader) error {
		return kv.ScanRange(r, removedKey(k, from/removedBlock), removedKey(k, to/removedBlock+1), func(key, b []byte) (bool, error) {
			block, err := decodeRemoved(b)
			if err != nil {
				return false, fmt.Errorf("room %q: %w", k.Room, err)
			}
			n += block.count(kv.LastNumber(key)*removedBlock, from, to, now, own)
			return true, nil
		})
	})
	return n, err
}
