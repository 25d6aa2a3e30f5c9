package storage

import "slices"

// NewestAt returns the time of the room's newest message at a position, deleted ones included. Lists sort rooms by it.
// While messages arrive, a list stays the same if all of its pages use the same position. For a room without messages
// it is the time at which the room was created.
//
// Rooms with messages after the position are searched for an older one. The search ends after 256 entries, with 0.
func (s *Store) NewestAt(r *Room, pos uint64) (ts int64, err error) {
	switch h := &r.Head; {
	case h.Said == 0 && h.Pos <= pos: // nothing was written since level 2
		return max(h.TS, r.Made), nil
	case h.Said != 0 && h.Said <= pos:
		return h.SaidTS, nil
	}
	before, err := s.SeqAfter(r.Key, pos)
	if err != nil {
		return 0, err
	}
	const chunk = 16
	for looked := 0; looked < lastMessageReads; {
		es, err := s.entriesBefore(r.Key, before, chunk, int(^uint(0)>>1))
		if err != nil {
			return 0, err
		}
		if len(es) == 0 {
			return r.Made, nil
		}
		for _, e := range slices.Backward(es) {
			if e.Message() && !e.IsSilent() {
				return e.TS, nil
			}
		}
		before, looked = es[0].Seq, looked+len(es)
	}
	return 0, nil
}
