package picture

import (
	"bytes"
	"encoding/binary"
	"errors"
	"image"
	"io"
	"slices"
)

// Markers of JPEG (ITU-T T.81, table B.1).
const (
	markerTEM   = 0x01
	markerSOF0  = 0xc0
	markerSOF2  = 0xc2
	markerRST0  = 0xd0
	markerRST7  = 0xd7
	markerSOI   = 0xd8
	markerEOI   = 0xd9
	markerSOS   = 0xda
	markerJFIF  = 0xe0 // APP0, the first marker of metadata
	markerExif  = 0xe1
	markerICC   = 0xe2
	markerAdobe = 0xee
)

const (
	iccPrefix = "ICC_PROFILE\x00"
	// maxPreviewProfile limits the colour profile that a preview takes over. Those of phones have less than 1 KiB.
	maxPreviewProfile = 4 << 10
)

// cleanJPEG copies the segments of the first image in a JPEG file.
func (c *cleaner) cleanJPEG() error {
	start, err := c.next(2)
	if err != nil {
		return err
	}
	if start[0] != 0xff || start[1] != markerSOI {
		return damaged("it does not begin like a JPEG")
	}
	c.write(start)
	for inScan := false; ; {
		marker, err := c.nextMarker(inScan)
		switch {
		case err != nil:
			return err
		case marker == markerEOI, marker == markerSOI: // the next image may follow one that lacks its end marker
			c.write([]byte{0xff, markerEOI})
			return nil
		case marker < markerSOF0:
			return damaged("it has a marker that JPEG does not define")
		}
		length, err := c.next(2)
		if err != nil {
			return err
		}
		n := int(binary.BigEndian.Uint16(length)) - 2
		if n < 0 {
			return damaged("a segment has an invalid length")
		}
		body, err := c.next(n)
		if err != nil {
			return err
		}
		if marker <= markerSOF2 && len(body) >= 5 {
			c.stored = image.Pt(int(binary.BigEndian.Uint16(body[3:])), int(binary.BigEndian.Uint16(body[1:])))
		}
		if marker < markerJFIF {
			c.write(segmentHeader(marker, body), body)
		} else if kept := c.keptMetadata(marker, body); kept != nil {
			c.write(segmentHeader(marker, kept), kept)
		}
		inScan = marker == markerSOS
		c.hasPixels = c.hasPixels || inScan
	}
}

func segmentHeader(marker byte, body []byte) []byte {
	return binary.BigEndian.AppendUint16([]byte{0xff, marker}, uint16(len(body)+2))
}

// nextMarker returns the next marker that begins a segment, or begins or ends an image. In a scan it copies the bytes
// before that marker. Elsewhere they are padding, which decoders skip too.
func (c *cleaner) nextMarker(inScan bool) (byte, error) {
	w := io.Discard
	if inScan {
		w = c.out
	}
	for {
		n, hasTrailer, err := c.scanAhead(inScan)
		if err == nil {
			err = c.pass(w, int64(n))
		}
		switch {
		case err != nil:
			return 0, err
		case hasTrailer:
			return markerEOI, nil
		case n > 0:
			continue
		}
		b, err := c.in.Peek(2)
		if err != nil {
			return 0, err
		}
		switch marker := b[1]; {
		case belongsToScan(marker): // the pair was split by the end of the buffer
			err = c.pass(w, 2)
		case marker == 0xff: // a fill byte
			err = c.pass(io.Discard, 1)
		default:
			return marker, c.pass(io.Discard, 2)
		}
		if err != nil {
			return 0, err
		}
	}
}

// scanAhead returns how many of the next bytes are no marker, and whether a trailer follows them.
func (c *cleaner) scanAhead(inScan bool) (n int, hasTrailer bool, err error) {
	b, err := c.in.Peek(max(c.in.Buffered(), 2*trailerBytes))
	if err != nil && (len(b) == 0 || !errors.Is(err, io.EOF)) {
		return 0, false, err
	}
	if n = scanBytes(b); err == nil && n > len(b)-trailerBytes { // a trailer could begin in the last bytes
		n = scanBytes(b[:len(b)-trailerBytes])
	}
	if at := trailerAt(b[:min(len(b), n+trailerBytes)]); inScan && at >= 0 && at <= n {
		return at, true, nil
	}
	return n, false, nil
}

// trailerBytes is the length of the signature that trailerAt finds.
const trailerBytes = 16

// trailerAt returns where the data of a Samsung phone or a video begins, or -1. In panoramas it follows the pixels without an end
// marker. Samsung's data begins with two zeros, a type, and a name after its length in four bytes.
func trailerAt(b []byte) int {
	isName := func(s []byte) bool {
		return !slices.ContainsFunc(s, func(c byte) bool { return c != '_' && isNoLetter(rune(c)) })
	}
	for at := 0; ; at++ {
		i := bytes.Index(b[at:], []byte{0, 0})
		if at += i; i < 0 || len(b)-at < trailerBytes {
			return -1
		}
		if s := b[at:]; string(s[4:8]) == "ftyp" || s[4] >= 8 && string(s[5:8]) == "\x00\x00\x00" && isName(s[8:trailerBytes]) {
			return at
		}
	}
}

// scanBytes returns how many bytes at the start of b certainly belong to a scan.
func scanBytes(b []byte) int {
	for n := 0; ; n += 2 {
		i := bytes.IndexByte(b[n:], 0xff)
		if i < 0 {
			return len(b)
		}
		if n += i; n+1 == len(b) || !belongsToScan(b[n+1]) {
			return n
		}
	}
}

// belongsToScan reports whether a scan continues after 0xff and this byte.
func belongsToScan(marker byte) bool {
	return marker <= markerTEM || marker >= markerRST0 && marker <= markerRST7
}

// keptMetadata returns what remains of a comment or an application's segment; nil = nothing.
func (c *cleaner) keptMetadata(marker byte, body []byte) []byte {
	begins := func(prefix string) bool { return bytes.HasPrefix(body, []byte(prefix)) }
	switch {
	case marker == markerJFIF && begins("JFIF\x00") && len(body) >= 14:
		return slices.Concat(body[:12], []byte{0, 0}) // version and density, and a thumbnail of 0 by 0 pixels
	case marker == markerExif && begins(exifPrefix) && c.noteOrientation(body):
		return append([]byte(exifPrefix), c.orientation.exif()...)
	case marker == markerICC && begins(iccPrefix):
		c.hasProfile = true
		// A profile in one segment is number 1 of 1. Its header has the colour space at offset 16.
		if begins(iccPrefix+"\x01\x01") && len(body) >= 34 && len(body) <= maxPreviewProfile && string(body[30:34]) == "RGB " {
			c.profile = append(segmentHeader(marker, body), body...)
		}
		return body
	case marker == markerAdobe && begins("Adobe") && len(body) >= 12:
		return body[:12] // says whether the colours are RGB, YCbCr, CMYK or YCCK
	}
	return nil
}
