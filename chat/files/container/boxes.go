package container

import (
	"iter"
	"slices"
)

// The boxes of ISO/IEC 14496-12, and the atoms of QuickTime. Outside tracks only known boxes stay, since makers add their own.
var (
	keptInFile  = []string{"ftyp", "styp", "mdat", "wide", "sidx", "ssix", "mfra"}
	keptInMovie = []string{"mvhd", "iods", "pssh", "ctab"}
	// shownTracks are the handlers of tracks that players show or need. Other tracks have data, such as a route.
	shownTracks = []string{"vide", "pict", "auxv", "soun", "text", "sbtl", "subt", "clcp", "tmcd", "sdsm", "odsm"}

	metadataBoxes = []string{"udta", "meta", "XMP_", "free", "skip"}
	parentBoxes   = []string{"mdia", "minf", "traf"}
)

type box struct {
	name   string
	start  int64 // of the header
	span         // the content
	isLast bool  // its size is invalid, so it has the rest of its parent
}

// boxes returns the boxes in a span. A box that is cut off ends with the span.
func (p *parser) boxes(s span) iter.Seq[box] {
	return func(yield func(box) bool) {
		for s.size() >= 8 && p.err == nil {
			b := box{start: s.at}
			size := p.number(&s, 4)
			b.name = string(p.take(&s, 4))
			if size == 1 && s.size() >= 8 {
				size = p.number(&s, 8)
			}
			b.span = span{s.at, b.start + size}
			if b.isLast = b.end < b.at || b.end > s.end; b.isLast {
				b.end = s.end
			}
			if s.at = b.end; p.err != nil || !yield(b) {
				return
			}
		}
	}
}

// find returns the content of the first box at a path, or an empty span.
func (p *parser) find(s span, path ...string) span {
	if len(path) == 0 {
		return s
	}
	for b := range p.boxes(s) {
		if b.name == path[0] {
			return p.find(b.span, path[1:]...)
		}
	}
	return span{}
}

// free turns a box into padding.
func (p *parser) free(b box) {
	p.overwrite(span{b.start + 4, b.start + 8}, []byte("free"), 0)
	p.overwrite(b.span, nil, 0)
}

func (p *parser) parseBoxes() {
	for b := range p.boxes(p.all) {
		switch {
		case b.name == "moov":
			p.cleanMovie(b.span)
		case b.name == "moof":
			p.cleanParent(b.span, 0)
		case b.name == "meta" && p.handlerOf(span{b.at + 4, b.end}) == "pict":
			p.cleanItems(span{b.at + 4, b.end})
		case slices.Contains(keptInFile, b.name):
		case b.isLast && p.hasFragments: // the rest may be fragments after a damaged one
			p.fail()
		default: // also the video of a motion photo, and padding with an older copy of the metadata
			p.free(b)
		}
	}
	p.clearFragments()
	if !p.hasSound && !p.hasPictures {
		p.fail()
	}
}

// handlerOf returns the type in the box hdlr of a span, or "".
func (p *parser) handlerOf(parent span) string {
	s := p.find(parent, "hdlr")
	if s.size() < 12 {
		return ""
	}
	return string(p.take(&s, 12)[8:])
}

func (p *parser) cleanMovie(movie span) {
	p.hasFragments = p.find(movie, "mvex") != span{}
	for b := range p.boxes(movie) {
		switch {
		case b.name == "trak":
			p.cleanTrack(b)
		case b.name == "mvex":
			p.cleanParent(b.span, 0)
		case !slices.Contains(keptInMovie, b.name):
			p.free(b)
		}
	}
}

func (p *parser) cleanTrack(track box) {
	switch handler := p.handlerOf(p.find(track.span, "mdia")); {
	case slices.Contains(shownTracks, handler):
		p.hasSound = p.hasSound || handler == "soun"
		p.hasPictures = p.hasPictures || handler == "vide" || handler == "pict"
		p.cleanParent(track.span, 0)
	case p.hasFragments: // players refuse the fragments of a track that is gone, so only its samples are cleared
		p.dataTracks = append(p.dataTracks, p.trackID(track.span))
		p.clearSamples(p.find(track.span, "mdia", "minf", "stbl"))
		p.cleanParent(track.span, 0)
	default:
		p.clearSamples(p.find(track.span, "mdia", "minf", "stbl"))
		p.free(track)
	}
}

// cleanParent frees the metadata in a track or a fragment.
func (p *parser) cleanParent(parent span, depth int) {
	for b := range p.boxes(parent) {
		if slices.Contains(metadataBoxes, b.name) {
			p.free(b)
		} else if slices.Contains(parentBoxes, b.name) && depth < maxDepth {
			p.cleanParent(b.span, depth+1)
		}
	}
}

// clearSamples overwrites the chunks that a sample table lists.
func (p *parser) clearSamples(table span) {
	offsets, offsetBytes := p.find(table, "stco"), int64(4)
	if offsets == (span{}) {
		offsets, offsetBytes = p.find(table, "co64"), 8
	}
	runs, sizes := p.find(table, "stsc"), p.find(table, "stsz")
	p.take(&offsets, 4) // version and flags
	p.take(&sizes, 4)
	p.take(&runs, 8)
	chunks, eachSize := p.number(&offsets, 4), p.number(&sizes, 4)
	p.take(&sizes, 4)

	// The tables are far apart, so each is read in one pass.
	var counts []int64
	for runs.size() >= 12 && p.err == nil {
		first, samples := p.number(&runs, 4), p.number(&runs, 4)
		if p.take(&runs, 4); chunks > maxPatches || samples > maxReads || len(counts) == 0 && first != 1 {
			p.fail()
			return
		}
		for len(counts) > 0 && int64(len(counts)) < min(first-1, chunks) {
			counts = append(counts, counts[len(counts)-1])
		}
		counts = append(counts, samples)
	}
	var lengths []int64
	for chunk := 0; int64(chunk) < chunks && len(counts) > 0 && p.err == nil; chunk++ {
		samples := counts[min(chunk, len(counts)-1)]
		length := samples * eachSize
		for ; eachSize == 0 && samples > 0 && p.err == nil; samples-- {
			length += p.number(&sizes, 4)
		}
		lengths = append(lengths, length)
	}
	for _, length := range lengths {
		at := p.number(&offsets, offsetBytes)
		p.overwrite(span{at, at + length}, nil, 0)
	}
}
