// Package container removes the metadata of videos, HEIF pictures and raw photos, which can hold a location. Their parts refer
// to each other by offsets, so it overwrites metadata and moves no byte. It reads only the structure of a file.
package container

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
)

// ErrUnknown means that the format or the structure of a file is not understood, so its metadata cannot be removed.
var ErrUnknown = errors.New("the structure of the file is not understood")

// Limits of the work for one file. An hour of video needs less than a tenth of them.
const (
	maxReads   = 1 << 22
	maxPatches = 1 << 18
	maxDepth   = 8
	pageBytes  = 4096
)

// File describes a file, and says what to overwrite.
type File struct {
	IsAudio       bool // it has sound and no pictures
	Width, Height int  // of an upright HEIF picture; 0 = unknown

	patches []patch // by offset
}

// span is a part of the file, without the byte at end.
type span struct{ at, end int64 }

func (s span) size() int64 { return s.end - s.at }

// patch replaces a span by data, and the rest of it by fill.
type patch struct {
	span
	data []byte
	fill byte
}

// Parse reads the structure of an MP4, QuickTime, 3GP, HEIF, AVIF, WebM, Matroska, TIFF or DNG file. Errors of src are
// returned unchanged.
func Parse(src io.ReaderAt, size int64) (*File, error) {
	p := &parser{src: src, all: span{0, size}}
	switch head := string(p.bytes(span{0, min(size, 12)})); {
	case len(head) < 12:
		p.fail()
	case head[:4] == "\x1a\x45\xdf\xa3":
		p.parseMatroska()
	case head[:4] == "II*\x00", head[:4] == "MM\x00*":
		p.parseTIFF(head[0] == 'I')
	case head[4:] == "ftypcrx ": // the raw photos of Canon need their own boxes
		p.fail()
	default:
		p.parseBoxes()
	}
	if p.err != nil {
		return nil, p.err
	}
	p.IsAudio = p.hasSound && !p.hasPictures
	slices.SortStableFunc(p.patches, func(a, b patch) int { return cmp.Compare(a.at, b.at) })
	return &p.File, nil
}

// HasMetadata reports whether Clean changes anything.
func (f *File) HasMetadata() bool { return len(f.patches) > 0 }

// Clean copies the file that was parsed, without its metadata.
func (f *File) Clean(dst io.Writer, src io.Reader) error {
	buf, patches := make([]byte, 32<<10), f.patches
	for at := int64(0); ; {
		n, err := src.Read(buf)
		part := span{at, at + int64(n)}
		for len(patches) > 0 && patches[0].at < part.end {
			if patches[0].apply(buf, part); patches[0].end > part.end {
				break
			}
			patches = patches[1:]
		}
		if _, err := dst.Write(buf[:n]); err != nil {
			return err
		}
		if at = part.end; errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// apply changes buf, which has a part of the file.
func (p *patch) apply(buf []byte, part span) {
	for at := max(p.at, part.at); at < min(p.end, part.end); at++ {
		if buf[at-part.at] = p.fill; at-p.at < int64(len(p.data)) {
			buf[at-part.at] = p.data[at-p.at]
		}
	}
}

// parser reads a file in pages. After its first error all reads return zeros, and all loops must end.
type parser struct {
	File

	src     io.ReaderAt
	all     span
	err     error
	reads   int
	page    []byte
	pageAt  int64
	patched int64 // sum of the sizes of the patches

	hasSound, hasPictures, hasFragments bool

	dataTracks []int64 // ids of the tracks whose samples must be cleared in the fragments
}

func (p *parser) fail() { p.err = cmp.Or(p.err, ErrUnknown) }

// bytes returns a span of at most pageBytes. The result is valid until the next read.
func (p *parser) bytes(s span) []byte {
	if p.reads++; p.reads > maxReads || s.at < 0 || s.end > p.all.end {
		p.fail()
	}
	if p.err == nil && (s.at < p.pageAt || s.end > p.pageAt+int64(len(p.page))) {
		p.page, p.pageAt = slices.Grow(p.page[:0], pageBytes)[:min(pageBytes, p.all.end-s.at)], s.at
		p.reads += 16 // a system call costs more
		if n, err := p.src.ReadAt(p.page, s.at); n < len(p.page) {
			p.err = err
		}
	}
	if p.err != nil {
		return make([]byte, s.size())
	}
	return p.page[s.at-p.pageAt : s.end-p.pageAt]
}

// take consumes n bytes of a span.
func (p *parser) take(s *span, n int64) []byte {
	if s.size() < n {
		p.fail()
	}
	s.at += n
	return p.bytes(span{s.at - n, s.at})
}

// number consumes a big-endian number of at most 8 bytes.
func (p *parser) number(s *span, n int64) (v int64) {
	for _, b := range p.take(s, n) {
		v = v<<8 | int64(b)
	}
	if v < 0 || v > 1<<56 { // sums of such numbers cannot overflow
		p.fail()
		return 0
	}
	return v
}

// overwrite adds a patch for the part of a span that the file has. data is left out if it does not fit.
func (p *parser) overwrite(s span, data []byte, fill byte) {
	if s.end = min(s.end, p.all.end); s.size() <= 0 {
		return
	}
	if int64(len(data)) > s.size() {
		data = nil
	}
	if p.patched += s.size(); len(p.patches) == maxPatches || p.patched > 2*p.all.end {
		p.fail()
		return
	}
	p.patches = append(p.patches, patch{s, bytes.Clone(data), fill})
}
