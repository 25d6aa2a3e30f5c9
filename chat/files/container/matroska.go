package container

import (
	"encoding/binary"
	"math/bits"
)

// Elements of Matroska and WebM (RFC 9559).
const (
	idSegment    = 0x18538067
	idCluster    = 0x1f43b675
	idTracks     = 0x1654ae6b
	idTrackEntry = 0xae
	idTrackType  = 0x83
	idTags       = 0x1254c367
	idVoid       = 0xec

	trackVideo = 1
	trackAudio = 2
)

// parseMatroska empties the tags. It enters a parent by reading on after its header, so a parent may have an unknown size, as in
// the recordings of browsers.
func (p *parser) parseMatroska() {
	const longestHeader = 12
	for s := p.all; s.size() >= longestHeader && p.err == nil; {
		id, _ := p.variableNumber(&s)
		size, width := p.variableNumber(&s)
		size &^= 1 << (7 * width) // the marker of the width
		isUnknown := size == 1<<(7*width)-1
		content := span{s.at, min(s.at+size, s.end)}
		switch {
		case id == idSegment, id == idTracks, id == idTrackEntry, id == idCluster && isUnknown:
			continue
		case isUnknown:
			p.fail()
		case id == idTrackType && size == 1:
			kind := p.number(&content, 1)
			p.hasPictures, p.hasSound = p.hasPictures || kind == trackVideo, p.hasSound || kind == trackAudio
		case id == idTags && content.size() >= 9: // the element stays, since an index points to it
			p.overwrite(content, binary.BigEndian.AppendUint64([]byte{idVoid}, uint64(1<<56|(content.size()-9))), 0)
		}
		s.at = content.end
	}
	if !p.hasSound && !p.hasPictures {
		p.fail()
	}
}

// variableNumber consumes a number of EBML, and returns it with its marker, and its width in bytes.
func (p *parser) variableNumber(s *span) (v, width int64) {
	first := p.take(s, 1)[0]
	if first == 0 {
		p.fail()
		return 0, 1
	}
	width = int64(bits.LeadingZeros8(first))
	return int64(first)<<(8*width) | p.number(s, width), width + 1
}
