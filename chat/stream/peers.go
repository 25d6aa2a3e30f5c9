package stream

import (
	"encoding/json"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// maxFrameText keeps a frame below the limit of the peer link, even if JSON escapes each byte.
const maxFrameText = 8 << 10

// frame is a piece between nodes. Frames can be lost, so a node that sees a gap asks for the rest.
type frame struct {
	place
	Room     storage.RoomKey `json:"room"`
	Seq      uint64          `json:"seq"`
	Text     string          `json:"text,omitempty"`
	Asks     bool            `json:"asks,omitempty"`   // for the text from Offset on
	IsAnswer bool            `json:"answer,omitempty"` // another node has asked for it, so it does not show that the writer is there
}

func (s *Service) sendFrameLocked(f frame) {
	data, _ := json.Marshal(f)
	s.frames++
	s.cfg.SendPeers(strconv.FormatUint(s.frames, 10), data) // a frame with the same slot would replace it
}

// sendLocked also sends an empty piece, which shows the leader that the writer is still there.
func (s *Service) sendLocked(st *stream, at place, piece string, isAnswer bool) {
	for {
		part := text.FirstBytes(piece, maxFrameText)
		s.sendFrameLocked(frame{Room: st.room, Seq: st.seq, place: at, Text: part, IsAnswer: isAnswer})
		at, piece = at.after([]byte(part)), piece[len(part):]
		if piece == "" || part == "" {
			return
		}
	}
}

func (s *Service) askLocked(st *stream) {
	if clock.Since(st.askedAt) >= time.Second && s.shownBytes.Fits(st.room.NS, maxFrameText, maxBytes) {
		st.askedAt = clock.Now()
		s.sendFrameLocked(frame{Room: st.room, Seq: st.seq, place: place{Offset: uint(len(st.shown))}, Asks: true})
	}
}

// Receive takes a frame of another node. It does not block.
func (s *Service) Receive(data []byte) {
	var f frame
	if json.Unmarshal(data, &f) != nil {
		return // a newer version sent it
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.streamLocked(f.Room, f.Seq)
	if f.Asks {
		if f.Offset < uint(len(st.shown)) && utf8.RuneStart(st.shown[f.Offset]) {
			s.sendLocked(st, place{}.after(st.shown[:f.Offset]), string(st.shown[f.Offset:]), true)
		}
		return
	}
	if !f.IsAnswer {
		st.activeAt = clock.Now()
	}
	if f.Offset > uint(len(st.shown)) {
		s.askLocked(st)
	}
	s.showLocked(st, f.place, []byte(f.Text))
}
