package cdn

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	// A cache adds up to 2 s, so a message reaches the screen within 4 s.
	pollEvery = 1500 * time.Millisecond

	// Limits of the compressed responses. With its headers, a poll takes under 3 kB a second.
	updatesBytes = 3200
	firstBytes   = 16 << 10
	maxPinBytes  = 8 << 10 // uncompressed

	maxMembersRead = 500 // The staff of a room with more members is not listed.
	staffEvery     = 5 * time.Second
)

// Recent is what a guest's screen shows of a room. DESIGN.md says how a viewer applies it.
type Recent struct {
	Room   string `json:"room"`
	Time   int64  `json:"time" doc:"when the node built the response, in ms since the epoch"`
	PollMS int64  `json:"poll_ms" doc:"ms until the next poll"`

	Generation string `json:"generation" doc:"changes after a restore, and when the room is created again"`
	Position   uint64 `json:"position" doc:"rises with each write of the cluster; ignore a response with a lower one"`
	Erased     uint64 `json:"erased" doc:"a first page with a lower position may show text that has been erased"`

	Head    uint64 `json:"head" doc:"seq of the newest entry"`
	First   uint64 `json:"first" doc:"retention has removed the messages before this seq"`
	After   uint64 `json:"after" doc:"the response covers all deletions and edits after this seq"`
	Skipped uint64 `json:"skipped,omitempty" doc:"seq of the newest message that did not fit in the response"`

	Messages []json.RawMessage `json:"messages" doc:"new and edited messages in their current form, oldest first"`
	Deleted  []uint64          `json:"deleted,omitempty" doc:"seqs of the messages to remove from the screen"`

	Frozen    bool   `json:"frozen,omitempty"`
	SlowMode  int64  `json:"slow_mode,omitempty" doc:"minimal seconds between two messages of a viewer"`
	MaxLength uint32 `json:"max_length,omitempty" doc:"the most characters of a message's text; absent = no limit"`

	EditWindow int64 `json:"edit_window,omitempty" doc:"seconds for a viewer to delete; absent = no limit"`

	calls.RaidSettings
	Cleared *calls.ClearedRange `json:"cleared,omitempty" doc:"the range of the newest mod.clear"`

	Extras string          `json:"extras" doc:"changes with pin and staff, which only the first page contains"`
	Pin    json.RawMessage `json:"pin,omitempty" doc:"the newest pinned message, unless it is larger than 8 KiB"`
	Staff  []uint16        `json:"staff,omitempty" doc:"the low 16 bits of the FNV-1a hash of each moderator's id"`

	Viewers uint64   `json:"viewers" doc:"connected users, plus an estimate of the viewers who poll"`
	Share   float64  `json:"share" doc:"the share of the viewers who report and cheer, from 0 to 1"`
	Cheers  []Cheers `json:"cheers,omitempty" doc:"the cheers of the last seconds"`
}

// build reads a response from the store.
func (s *Service) build(ctx context.Context, r *room, isFirst bool) (*Response, error) {
	revision := s.cfg.Store.Revision() // first, so that all later reads contain its changes
	state, err := s.publicRoom(ctx, r.key.Room)
	if err != nil {
		return nil, err
	}
	recent := &Recent{
		Room: r.key.Room, Time: s.cfg.Store.Now(), PollMS: pollEvery.Milliseconds(),
		Generation: strconv.FormatInt(revision.Era, 36) + "." + strconv.FormatInt(state.Made, 36),
		Position:   revision.Index, Erased: min(s.lastErasure(r.key.Room), revision.Index),
		Head: state.Head.Seq, First: state.Head.First,
		Frozen: state.Frozen, SlowMode: state.Slow, MaxLength: state.MaxLength,
		EditWindow:   s.cfg.Store.Rules(r.key.NS).EditWindow,
		RaidSettings: calls.RaidSettingsOf(state), Cleared: calls.ClearedRangeOf(state),
		Viewers: s.cfg.Connected(r.key),
	}
	s.mu.Lock()
	recent.Viewers += r.audience.count
	recent.Share, recent.Cheers = r.audience.share(), r.cheers.since(recent.Time-cheersKept.Milliseconds())
	s.mu.Unlock()

	w := &window{store: s.cfg.Store, room: state, now: recent.Time, isFirst: isFirst}
	if err := s.addExtras(recent, r, w); err != nil {
		return nil, s.cfg.Calls.StoreError(err)
	}
	if err := w.read(); err != nil {
		return nil, s.cfg.Calls.StoreError(err)
	}
	limit := updatesBytes
	if isFirst {
		limit = firstBytes
	}
	compressed, err := w.fill(recent, limit)
	if err != nil {
		return nil, s.cfg.Calls.StoreError(err)
	}
	return &Response{Recent: recent, Gzip: compressed}, nil
}

// addExtras adds the pin and the staff to a first page, and their version to each response. They seldom change, and
// would take much of each poll's bytes.
func (s *Service) addExtras(recent *Recent, r *room, w *window) error {
	staff, err := s.staffOf(r, w.room)
	if err != nil {
		return err
	}
	var pin json.RawMessage
	if pins := s.cfg.Calls.ReadablePins(w.room); len(pins) > 0 {
		if pin, err = w.pinnedMessage(pins[0]); err != nil {
			return err
		}
	}
	version := fnv.New32a()
	_, _ = fmt.Fprint(version, staff, string(pin)) // a hash accepts everything
	recent.Extras = strconv.FormatUint(uint64(version.Sum32()), 36)
	if w.isFirst {
		recent.Pin, recent.Staff = pin, staff
	}
	return nil
}

// staffOf returns short hashes instead of ids, because guests may not list members. A viewer whose id has one of the
// hashes asks for their role, so that the other viewers need not.
func (s *Service) staffOf(r *room, state *storage.Room) ([]uint16, error) {
	s.mu.Lock()
	staff, isFresh := r.staff, clock.Since(r.staffAt) < staffEvery
	s.mu.Unlock()
	if isFresh {
		return staff, nil
	}
	if state.Members > maxMembersRead {
		return nil, nil
	}
	members, err := s.cfg.Store.Members(r.key, "", maxMembersRead)
	if err != nil {
		return nil, err
	}
	staff = nil
	for _, m := range members {
		if m.Role == command.RoleOwner || m.Role == command.RoleOperator {
			hash := fnv.New32a()
			_, _ = hash.Write([]byte(m.User))
			staff = append(staff, uint16(hash.Sum32())) //nolint:gosec // the low bits are meant
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r.staff, r.staffAt = staff, clock.Now()
	return staff, nil
}
