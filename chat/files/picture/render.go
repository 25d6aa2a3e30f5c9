package picture

import (
	"bytes"
	"cmp"
	"fmt"
	"image"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io"
	"math"
	"slices"

	"github.com/bbrks/go-blurhash"
	"golang.org/x/image/draw"
	"golang.org/x/image/webp"
)

// shape names the form of a thumbnail on the command line of the child.
type shape string

const (
	whole  shape = "whole"
	square shape = "square"
)

const (
	previewSide   = 800
	narrowSide    = 320  // a long picture keeps this width, within the pixels of a square of previewSide
	maxLongerSide = 4096 // the largest texture of older phones
	squareSide    = 256
	blurhashSide  = 32
	jpegQuality   = 80

	maxFileBytes = 100 << 20
	maxPixels    = 128_000_000
	maxSide      = 1 << 16
)

// source is a decoded picture, as it is stored.
type source struct {
	frame  image.Image
	at     image.Point // added to the coordinates of the frame, gives those of the canvas
	canvas image.Point // the first frame of an animation may cover only a part of it
}

// render decodes a picture and makes its thumbnail. Hostile input can make it panic or use much memory.
func render(src io.Reader, contentType string, s shape) (Preview, error) {
	var file bytes.Buffer
	limited := &io.LimitedReader{R: src, N: maxFileBytes + 1}
	look, err := clean(&file, limited, contentType)
	if err != nil {
		return Preview{}, err
	}
	if limited.N == 0 {
		return Preview{}, fmt.Errorf("the file has more than %d MiB", maxFileBytes>>20)
	}
	size := look.orientation.size(look.stored)
	picture, isConverted := decodeByVips(file.Bytes(), contentType, look, s)
	if isConverted {
		look, size = appearance{}, cmp.Or(size, picture.canvas)
	} else if picture, err = decodePixels(file.Bytes(), contentType); err != nil {
		return Preview{}, err
	} else {
		size = look.orientation.size(picture.canvas)
	}
	part, side := image.Rectangle{Max: picture.canvas}, longerSide(picture.canvas)
	if s == square {
		part, side = centredSquare(picture.canvas), squareSide
	}
	thumb := look.orientation.apply(picture.scale(part, side))
	p := Preview{Width: size.X, Height: size.Y}
	if p.Blurhash, err = blurhashOf(thumb); err != nil {
		return Preview{}, err
	}
	p.Thumb, p.Type, err = encode(thumb, look.profile)
	return p, err
}

// decodePixels decodes the first frame of a picture, if its header stays within the limits.
func decodePixels(file []byte, contentType string) (source, error) {
	var s source
	readConfig, read := png.DecodeConfig, png.Decode
	switch contentType {
	case typeJPEG:
		readConfig, read = jpeg.DecodeConfig, jpeg.Decode
		file = append(file, 0xff, markerEOI) // some cameras leave it out
	case typeGIF:
		readConfig, read = gif.DecodeConfig, gif.Decode
	case typeWebP:
		readConfig, read = webp.DecodeConfig, decodeWebP
		first := parseFirstFrame(file)
		file, s.at, s.canvas = first.file, first.at, first.canvas
	}
	config, err := readConfig(bytes.NewReader(file))
	if err != nil {
		return s, fmt.Errorf("cannot decode the picture: %w", err)
	}
	size := image.Pt(config.Width, config.Height)
	if s.canvas == (image.Point{}) {
		s.canvas = size
	}
	for _, p := range []image.Point{size, s.canvas} {
		if min(p.X, p.Y) < 1 || max(p.X, p.Y) > maxSide || int64(p.X)*int64(p.Y) > maxPixels {
			return s, fmt.Errorf("the picture has %d by %d pixels; the limit is %d million, and %d for a side",
				p.X, p.Y, maxPixels/1_000_000, maxSide)
		}
	}
	if s.frame, err = read(bytes.NewReader(file)); err != nil {
		return s, fmt.Errorf("cannot decode the picture: %w", err)
	}
	return s, nil
}

// decodeWebP decodes a still WebP. A lossy one has the range of video (RFC 6386, section 2), but image.YCbCr has the
// full range of JPEG.
func decodeWebP(r io.Reader) (image.Image, error) {
	m, err := webp.Decode(r)
	planes, isLossy := m.(*image.YCbCr)
	if withAlpha, ok := m.(*image.NYCbCrA); ok {
		planes, isLossy = &withAlpha.YCbCr, true
	}
	if isLossy {
		stretch(planes.Y, 16, 235)
		stretch(planes.Cb, 16, 240)
		stretch(planes.Cr, 16, 240)
	}
	return m, err
}

// stretch maps the values from low to high onto those from 0 to 255.
func stretch(plane []byte, low, high int) {
	var full [256]byte
	for v := range full {
		full[v] = byte((min(max(v-low, 0), high-low)*255 + (high-low)/2) / (high - low))
	}
	for i, v := range plane {
		plane[i] = full[v]
	}
}

// longerSide returns the longer side of the preview of a picture. Pages crop a long screenshot, so its preview must stay wide.
func longerSide(size image.Point) int {
	ratio := float64(max(size.X, size.Y, 1)) / float64(max(min(size.X, size.Y), 1))
	return max(previewSide, int(min(narrowSide*ratio, previewSide*math.Sqrt(ratio), maxLongerSide)))
}

func centredSquare(size image.Point) image.Rectangle {
	side := min(size.X, size.Y)
	return image.Rect(0, 0, side, side).Add(image.Pt((size.X-side)/2, (size.Y-side)/2))
}

// fit returns the size with the same proportions whose longer side is at most side.
func fit(size image.Point, side int) image.Point {
	longer := max(size.X, size.Y)
	if longer <= side {
		return size
	}
	return image.Pt(max(1, (size.X*side+longer/2)/longer), max(1, (size.Y*side+longer/2)/longer))
}

// scale reduces a part of the canvas, so that its longer side is at most side. It averages blocks first, because
// CatmullRom alone takes twice the time and memory.
func (s source) scale(part image.Rectangle, side int) *image.RGBA {
	size := fit(part.Size(), side)
	blocks := s.average(part, image.Pt(part.Dx()/size.X, part.Dy()/size.Y))
	if blocks.Rect.Size() == size {
		return blocks
	}
	dst := image.NewRGBA(image.Rectangle{Max: size})
	draw.CatmullRom.Scale(dst, dst.Rect, blocks, blocks.Rect, draw.Src, nil)
	return dst
}

// average returns one pixel for each whole block in a part of the canvas. It converts one row at a time, so that it
// needs no second copy of a large picture.
func (s source) average(part image.Rectangle, block image.Point) *image.RGBA {
	dst := image.NewRGBA(image.Rect(0, 0, part.Dx()/block.X, part.Dy()/block.Y))
	row := image.NewRGBA(image.Rect(0, 0, dst.Rect.Dx()*block.X, 1))
	sums := make([]uint32, dst.Stride)
	count := uint32(block.X * block.Y)
	for y := range dst.Rect.Dy() {
		clear(sums)
		for line := range block.Y {
			clear(row.Pix)
			draw.Draw(row, row.Rect, s.frame, part.Min.Add(image.Pt(0, y*block.Y+line)).Sub(s.at), draw.Src)
			addBlocks(sums, row.Pix, block.X)
		}
		for i, sum := range sums {
			dst.Pix[y*dst.Stride+i] = uint8((sum + count/2) / count)
		}
	}
	return dst
}

// addBlocks adds each run of width pixels to the four sums of its block.
func addBlocks(sums []uint32, pixels []byte, width int) {
	for ; len(sums) >= 4; sums = sums[4:] {
		r, g, b, a := sums[0], sums[1], sums[2], sums[3]
		for range width {
			r, g, b, a = r+uint32(pixels[0]), g+uint32(pixels[1]), b+uint32(pixels[2]), a+uint32(pixels[3])
			pixels = pixels[4:]
		}
		sums[0], sums[1], sums[2], sums[3] = r, g, b, a
	}
}

// blurhashOf returns the placeholder of a thumbnail. A blurhash has no transparency, so the background is white.
func blurhashOf(thumb *image.RGBA) (string, error) {
	small := source{frame: thumb}.scale(thumb.Rect, blurhashSide)
	opaque := image.NewRGBA(small.Rect)
	draw.Draw(opaque, opaque.Rect, image.White, image.Point{}, draw.Src)
	draw.Draw(opaque, opaque.Rect, small, image.Point{}, draw.Over)
	if small.Rect.Dy() > small.Rect.Dx() {
		return blurhash.Encode(3, 4, opaque)
	}
	return blurhash.Encode(4, 3, opaque)
}

// encode writes a thumbnail as a JPEG with the segment of its colour profile, or as a PNG if it has transparency.
func encode(thumb *image.RGBA, profile []byte) (file []byte, contentType string, err error) {
	var b bytes.Buffer
	if !thumb.Opaque() {
		err = png.Encode(&b, thumb)
		return b.Bytes(), typePNG, err
	}
	if err := jpeg.Encode(&b, thumb, &jpeg.Options{Quality: jpegQuality}); err != nil {
		return nil, "", err
	}
	return slices.Insert(b.Bytes(), 2, profile...), typeJPEG, nil
}
