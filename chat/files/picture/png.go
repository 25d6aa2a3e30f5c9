package picture

import (
	"encoding/binary"
	"hash/crc32"
	"image"
	"io"
	"math"
	"slices"
	"strings"
)

const (
	pngMagic = "\x89PNG\r\n\x1a\n"
	crcBytes = 4
)

// keptPNGChunks lists the chunks with pixels, colours and animation. Apple's tools write CgBI, and early HDR pictures
// have mDCv and cLLi.
var keptPNGChunks = []string{
	"IHDR", "PLTE", "IDAT", "IEND", "tRNS", "CgBI",
	"gAMA", "cHRM", "sRGB", "iCCP", "sBIT", "cICP", "mDCV", "cLLI", "mDCv", "cLLi", "bKGD", "pHYs",
	"acTL", "fcTL", "fdAT",
}

// cleanPNG copies the chunks of a PNG up to IEND.
func (c *cleaner) cleanPNG() error {
	start, err := c.next(len(pngMagic))
	if err != nil {
		return err
	}
	if string(start) != pngMagic {
		return damaged("it does not begin like a PNG")
	}
	c.write(start)
	for {
		header, err := c.next(8)
		if err != nil {
			return err
		}
		size, name := int64(binary.BigEndian.Uint32(header)), string(header[4:])
		switch {
		case size > math.MaxInt32 || strings.ContainsFunc(name, isNoLetter):
			return damaged("a chunk has an invalid name or length")
		case slices.Contains(keptPNGChunks, name):
			c.hasPixels = c.hasPixels || name == "IDAT"
			c.hasProfile = c.hasProfile || name == "iCCP"
			c.write(header)
			err = c.passPNGChunk(name, size)
		case name == "eXIf":
			err = c.cleanPNGExif(size)
		case name[0] <= 'Z':
			return damaged("it needs a chunk that PNG does not define")
		default:
			err = c.pass(io.Discard, size+crcBytes)
		}
		if err != nil || name == "IEND" {
			return err
		}
	}
}

// passPNGChunk copies the content of a chunk, and records the size of the picture.
func (c *cleaner) passPNGChunk(name string, size int64) error {
	if name == "IHDR" && size >= 8 {
		b, err := c.in.Peek(8)
		if err != nil {
			return err
		}
		c.stored = image.Pt(int(binary.BigEndian.Uint32(b)), int(binary.BigEndian.Uint32(b[4:])))
	}
	return c.pass(c.out, size+crcBytes)
}

func isNoLetter(r rune) bool { return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') }

func (c *cleaner) cleanPNGExif(size int64) error {
	exif, err := c.in.Peek(int(min(size, windowBytes)))
	if err != nil {
		return err
	}
	if c.noteOrientation(exif) {
		c.write(pngChunk("eXIf", c.orientation.exif()))
	}
	return c.pass(io.Discard, size+crcBytes)
}

func pngChunk(name string, body []byte) []byte {
	chunk := slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(len(body))), []byte(name), body)
	return binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE(chunk[4:]))
}
