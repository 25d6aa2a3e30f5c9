package transfer

import (
	"errors"
	"time"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// HistoryOverhead is about the number of bytes by which a stored entry can exceed its line in a history.
const HistoryOverhead = 200

// ImportLimits says how much history each room of a namespace keeps.
type ImportLimits struct {
	Oldest  int64  `json:"oldest,omitempty" doc:"retention deletes entries before this time, in ms since the epoch"`
	Entries uint64 `json:"entries,omitempty" doc:"entries that a room keeps; absent = all"`
	Bytes   uint64 `json:"bytes,omitempty" doc:"bytes that a room keeps; absent = all"`
}

// RoomSize is how much a room stores.
type RoomSize struct {
	Entries uint64 `json:"entries,omitempty" doc:"stored entries of the room"`
	Bytes   uint64 `json:"bytes,omitempty" doc:"their size"`
}

// Admit adds an entry to the size of its room. It fails if the retention would then delete an entry of that room.
func (l ImportLimits) Admit(room *RoomSize, ts int64, bytes int) error {
	room.Entries, room.Bytes = room.Entries+1, room.Bytes+uint64(bytes)
	switch {
	case l.Oldest > 0 && ts < l.Oldest:
		return errors.New("the retention would delete the entries from before " +
			time.UnixMilli(l.Oldest).UTC().Format(time.DateOnly))
	case l.Entries > 0 && room.Entries > l.Entries:
		return errors.New("the retention would delete entries, because the room would exceed its count")
	case l.Bytes > 0 && room.Bytes > l.Bytes:
		return errors.New("the retention would delete entries, because the room would exceed its bytes")
	}
	return nil
}

// AcceptingLoss returns a service whose imports ignore the retention.
func (s *Service) AcceptingLoss() *Service {
	cfg := s.cfg
	cfg.Retention = nil
	return New(cfg)
}

func (s *Service) importLimits(ns string) ImportLimits {
	var r command.Retention
	if s.cfg.Retention != nil {
		r = s.cfg.Retention(ns)
	}
	l := ImportLimits{Entries: r.Count, Bytes: r.Bytes}
	if r.Age > 0 {
		l.Oldest = max(s.cfg.Store.Now()-r.Age.Milliseconds(), 0)
	}
	return l
}

// sizeOf returns the size of a room, which may be nil.
func sizeOf(room *storage.Room) RoomSize {
	if room == nil {
		return RoomSize{}
	}
	return RoomSize{room.Head.Kept(), room.Head.Total - room.Head.Gone}
}

// lossGuard stops the import of one room before the first entry that would make the retention delete something.
type lossGuard struct {
	limits ImportLimits
	size   RoomSize
}

func (g *lossGuard) admit(ts int64, bytes int) error {
	if err := g.limits.Admit(&g.size, ts, bytes); err != nil {
		return problem.New(problem.Conflict,
			"%v; set a longer retention, or accept the loss with --accept-loss or accept_loss=true.", err)
	}
	return nil
}
