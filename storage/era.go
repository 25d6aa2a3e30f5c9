package storage

import (
	"slices"
	"strconv"

	"github.com/madang-chat/madang/storage/command"
)

// A store restored from a backup, or from the data of a single node, may lack entries that clients have already seen.
// It therefore starts a new era: every room skips a million numbers, so that an old cursor never finds a new entry
// under a number that it knows. The first entry after the gap announces it. The skipped numbers are a hole in the
// room's log.

// EraJump is how many numbers each room skips when a new era starts.
const EraJump = 1_000_000

// eraRooms is the number of rooms per batch.
const eraRooms = 256

// NewEra starts a new era in every room. Nothing else may use the store meanwhile. The era is durable after Sync. If
// NewEra is interrupted, call it again: it starts over, so some rooms skip numbers twice.
func (s *Store) NewEra() error { return s.NewEraAfter(0) }

// NewEraAfter is NewEra for data from which other eras may have begun. Rooms skip the numbers of these too.
func (s *Store) NewEraAfter(others int) error {
	jump := uint64(1+others) * EraJump
	if err := s.feedEra(jump); err != nil {
		return err
	}
	var rooms []RoomKey
	err := s.headKeys(func(k RoomKey) { rooms = append(rooms, k) })
	for err == nil && len(rooms) > 0 {
		n := min(len(rooms), eraRooms)
		err = s.changeOffline(func(t *tx) { t.newEra(rooms[:n], jump) })
		rooms = rooms[n:]
	}
	return err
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
		hole := Hole{From: d.head.Seq + 1, To: d.head.Seq + jump}
		empty := d.head.First > d.head.Seq
		d.head.Seq, d.headChanged = hole.To, true
		if empty {
			d.head.First = hole.To + 1
		} else {
			d.head.Holes = append(slices.Clip(d.head.Holes), hole)
		}
		if !d.exists() {
			d.head.First = hole.To + 1
			continue
		}
		tail := strconv.AppendUint([]byte(`,"data":{"event":"restored","from":`), hole.From, 10)
		tail = append(strconv.AppendUint(append(tail, `,"to":`...), hole.To, 10), '}')
		t.push(d, TypeSystem, command.Actor{}, "", "", tail, 0)
	}
}
