package storage

import (
	"slices"
	"strconv"
	"time"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// A store restored from a backup, or from the data of a single node, may lack entries that clients have already seen.
// It therefore starts a new era: every room skips numbers, so that an old cursor never finds a new entry under a number
// that it knows. The first entry after the gap announces it. The skipped numbers are a hole in the room's log.
//
// The store cannot know the lost rooms, or other restores of the same backup. From level 5 on, the wall clock therefore
// gives each era a floor, and all its numbers are above that.

const (
	// EraJump is how many numbers each room skips below level 5, or if the wall clock is behind the store.
	EraJump = 1_000_000

	floorEpoch = 1_577_836_800_000 // 2020, in ms
	floorPerMS = 100               // more entries than a room gets on average; the floor stays below 2^52 until 3400

	eraRooms = 256 // rooms per batch
)

// NewEra starts a new era in every room. Nothing else may use the store meanwhile. The era is durable after Sync. If
// NewEra is interrupted, call it again: it starts over, so some rooms skip numbers twice.
func (s *Store) NewEra(now time.Time) error {
	var jump uint64
	if err := s.changeOffline(func(t *tx) { jump = t.beginEra(now.UnixMilli()) }); err != nil {
		return err
	}
	var rooms []RoomKey
	if err := s.headKeys(func(k RoomKey) { rooms = append(rooms, k) }); err != nil {
		return err
	}
	for page := range slices.Chunk(rooms, eraRooms) {
		if err := s.changeOffline(func(t *tx) { t.newEra(page, jump) }); err != nil {
			return err
		}
	}
	return nil
}

// beginEra raises the floor and the ids of the feed. It returns how many numbers each room must skip at least, which
// matters for a room that an import has put above the floor.
func (t *tx) beginEra(now int64) (jump uint64) {
	f := t.feed
	f.Next += EraJump
	t.setFeed(f)
	t.restartRetentionWaits(now)
	if !t.has(since.SequenceFloor) {
		return EraJump
	}
	jump = EraJump
	if elapsed := now - max(t.now, floorEpoch); elapsed > 0 {
		jump = uint64(elapsed) * floorPerMS
	}
	t.meta.Floor = max(t.meta.Floor, uint64(max(t.now-floorEpoch, 0))*floorPerMS) + jump
	return jump
}

// headKeys calls f for every room, deleted ones included.
func (s *Store) headKeys(f func(RoomKey)) error {
	return s.scan([]byte{prefixHead}, nil, func(k, _ []byte) (bool, error) {
		if n := splitKey(k, 2); n != nil {
			f(RoomKey{NS: n[0], Room: n[1]})
		}
		return true, nil
	})
}

// changeOffline commits a batch that is no entry of the log. No cluster may use the store.
func (s *Store) changeOffline(change func(*tx)) error {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	t := s.begin()
	defer t.close()
	t.index, t.now, t.meta.Era = t.meta.Applied, t.meta.Time, 0 // another log may have used the next indexes
	if change(t); t.err != nil {
		return t.err
	}
	return t.commit()
}

func (t *tx) newEra(rooms []RoomKey, jump uint64) {
	for _, k := range rooms {
		d := t.room(k)
		hole := Hole{From: d.head.Seq + 1, To: max(d.head.Seq+jump, t.meta.Floor)}
		d.skipTo(hole.To)
		if !d.exists() {
			continue
		}
		tail := strconv.AppendUint([]byte(`,"data":{"event":"restored","from":`), hole.From, 10)
		tail = append(strconv.AppendUint(append(tail, `,"to":`...), hole.To, 10), '}')
		t.push(d, TypeSystem, command.Actor{}, "", "", tail, 0)
	}
}

// skipTo leaves out the numbers up to seq. If the room has entries, the caller must then append an entry.
func (d *draft) skipTo(seq uint64) {
	h := &d.head
	if seq <= h.Seq {
		return
	}
	if h.First > h.Seq {
		h.First = seq + 1
	} else {
		h.Holes = append(slices.Clip(h.Holes), Hole{From: h.Seq + 1, To: seq})
	}
	h.Seq, d.headChanged = seq, true
	d.closeRun()
}

// closeRun must precede an entry that follows a hole, because d.entries has no gaps.
func (d *draft) closeRun() {
	if d.replaced == nil {
		d.replaced = map[uint64]*Entry{}
	}
	for _, e := range d.entries {
		d.replaced[e.Seq] = e
	}
	d.entries = nil
}
