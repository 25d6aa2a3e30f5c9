package storage

import (
	"cmp"
	"context"
	"sort"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// TrimTime returns the earliest log time at which a retention can remove an entry, or Never.
func (h *Head) TrimTime(r command.Retention) int64 {
	switch {
	case r.Count > 0 && h.Kept() > r.Count, r.Bytes > 0 && h.Total-h.Gone > r.Bytes:
		return 0
	case r.Age > 0 && h.Kept() > 0:
		return h.OldestTS + r.Age.Milliseconds() + 1
	}
	return Never
}

// Excess returns how many of a room's oldest entries a retention removes at a log time. Older entries exceed every
// bound that a newer one exceeds, so a binary search finds it.
func (s *Store) Excess(k RoomKey, h Head, r command.Retention, now int64) (int, error) {
	if h.TrimTime(r) > now {
		return 0, nil
	}
	n, tooMany := int(h.Kept()), 0
	if r.Count > 0 && h.Kept() > r.Count {
		tooMany = n - int(r.Count)
	}
	if r.Age == 0 && r.Bytes == 0 {
		return tooMany, nil
	}
	return s.searchEntries(k, h, tooMany, func(e *Entry) bool {
		isOld := r.Age > 0 && e.TS < now-r.Age.Milliseconds()
		isLarge := r.Bytes > 0 && h.Total-e.Total >= r.Bytes
		return !isOld && !isLarge
	})
}

// searchEntries returns the index of the first entry, at or after from, for which f is true or which is gone. f must be
// true for all later entries too.
func (s *Store) searchEntries(k RoomKey, h Head, from int, f func(*Entry) bool) (index int, err error) {
	found := sort.Search(int(h.Kept())-from, func(i int) bool {
		seq := h.At(uint64(from + i))
		es, readErr := s.EntriesAsSent(k, seq, seq, 1, 1)
		err = cmp.Or(err, readErr)
		return len(es) == 0 || f(es[0])
	})
	return from + found, err
}

// CountLoss returns how many entries a rule would delete at a log time, beyond those that the rules in force delete.
// For the namespace "", it counts in all namespaces that follow the default. It reads the head of each room.
func (s *Store) CountLoss(ctx context.Context, ns string, rule command.Retention, now int64) (uint64, error) {
	all := s.Retentions()
	if command.IsSetting(ns) {
		return s.countErased(ctx, ns, rule, now)
	}
	return s.sumOfRooms(ctx, ns, rule, now, func(k RoomKey, h Head) (int, error) {
		if ns == "" && all.HasRule(k.NS) {
			return 0, nil
		}
		before, beforeErr := s.Excess(k, h, all.InForce(k.NS), now)
		after, err := s.Excess(k, h, rule, now)
		return max(after-before, 0), cmp.Or(beforeErr, err)
	})
}

// countErased is CountLoss for a setting: the entries of the conversations that the keep of a desk would erase.
func (s *Store) countErased(ctx context.Context, setting string, rule command.Retention, now int64) (uint64, error) {
	ns, isDesk := strings.CutPrefix(setting, command.DeskSetting)
	if !isDesk {
		return 0, nil
	}
	return s.sumOfRooms(ctx, ns, rule, now, func(k RoomKey, h Head) (int, error) {
		if strings.HasPrefix(k.Room, command.TalkPrefix) && h.SaidTS+rule.Age.Milliseconds() <= now {
			return int(h.Kept()), nil
		}
		return 0, nil
	})
}

// trimLag is more than a leader can be late with a trim: a stop of under a day is no timeGap, and a hold follows it.
const trimLag = 2 * msPerDay

// IsTrimmedBy reports whether the rooms look as if a retention had been applied so far. Cluster levels below 8 do not
// store it, so this tells an unchanged setting from one that came with the upgrade.
func (s *Store) IsTrimmedBy(ctx context.Context, rule command.Retention, now int64) (bool, error) {
	var gap timeGap
	if _, err := s.getRecord([]byte(keyTimeGap), &gap); err != nil {
		return false, err
	}
	then := now - trimLag
	if gap.To > then {
		then = gap.From - trimLag
	}
	overdue, err := s.sumOfRooms(ctx, "", rule, now, func(k RoomKey, h Head) (int, error) {
		n, err := s.searchEntries(k, h, 0, func(e *Entry) bool { return e.TS > then })
		if err != nil || n == 0 {
			return 0, err
		}
		h.Seq = h.At(uint64(n - 1))
		newest, err := s.EntriesAsSent(k, h.Seq, h.Seq, 1, 1)
		if len(newest) == 0 {
			return 0, err
		}
		h.Total = newest[0].Total // h is now the head that the room had then.
		return s.Excess(k, h, rule, then)
	})
	return overdue == 0, err
}

// sumOfRooms adds up f for each room of a namespace that a rule can trim now; "" = of all namespaces.
func (s *Store) sumOfRooms(
	ctx context.Context, ns string, rule command.Retention, now int64, f func(RoomKey, Head) (int, error),
) (sum uint64, failed error) {
	if rule == (command.Retention{}) {
		return 0, nil
	}
	heads := keyRange{[]byte{prefixHead}, kv.End([]byte{prefixHead})}
	if ns != "" {
		heads = namespaceRange(heads.from, ns)
	}
	err := s.pagesIn(heads, pageRest, func(_ pebble.Reader, k, v []byte) (func() bool, error) {
		h, err := decodeHead(v)
		if err != nil || h.TrimTime(rule) > now {
			return nil, cmp.Or(err, ctx.Err())
		}
		room, err := roomOfKey(k)
		return func() bool {
			n, err := f(room, h)
			sum, failed = sum+uint64(n), cmp.Or(err, ctx.Err())
			return failed == nil
		}, err
	})
	return sum, cmp.Or(err, failed)
}
