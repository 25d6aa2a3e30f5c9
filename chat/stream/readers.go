package stream

import (
	"encoding/json"
	"hash/crc32"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/storage"
)

// place is a position in one writer's text. Two processes of a bot can write different texts for the same message.
type place struct {
	Offset uint   `json:"offset"`
	CRC    uint32 `json:"crc,omitempty"` // CRC-32 of the text before Offset
}

// after returns the place at the end of a text that begins at p.
func (p place) after(text []byte) place {
	return place{Offset: p.Offset + uint(len(text)), CRC: crc32.Update(p.CRC, crc32.IEEETable, text)}
}

// showLocked adds a checked piece to the text for readers, unless the piece continues another text.
func (s *Service) showLocked(st *stream, at place, piece []byte) {
	added, fits := newPart(st.shown, at.Offset, piece)
	continues := fits && at.CRC == st.crcBefore(at.Offset)
	if continues && s.shownBytes.Fits(st.room.NS, len(added), maxBytes) {
		st.shown = append(st.shown, added...)
		st.shownCRC = crc32.Update(st.shownCRC, crc32.IEEETable, added)
		s.shownBytes.Add(st.room.NS, len(added))
		s.toDeliver.addLocked(st)
	}
}

// crcBefore returns the CRC of the shown text before offset. Only a repeated piece begins before the end.
func (st *stream) crcBefore(offset uint) uint32 {
	if offset == uint(len(st.shown)) {
		return st.shownCRC
	}
	return crc32.ChecksumIEEE(st.shown[:offset])
}

func (s *Service) deliverAll(streams map[*stream]bool) {
	for st := range streams {
		if s.openMessage(st.room, st.seq) == nil { // if this node is only behind, the next piece or sweep tries again
			continue
		}
		s.mu.Lock()
		offset, text := st.delivered, st.shown[st.delivered:]
		st.delivered = len(st.shown)
		s.mu.Unlock()
		if len(text) > 0 {
			s.cfg.Deliver(st.piece(offset, text))
		}
	}
}

func (st *stream) piece(offset int, text []byte) *publish.Piece {
	payload, _ := json.Marshal(struct {
		Seq    uint64 `json:"seq"`
		Offset int    `json:"offset"`
		Text   string `json:"text"`
	}{st.seq, offset, string(text)})
	return &publish.Piece{Room: st.room, Seq: st.seq, Payload: payload}
}

// EachOpen calls f with the text so far of each stream in a room, for a new reader, until f returns false.
func (s *Service) EachOpen(room storage.RoomKey, f func(*publish.Piece) (more bool)) {
	texts := map[*stream][]byte{}
	s.mu.Lock()
	for _, st := range s.rooms[room] {
		texts[st] = st.shown[:st.delivered]
	}
	s.mu.Unlock()
	for st, text := range texts {
		if len(text) > 0 && s.openMessage(room, st.seq) != nil && !f(st.piece(0, text)) {
			return
		}
	}
}

// ShownText returns the text that readers may see of an open stream.
func (s *Service) ShownText(room storage.RoomKey, seq uint64) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st := s.rooms[room][seq]; st != nil {
		return string(st.shown)
	}
	return ""
}
