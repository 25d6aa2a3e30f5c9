package container

import "math/bits"

// Flags of the boxes tfhd and trun (ISO/IEC 14496-12, 8.8.7 and 8.8.8). Most say that a field is present.
const (
	tfhdBaseOffset   = 0x1
	tfhdBeforeSize   = 0x2 | 0x8 // index of the description, and duration
	tfhdSize         = 0x10
	tfhdBaseIsParent = 0x20000

	trunOffset     = 0x1
	trunFirstFlags = 0x4
	trunDuration   = 0x100
	trunSize       = 0x200
	trunAfterSize  = 0x400 | 0x800 // flags, and time of composition
)

// fragmentedTrack is what the movie says about the samples of a track in its fragments.
type fragmentedTrack struct {
	sampleSize int64 // unless a fragment has its own
	isData     bool
}

// trackID returns the id in the header of a track.
func (p *parser) trackID(track span) int64 {
	header := p.find(track, "tkhd")
	if version := p.number(&header, 4) >> 24; version == 1 { // its two times have 64 bits
		p.take(&header, 8)
	}
	p.take(&header, 8)
	return p.number(&header, 4)
}

// skipFields consumes a field of 4 bytes for each flag.
func (p *parser) skipFields(s *span, flags int64) {
	if flags != 0 {
		p.take(s, 4*int64(bits.OnesCount64(uint64(flags))))
	}
}

// fragmentedTracks returns the tracks by id.
func (p *parser) fragmentedTracks() map[int64]fragmentedTrack {
	tracks := map[int64]fragmentedTrack{}
	for b := range p.boxes(p.find(p.all, "moov", "mvex")) {
		if b.name == "trex" {
			p.take(&b.span, 4) // version and flags
			id := p.number(&b.span, 4)
			p.take(&b.span, 8) // index of the description, and duration
			tracks[id] = fragmentedTrack{sampleSize: p.number(&b.span, 4)}
		}
	}
	for _, id := range p.dataTracks {
		tracks[id] = fragmentedTrack{sampleSize: tracks[id].sampleSize, isData: true}
	}
	return tracks
}

// clearFragments overwrites the samples of data tracks in all fragments.
func (p *parser) clearFragments() {
	if len(p.dataTracks) == 0 {
		return
	}
	tracks := p.fragmentedTracks()
	for fragment := range p.boxes(p.all) {
		if fragment.name != "moof" {
			continue
		}
		if fragment.isLast { // the rest may have samples that nothing lists
			p.fail()
		}
		end := fragment.start
		for b := range p.boxes(fragment.span) {
			if b.name == "traf" {
				end = p.clearTrackFragment(b.span, tracks, fragment.start, end)
			}
		}
	}
}

// clearTrackFragment overwrites the samples of a box traf if they are data, and returns their end. The samples
// follow those of the previous box, which end at base, unless the header names another place.
func (p *parser) clearTrackFragment(traf span, tracks map[int64]fragmentedTrack, moofStart, base int64) (end int64) {
	header := p.find(traf, "tfhd")
	flags := p.number(&header, 4)
	track := tracks[p.number(&header, 4)]
	if flags&tfhdBaseOffset != 0 {
		base = p.number(&header, 8)
	} else if flags&tfhdBaseIsParent != 0 {
		base = moofStart
	}
	p.skipFields(&header, flags&tfhdBeforeSize)
	if flags&tfhdSize != 0 {
		track.sampleSize = p.number(&header, 4)
	}
	end = base
	for b := range p.boxes(traf) {
		if b.name != "trun" {
			continue
		}
		samples := p.readRun(b.span, base, end, track.sampleSize)
		if track.isData {
			p.overwrite(samples, nil, 0)
		}
		end = min(samples.end, p.all.end)
	}
	return end
}

// readRun returns the place of the samples of a box trun. Without an offset from base, they begin at next.
func (p *parser) readRun(run span, base, next, sampleSize int64) span {
	flags, count := p.number(&run, 4), p.number(&run, 4)
	if flags&trunOffset != 0 {
		next = base + int64(int32(p.number(&run, 4)))
	}
	if next < 0 || count > maxReads {
		p.fail()
		return span{}
	}
	if flags&trunSize == 0 {
		return span{next, next + count*sampleSize}
	}
	p.skipFields(&run, flags&trunFirstFlags)
	samples := span{next, next}
	for ; count > 0 && p.err == nil; count-- {
		p.skipFields(&run, flags&trunDuration)
		samples.end += p.number(&run, 4)
		p.skipFields(&run, flags&trunAfterSize)
	}
	return samples
}
