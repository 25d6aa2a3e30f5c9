package picture

import (
	"bytes"
	"encoding/binary"
	"image"
)

// orientation is the value of the Exif tag Orientation minus one, from 0 to 7.
type orientation uint8

const upright orientation = 0

const (
	exifPrefix     = "Exif\x00\x00"
	tagOrientation = 0x0112
	tiffShort      = 3
	tiffLong       = 4
	tiffEntryBytes = 12
)

// parseOrientation reads the first directory of an Exif block. It returns upright if there is no valid orientation.
func parseOrientation(exif []byte) orientation {
	tiff := bytes.TrimPrefix(exif, []byte(exifPrefix)) // some programs write the prefix of JPEG into PNG and WebP too
	if len(tiff) < 8 {
		return upright
	}
	var order binary.ByteOrder
	switch string(tiff[:4]) {
	case "II*\x00":
		order = binary.LittleEndian
	case "MM\x00*":
		order = binary.BigEndian
	default:
		return upright
	}
	start := int64(order.Uint32(tiff[4:]))
	if start+2 > int64(len(tiff)) {
		return upright
	}
	entries := tiff[start+2:]
	for i := range min(int(order.Uint16(tiff[start:])), len(entries)/tiffEntryBytes) {
		entry := entries[i*tiffEntryBytes:]
		if order.Uint16(entry) != tagOrientation {
			continue
		}
		var value uint32
		switch order.Uint16(entry[2:]) {
		case tiffShort:
			value = uint32(order.Uint16(entry[8:]))
		case tiffLong:
			value = order.Uint32(entry[8:])
		}
		if value >= 1 && value <= 8 {
			return orientation(value - 1)
		}
	}
	return upright
}

// exif returns an Exif block that has only the orientation.
func (o orientation) exif() []byte {
	return []byte{
		'M', 'M', 0, '*', 0, 0, 0, 8, // byte order, and the offset of the directory
		0, 1, // one entry:
		tagOrientation >> 8, tagOrientation & 0xff, 0, tiffShort, 0, 0, 0, 1, 0, byte(o) + 1, 0, 0,
		0, 0, 0, 0, // no further directory
	}
}

// size returns the upright size of a picture that is stored with the size s.
func (o orientation) size(s image.Point) image.Point {
	if o >= 4 {
		return image.Pt(s.Y, s.X)
	}
	return s
}

// apply returns the picture upright. Its bounds must begin at (0, 0).
func (o orientation) apply(src *image.RGBA) *image.RGBA {
	if o == upright {
		return src
	}
	stored := src.Rect.Size()
	mirrorsX := [8]bool{1: true, 2: true, 6: true, 7: true}[o]
	mirrorsY := [8]bool{2: true, 3: true, 5: true, 6: true}[o]
	dst := image.NewRGBA(image.Rectangle{Max: o.size(stored)})
	for y := range stored.Y {
		for x := range stored.X {
			to := image.Pt(x, y)
			if mirrorsX {
				to.X = stored.X - 1 - x
			}
			if mirrorsY {
				to.Y = stored.Y - 1 - y
			}
			to = o.size(to)
			dst.SetRGBA(to.X, to.Y, src.RGBAAt(x, y))
		}
	}
	return dst
}
