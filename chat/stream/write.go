package stream

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	// maxHeld limits the text that the filter reads again for each piece. After a longer word, readers wait for the end.
	maxHeld = 4096
	// crowdedPieces limits the streams of a crowded room that grow in one interval. The others take turns.
	crowdedPieces = 2
)

// Publish takes the payload of a room's topic stream. It does not block.
func (s *Service) Publish(id auth.Identity, room storage.RoomKey, payload []byte) error {
	var piece struct {
		Seq    uint64 `json:"seq"`
		Offset *uint  `json:"offset"`
		Text   string `json:"text"`
	}
	if rpc.Params(payload, &piece) != nil || piece.Seq == 0 {
		return problem.New(problem.BadPayload, `A piece must be like {"seq":42,"offset":0,"text":"Hel"}; the call stream.start returns the seq.`)
	}
	_, err := s.write(id, room, piece.Seq, piece.Offset, []byte(piece.Text))
	return err
}

// write adds text at an offset, or without one at the end.
func (s *Service) write(id auth.Identity, room storage.RoomKey, seq uint64, offset *uint, text []byte) (*stream, error) {
	if err := s.mayContinue(id, room, seq); err != nil {
		return nil, err
	}
	state, err := s.cfg.Store.Room(room)
	if err != nil {
		return nil, s.cfg.Calls.StoreError(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.streamLocked(room, seq)
	src := st.source
	if src != nil && src.refusal != nil {
		return nil, src.refusal
	}
	if src == nil || offset != nil && *offset == 0 {
		src = &source{writer: id}
	}
	if offset != nil {
		var fits bool
		if text, fits = newPart(src.text, *offset, text); !fits {
			return nil, problem.New(problem.Conflict, "The piece does not fit the %d bytes that this node has; send all text from offset 0.", len(src.text))
		}
	}
	if bad := s.cfg.Calls.CheckSize(len(src.text) + len(text)); bad != nil {
		return nil, bad
	}
	if state != nil && state.MaxLength > 0 {
		if bad := calls.ProblemOf(state.CheckLength(utf8.RuneCount(src.text) + utf8.RuneCount(text))); bad != nil {
			return nil, bad
		}
	}
	cost := max(0, streamBytes+len(src.text)+len(text)-st.counted)
	if !s.writtenBytes.Fits(id.Namespace, cost, maxBytes) || s.userBytes[id.Login()]+cost > maxUserBytes {
		return nil, problem.New(problem.Limit, "Open streams hold too much text; end some, or give this text to stream.end.")
	}
	s.countLocked(id, cost)
	st.counted += cost
	src.text, st.source, st.activeAt = append(src.text, text...), src, clock.Now()
	s.toCheck.addLocked(st)
	return st, nil
}

// newPart returns what a piece adds to a text. A piece does not fit after a gap, or if it repeats other bytes.
func newPart(have []byte, offset uint, piece []byte) (added []byte, fits bool) {
	if offset > uint(len(have)) {
		return nil, false
	}
	n := min(len(have[offset:]), len(piece))
	return piece[n:], bytes.HasPrefix(have[offset:], piece[:n])
}

func (s *Service) countLocked(writer auth.Identity, size int) {
	login := writer.Login()
	s.writtenBytes.Add(writer.Namespace, size)
	if s.userBytes[login] += size; s.userBytes[login] == 0 {
		delete(s.userBytes, login)
	}
}

// mayStream refuses guests, and writers whose pieces would pass by a before-send hook.
func (s *Service) mayStream(id auth.Identity, room storage.RoomKey) error {
	if err := guest.Refuse(id, "stream messages"); err != nil {
		return err
	}
	if s.hasHook(room) && !slices.Contains(s.cfg.Store.Rules(room.NS).StreamWriters, id.User) {
		return problem.New(problem.Forbidden, "A hook checks the messages of this room; send a whole message, or ask an admin to add %s to stream_writers.", id.User)
	}
	return nil
}

// hasHook reports whether a hook checks the messages of a room.
func (s *Service) hasHook(room storage.RoomKey) bool {
	return s.cfg.Before.AppliesTo(&command.Append{Room: room, Type: storage.TypeText})
}

func (s *Service) mayContinue(id auth.Identity, room storage.RoomKey, seq uint64) error {
	if bad := s.cfg.Calls.Access().MayWriteLive(id, room); bad != nil {
		return bad
	}
	if e := s.openMessage(room, seq); e == nil || e.User != id.User {
		return problem.New(problem.NotFound, "Message %d is no open stream of yours; stream.get shows how it has ended.", seq)
	}
	return s.mayStream(id, room)
}

func (s *Service) checkAll(streams map[*stream]bool) {
	counts, isCrowded := map[storage.RoomKey]int{}, map[storage.RoomKey]bool{}
	for st := range streams { // in a random order
		if counts[st.room]++; counts[st.room] == crowdedPieces+1 {
			isCrowded[st.room] = s.cfg.IsCrowded(st.room)
		}
		if !isCrowded[st.room] {
			s.check(st)
			continue
		}
		s.mu.Lock()
		s.toCheck.addLocked(st)
		s.mu.Unlock()
	}
}

// check filters the new text of a stream, and passes it to all nodes.
func (s *Service) check(st *stream) {
	s.mu.Lock()
	src, text := st.source, ""
	if src != nil && src.held <= maxHeld {
		text = string(src.text[src.checked:])
	}
	s.mu.Unlock()
	if src == nil || s.mayContinue(src.writer, st.room, st.seq) != nil {
		return
	}
	masked, used, refusal := s.cfg.Calls.FilterGrowing(src.writer, st.room, text)
	s.mu.Lock()
	defer s.mu.Unlock()
	if src.refusal = refusal; refusal != nil || st.source != src {
		return
	}
	s.showLocked(st, src.masked, []byte(masked))
	s.sendLocked(st, src.masked, masked, false)
	src.checked, src.masked, src.held = src.checked+used, src.masked.after([]byte(masked)), max(src.held, len(text)-used)
}
