package container

import "encoding/binary"

// Tags of TIFF, Exif and DNG.
const (
	tagStripOffsets = 0x0111
	tagSubIFDs      = 0x014a
	tagThumbnail    = 0x0201
	tagXMP          = 0x02bc
	tagIPTC         = 0x83bb
	tagPhotoshop    = 0x8649
	tagExif         = 0x8769
	tagGPS          = 0x8825

	tiffEntryBytes = 12
	maxDirectories = 1024
)

// tiffTypeBytes has the size of a value by its type.
var tiffTypeBytes = [...]int64{1: 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4}

// tiff walks the directories of a TIFF file. The raw photos of phones (DNG) have this format.
type tiff struct {
	*parser

	order binary.ByteOrder
	seen  map[int64]bool
}

// tiffEntry is one tag of a directory.
type tiffEntry struct {
	tag   uint16
	value span
}

func (p *parser) parseTIFF(isLittleEndian bool) {
	p.hasPictures = true
	t := tiff{parser: p, order: binary.BigEndian, seen: map[int64]bool{}}
	if isLittleEndian {
		t.order = binary.LittleEndian
	}
	t.cleanDirectories(t.offset(&span{4, 8}))
}

func (t tiff) offset(s *span) int64 { return int64(t.order.Uint32(t.take(s, 4))) }

// directory returns the entries of a directory, and its span without the offset of the next one.
func (t tiff) directory(at int64) (entries []tiffEntry, all span) {
	s := span{at, t.all.end}
	for count := t.order.Uint16(t.take(&s, 2)); count > 0 && t.err == nil; count-- {
		b := t.take(&s, tiffEntryBytes)
		size := int64(0)
		if kind := int(t.order.Uint16(b[2:])); kind < len(tiffTypeBytes) {
			size = tiffTypeBytes[kind] * int64(t.order.Uint32(b[4:]))
		}
		start := s.at - 4
		if size > 4 {
			start = int64(t.order.Uint32(b[8:]))
		}
		entries = append(entries, tiffEntry{t.order.Uint16(b), span{start, start + size}})
	}
	return entries, span{at, s.at}
}

// cleanDirectories cleans a directory, its children and those that follow it.
func (t tiff) cleanDirectories(at int64) {
	for at != 0 && !t.seen[at] && t.err == nil {
		if t.seen[at] = true; len(t.seen) > maxDirectories {
			t.fail()
		}
		entries, all := t.directory(at)
		for _, e := range entries {
			t.cleanEntry(e)
		}
		at = t.offset(&span{all.end, t.all.end})
	}
}

func (t tiff) cleanEntry(e tiffEntry) {
	switch e.tag {
	case tagSubIFDs, tagExif:
		for e.value.size() >= 4 && t.err == nil {
			t.cleanDirectories(t.offset(&e.value))
		}
	case tagGPS:
		if at := t.offset(&e.value); at != 0 {
			entries, all := t.directory(at)
			for _, gps := range entries {
				if gps.value.size() > 4 {
					t.overwrite(gps.value, nil, 0)
				}
			}
			t.overwrite(all, nil, 0) // a directory without entries
		}
	case tagXMP:
		t.overwrite(e.value, emptyXMP, ' ')
	case tagIPTC, tagPhotoshop:
		t.overwrite(e.value, nil, 0)
	case tagStripOffsets, tagThumbnail:
		if e.value.size() == 4 {
			t.cleanPreview(span{t.offset(&e.value), t.all.end})
		}
	}
}

// cleanPreview overwrites the Exif, XMP and IPTC segments of a JPEG inside the file. It ignores other data.
func (t tiff) cleanPreview(s span) {
	const soi, app0, exif, iptc, app15 = 0xffd8, 0xffe0, 0xffe1, 0xffed, 0xffef
	if s.size() < 2 || t.number(&s, 2) != soi {
		return
	}
	for s.size() >= 4 && t.err == nil {
		marker, length := t.number(&s, 2), t.number(&s, 2)-2
		if marker < app0 || marker > app15 || length < 0 {
			return
		}
		if marker == exif || marker == iptc {
			t.overwrite(span{s.at, s.at + length}, nil, 0)
		}
		s.at += length
	}
}
