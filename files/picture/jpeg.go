package picture

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
)

// Markers of JPEG (ITU-T T.81, table B.1).
const (
	markerTEM   = 0x01
	markerSOF0  = 0xc0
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
		b, err := c.buffered()
		if err != nil {
			return 0, err
		}
		if n := scanBytes(b); n > 0 {
			if err := c.pass(w, int64(n)); err != nil {
				return 0, err
			}
			continue
		}
		b, err = c.in.Peek(2)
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
