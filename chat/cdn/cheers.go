package cdn

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/madang-chat/madang/storage"
)

const (
	cheersKept      = 4 * time.Second // longer than the time between two responses that a viewer sees
	maxCheerNames   = 3               // of one second
	cheersPerOrigin = 4               // a second
)

// Cheers are the most frequent cheers of one second.
type Cheers struct {
	Time   int64             `json:"time" doc:"the end of that second, in ms since the epoch"`
	Counts map[string]uint64 `json:"counts" doc:"by the name of the cheer"`
}

type cheers struct {
	recent   []Cheers           // oldest first; responses share its elements
	byOrigin map[netip.Addr]int // cheers that this node has counted in this second
}

// since returns the cheers after a log time.
func (c *cheers) since(time int64) []Cheers {
	for len(c.recent) > 0 && c.recent[0].Time <= time {
		c.recent = c.recent[1:]
	}
	return c.recent
}

// allow counts a cheer of an address, unless the address has used its share of this second.
func (c *cheers) allow(origin netip.Addr) bool {
	if c.byOrigin == nil {
		c.byOrigin = map[netip.Addr]int{}
	}
	c.byOrigin[origin]++
	return c.byOrigin[origin] <= cheersPerOrigin
}

// AddCheers takes the cheers that all nodes have counted in the last second. It does not block.
func (s *Service) AddCheers(byRoom map[storage.RoomKey]map[string]uint64) {
	now := s.cfg.Store.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, counts := range byRoom {
		r := s.rooms[k.Room]
		if r == nil || r.key != k {
			continue
		}
		names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
		second := Cheers{Time: now, Counts: map[string]uint64{}}
		for _, name := range names[:min(len(names), maxCheerNames)] {
			second.Counts[name] = counts[name]
		}
		r.cheers.recent = append(r.cheers.since(now-cheersKept.Milliseconds()), second)
	}
}
