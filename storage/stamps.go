package storage

import (
	"slices"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// A row of a user's list of rooms is made from the room, the user's membership with its mark, and the peer of a direct
// room. From level 4 on, each of the three has a stamp: the raft index of its last change that a row can show.

// Revision names the state of the store after a raft entry. It is the same on all nodes.
type Revision struct {
	Era   int64 // log time of the first entry with stamps since the last restore; 0 = the store has no stamps
	Index uint64
	Time  int64 // log time
}

func (m meta) revision() Revision { return Revision{m.Era, m.Applied, m.Time} }

// Revision returns the present revision. Later reads see all its changes.
func (s *Store) Revision() Revision { return s.current().revision() }

// stamp returns the stamp for a change by the current entry.
func (t *tx) stamp() uint64 { return countIf(t.has(since.Stamps)) * t.index }

// stampRoom records that the rows of all members may have changed.
func (t *tx) stampRoom(d *draft) {
	d.isStamped = d.key.IsRoom()
	if d.isStamped && t.has(since.Stamps) {
		d.head.Stamp, d.headChanged = t.index, true
	}
}

// stampMember records that the row of one member may have changed.
func (t *tx) stampMember(m *draftMark) {
	m.isStamped = true
	if m.exists && t.has(since.Stamps) {
		m.stamp, m.changed = t.index, true
	}
}

// changeRow is stampMember for a change that me/rooms reports too.
func (t *tx) changeRow(d *draft, user string) {
	t.stampMember(t.mark(d, user))
	t.changed.list(d.key, user)
}

// HasRowChanged reports whether the row of a member may differ from that at a revision of this era. m is the member's mark.
func (s *Store) HasRowChanged(r *Room, user string, m *Mark, since Revision) (bool, error) {
	if max(r.Head.Stamp, m.stamp) > since.Index || s.endsAfter(m.Choices().NotifyUntil, since) ||
		r.HasRoomMentionAfter(m) || // A block changes the count, and has no stamp.
		slices.ContainsFunc(m.mentions(), func(x mention) bool { return x.expiry != 0 }) {
		return true, nil
	}
	if peer := r.PeerOf(user); peer != "" {
		if u, err := s.User(r.Key.NS, peer); err != nil || u != nil && u.stamp > since.Index {
			return true, err
		}
	}
	if r.Restricted > 0 {
		member, err := s.Member(r.Key, user)
		if err != nil || s.endsAfter(member.Muted, since) || member.Banned != 0 {
			return true, err
		}
	}
	expiry, err := s.firstExpiry(r, m, 0)
	return expiry != 0, err
}

// endsAfter reports whether a setting with this end was in force at a revision, or is now. A correction of the log time
// can put a setting that had ended in force again.
func (s *Store) endsAfter(end int64, since Revision) bool {
	return end != 0 && (end > since.Time || end > s.Now())
}

// expiryHorizon limits how many ms ahead NextRowExpiry looks. A message that expires later updates the row when the
// leader removes it.
const expiryHorizon = 60_000

// NextRowExpiry returns the log time at which an expiring message soon changes a member's row, 0 = none.
func (s *Store) NextRowExpiry(k RoomKey, user string) (int64, error) {
	r, err := s.Room(k)
	if r == nil || r.Head.Removed == 0 {
		return 0, err
	}
	m, err := s.Mark(k, user)
	if err != nil {
		return 0, err
	}
	return s.firstExpiry(r, &m, s.Now())
}

// firstExpiry returns the first expiry between a log time and the horizon, of the unread and the newest messages; 0 = none.
func (s *Store) firstExpiry(r *Room, m *Mark, after int64) (first int64, err error) {
	h := &r.Head
	if h.Removed == 0 || !r.CountsOnDisk(m) && h.Removed < h.N {
		return 0, nil
	}
	until, depth := s.Now()+expiryHorizon, min(max(h.N-min(h.N, m.N), lastMessageReads), maxCounted, h.N)
	from := removedKey(r.Key, (h.N-depth)/removedBlock)
	err = s.scan(slices.Clip(from[:len(from)-kv.NumberBytes]), from, func(_, v []byte) (bool, error) {
		block, err := decodeRemoved(v)
		if err != nil {
			return false, err
		}
		for _, x := range block.expiring {
			if x.expiry > after && x.expiry <= until {
				first, until = x.expiry, x.expiry
			}
		}
		return true, nil
	})
	return first, err
}

// IsRowCached reports whether memory has all parts of a member's row.
func (s *Store) IsRowCached(k RoomKey, user string) bool {
	c := s.rooms.cached(k)
	if c == nil {
		return false
	}
	r := c.room.Load()
	if m, _ := c.known(user); r == nil || !m.knowsMember || !m.knowsMark || r.CountsOnDisk(&m.mark) {
		return false
	}
	if peer := r.PeerOf(user); peer != "" {
		if _, isCached, _ := s.users.get(UserKey{NS: k.NS, User: peer}); !isCached {
			return false
		}
	}
	var buf [1]*Entry
	newest, _ := c.recent(buf[:0], r.Head.Seq, r.Head.Seq, 1, 1)
	return len(newest) == 1 && newest[0].HasPreview() && newest[0].Expiry == 0
}
