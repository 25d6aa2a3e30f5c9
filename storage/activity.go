package storage

import (
	"maps"
	"sync"
)

const (
	activityMinutes = 5
	msPerMinute     = 60_000
)

// activity counts the new entries of rooms by minute of log time. It is only in memory, and no command reads it.
type activity struct {
	mu      sync.Mutex
	newest  int64 // the only minute whose counts still change
	minutes [activityMinutes]activeMinute
}

type activeMinute struct {
	minute  int64
	entries map[RoomKey]uint32
}

// add counts the entries of a batch.
func (a *activity) add(drafts []*draft, now int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now/msPerMinute < a.newest { // Log time was corrected.
		clear(a.minutes[:])
	}
	a.newest = now / msPerMinute
	m := &a.minutes[a.newest%activityMinutes]
	if m.minute != a.newest || m.entries == nil {
		*m = activeMinute{a.newest, map[RoomKey]uint32{}}
	}
	for _, d := range drafts {
		if len(d.entries) > 0 && d.key.IsRoom() {
			m.entries[d.key] += uint32(len(d.entries))
		}
	}
}

// forgetRecentEntries removes the counts of a deleted namespace. It replaces the maps, since readers use those
// of past minutes without the lock.
func (s *Store) forgetRecentEntries(ns string) {
	a := &s.activity
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range a.minutes {
		kept := maps.Clone(a.minutes[i].entries)
		maps.DeleteFunc(kept, func(k RoomKey, _ uint32) bool { return k.NS == ns })
		a.minutes[i].entries = kept
	}
}

// RecentEntries returns how many entries the rooms of a namespace got in this minute and the four before it, by room id.
// It counts only what this process has applied, and may name deleted rooms.
func (s *Store) RecentEntries(ns string) map[string]uint64 {
	a := &s.activity
	a.mu.Lock()
	minutes := a.minutes
	newest := &minutes[a.newest%activityMinutes]
	newest.entries = maps.Clone(newest.entries)
	a.mu.Unlock()
	oldest := s.Now()/msPerMinute - activityMinutes + 1
	out := map[string]uint64{}
	for _, m := range minutes {
		if m.minute < oldest {
			continue
		}
		for k, n := range m.entries {
			if k.NS == ns {
				out[k.Room] += uint64(n)
			}
		}
	}
	return out
}
