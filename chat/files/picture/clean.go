package picture

import (
	"bufio"
	"errors"
	"fmt"
	"image"
	"io"
)

// ErrDamaged means that the structure of a picture is invalid, so that Clean cannot find its metadata.
var ErrDamaged = errors.New("the picture is damaged")

func damaged(why string) error { return fmt.Errorf("%w: %s", ErrDamaged, why) }

// windowBytes is the most that a cleaner looks at in one piece. The longest segment of a JPEG fits.
const windowBytes = 64 << 10

// Clean copies a file without the metadata that can hold a location. JPEG, PNG and WebP keep their pixels, colour
// profile, animation and orientation. Other types are copied unchanged.
//
// Clean reads src to its end, unless it fails. A picture that is cut off within its pixels is copied that far, since
// browsers show it. Errors of src and dst are returned unchanged.
func Clean(dst io.Writer, src io.Reader, contentType string) error {
	_, err := clean(dst, src, contentType)
	return err
}

// appearance has the metadata that says how to show the pixels.
type appearance struct {
	orientation orientation
	profile     []byte      // the whole segment of a JPEG with a small RGB profile; nil = none
	hasProfile  bool        // of any kind
	stored      image.Point // size in the header of a JPEG or PNG, before the orientation
}

// SizeInHeader returns the upright size of a JPEG or PNG without decoding it, or zero.
func SizeInHeader(src io.Reader, contentType string) image.Point {
	if contentType != typeJPEG && contentType != typePNG {
		return image.Point{}
	}
	const maxHeader = 1 << 20
	look, _ := clean(io.Discard, io.LimitReader(src, maxHeader), contentType) // look is zero after an error
	if min(look.stored.X, look.stored.Y) < 1 || max(look.stored.X, look.stored.Y) > maxSide {
		return image.Point{}
	}
	return look.orientation.size(look.stored)
}

// cleaner copies the parts of one picture that are known to hold no location. Its methods return io.EOF only where the
// source has ended without an error. So an interrupted upload never counts as a picture that is cut off.
type cleaner struct {
	in        *bufio.Reader
	out       *bufio.Writer // keeps its first error, which pass and Flush return
	hasPixels bool          // the compressed pixels have begun
	appearance
}

func clean(dst io.Writer, src io.Reader, contentType string) (appearance, error) {
	var walk func(*cleaner) error
	switch contentType {
	case typeJPEG:
		walk = (*cleaner).cleanJPEG
	case typePNG:
		walk = (*cleaner).cleanPNG
	case typeWebP:
		walk = (*cleaner).cleanWebP
	default:
		_, err := io.Copy(dst, src)
		return appearance{}, err
	}
	c := &cleaner{in: bufio.NewReaderSize(src, windowBytes), out: bufio.NewWriterSize(dst, windowBytes/2)}
	err := walk(c)
	if err == nil {
		_, err = io.Copy(io.Discard, c.in) // such as the video of a motion photo
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return appearance{}, err
	}
	if !c.hasPixels {
		return appearance{}, damaged("it ends before its pixels")
	}
	return c.appearance, c.out.Flush()
}

// next consumes n bytes, at most windowBytes. The result is valid until the next read.
func (c *cleaner) next(n int) ([]byte, error) {
	b, err := c.in.Peek(n)
	if err != nil {
		return nil, err
	}
	_, err = c.in.Discard(n)
	return b, err
}

// buffered returns at least one byte, without consuming any.
func (c *cleaner) buffered() ([]byte, error) {
	if _, err := c.in.Peek(1); err != nil {
		return nil, err
	}
	return c.in.Peek(c.in.Buffered())
}

// pass moves n bytes of the source to w.
func (c *cleaner) pass(w io.Writer, n int64) error {
	for n > 0 {
		b, err := c.buffered()
		if err != nil {
			return err
		}
		b = b[:min(n, int64(len(b)), windowBytes)]
		if _, err := w.Write(b); err != nil {
			return err
		}
		_, _ = c.in.Discard(len(b)) // they are buffered
		n -= int64(len(b))
	}
	return nil
}

func (c *cleaner) write(parts ...[]byte) {
	for _, p := range parts {
		_, _ = c.out.Write(p)
	}
}

// noteOrientation records the orientation of an Exif block. It reports whether this is the first block that turns or
// mirrors the picture; only that one is kept.
func (c *cleaner) noteOrientation(exif []byte) bool {
	if c.orientation != upright {
		return false
	}
	c.orientation = parseOrientation(exif)
	return c.orientation != upright
}
