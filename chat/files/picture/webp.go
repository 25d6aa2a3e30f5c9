package picture

import (
	"bytes"
	"encoding/binary"
	"image"
	"io"
	"slices"
)

// Sizes and flags of WebP (RFC 9649, section 2).
const (
	webpHeaderBytes  = 12
	chunkHeaderBytes = 8
	canvasBytes      = 10 // the body of VP8X
	frameHeaderBytes = 16 // the start of ANMF, before its chunks
	flagXMP          = 1 << 2
	flagAlpha        = 1 << 4
)

func hasWebPSignature(b []byte) bool {
	return len(b) >= webpHeaderBytes && string(b[:4]) == "RIFF" && string(b[8:12]) == "WEBP"
}

// cleanWebP copies a WebP. The file begins with its length, which a stream cannot correct later. So metadata is
// overwritten with zeros instead of being left out.
func (c *cleaner) cleanWebP() error {
	header, err := c.next(webpHeaderBytes)
	if err != nil {
		return err
	}
	if !hasWebPSignature(header) {
		return damaged("it does not begin like a WebP")
	}
	c.write(header)
	return c.cleanWebPChunks(int64(binary.LittleEndian.Uint32(header[4:]))-4, false)
}

// cleanWebPChunks copies the chunks in the next bytes: those of the file, or of one frame of an animation.
func (c *cleaner) cleanWebPChunks(left int64, inFrame bool) error {
	for left >= chunkHeaderBytes {
		header, err := c.next(chunkHeaderBytes)
		if err != nil {
			return err
		}
		name, size := string(header[:4]), int64(binary.LittleEndian.Uint32(header[4:]))
		if left -= chunkHeaderBytes; size > left {
			return damaged("a chunk has an invalid length")
		}
		if err := c.cleanWebPChunk(name, size, inFrame); err != nil {
			return err
		}
		padding := min(size%2, left-size) // some programs do not pad the last chunk
		if err := c.pass(blanker{c.out}, padding); err != nil {
			return err
		}
		left -= size + padding
	}
	return c.pass(blanker{c.out}, left)
}

func (c *cleaner) cleanWebPChunk(name string, size int64, inFrame bool) error {
	switch {
	case name == "VP8 ", name == "VP8L", name == "ALPH", name == "ICCP", name == "ANIM":
		c.hasPixels = c.hasPixels || name == "VP8 " || name == "VP8L"
		c.hasProfile = c.hasProfile || name == "ICCP"
		c.write(chunkHeader(name, size))
		return c.pass(c.out, size)
	case name == "VP8X" && size == canvasBytes:
		canvas, err := c.next(canvasBytes)
		if err == nil {
			c.write(chunkHeader(name, size), []byte{canvas[0] &^ flagXMP}, canvas[1:])
		}
		return err
	case name == "ANMF" && size >= frameHeaderBytes && !inFrame:
		c.write(chunkHeader(name, size))
		if err := c.pass(c.out, frameHeaderBytes); err != nil {
			return err
		}
		return c.cleanWebPChunks(size-frameHeaderBytes, true)
	case name == "VP8X", name == "ANMF":
		return damaged("its canvas or a frame is invalid")
	case name == "EXIF" && size >= int64(len(upright.exif())):
		// The chunk stays also in an upright picture, because VP8X has announced it.
		exif, err := c.next(int(min(size, windowBytes)))
		if err != nil {
			return err
		}
		c.noteOrientation(exif)
		kept := c.orientation.exif()
		c.write(chunkHeader(name, size), kept, blank[len(kept):len(exif)])
		return c.pass(blanker{c.out}, size-int64(len(exif)))
	}
	c.write(chunkHeader("JUNK", size))
	return c.pass(blanker{c.out}, size)
}

func chunkHeader(name string, size int64) []byte {
	return binary.LittleEndian.AppendUint32([]byte(name), uint32(size))
}

// blanker writes a zero for each byte.
type blanker struct{ w io.Writer }

var blank [windowBytes]byte

// Write takes at most windowBytes.
func (b blanker) Write(p []byte) (int, error) { return b.w.Write(blank[:len(p)]) }

// webpFrame is the first frame of a WebP.
type webpFrame struct {
	file   []byte      // a still picture
	at     image.Point // its place on the canvas
	canvas image.Point // zero = the size of the frame
}

// parseFirstFrame makes a still picture of the first frame of a WebP, since the decoder reads no animations. A file
// without such a frame is returned unchanged.
func parseFirstFrame(file []byte) webpFrame {
	chunks := file[min(webpHeaderBytes, len(file)):]
	canvas, frame := findChunk(chunks, "VP8X"), findChunk(chunks, "ANMF")
	if len(canvas) != canvasBytes || len(frame) < frameHeaderBytes {
		return webpFrame{file: file}
	}
	header := make([]byte, canvasBytes)
	copy(header[4:], frame[6:12]) // width and height
	if findChunk(frame[frameHeaderBytes:], "ALPH") != nil {
		header[0] = flagAlpha
	}
	body := slices.Concat([]byte("WEBP"), chunkHeader("VP8X", canvasBytes), header, frame[frameHeaderBytes:])
	return webpFrame{
		file:   append(chunkHeader("RIFF", int64(len(body))), body...),
		at:     image.Pt(2*uint24(frame), 2*uint24(frame[3:])),
		canvas: image.Pt(uint24(canvas[4:])+1, uint24(canvas[7:])+1),
	}
}

// findChunk returns the body of the first complete chunk with a name, or nil.
func findChunk(chunks []byte, name string) []byte {
	for len(chunks) >= chunkHeaderBytes {
		size, rest := int64(binary.LittleEndian.Uint32(chunks[4:])), chunks[chunkHeaderBytes:]
		if size > int64(len(rest)) {
			break
		}
		if bytes.HasPrefix(chunks, []byte(name)) {
			return rest[:size]
		}
		chunks = rest[min(size+size%2, int64(len(rest))):]
	}
	return nil
}

func uint24(b []byte) int { return int(b[0]) | int(b[1])<<8 | int(b[2])<<16 }
