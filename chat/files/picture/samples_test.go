package picture

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	"image/color/palette"
	"image/draw"
	"image/gif"
	"image/jpeg"
	"image/png"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// The pictures in testdata have 64 by 32 pixels, in the colours of quarters. cjpeg, ImageMagick, cwebp and webpmux wrote
// them. In transparent.webp the first quarter is transparent; offset.webp has that picture at (64, 32) as its first frame.

// place stands for a location in every kind of metadata.
const place = "37.5665N 126.9780E"

// colours names the quarters of a picture: top left, top right, bottom left, bottom right.
var colours = map[byte]color.RGBA{
	'r': {255, 0, 0, 255}, 'g': {0, 255, 0, 255}, 'b': {0, 0, 255, 255}, 'y': {255, 255, 0, 255}, '-': {},
}

func quarters(width, height int) *image.RGBA {
	m := image.NewRGBA(image.Rect(0, 0, width, height))
	for i, name := range []byte("rgby") {
		x, y := i%2, i/2
		r := image.Rect(x*width/2, y*height/2, (x+1)*width/2, (y+1)*height/2)
		draw.Draw(m, r, image.NewUniform(colours[name]), image.Point{}, draw.Src)
	}
	return m
}

// quartersOf returns the names of the colours in the centres of the quarters, with ? for any other colour.
func quartersOf(m image.Image) string {
	names := []byte("????")
	near := func(a, b uint8) bool { return max(a, b)-min(a, b) < 40 }
	for i := range names {
		got := color.RGBAModel.Convert(m.At((1+i%2*2)*m.Bounds().Dx()/4, (1+i/2*2)*m.Bounds().Dy()/4)).(color.RGBA)
		for name, c := range colours {
			if near(got.R, c.R) && near(got.G, c.G) && near(got.B, c.B) && near(got.A, c.A) {
				names[i] = name
			}
		}
	}
	return string(names)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func sample(name string) []byte { return must(os.ReadFile(filepath.Join("testdata", name))) }

func typeOf(file []byte) string {
	contentType, _ := Sniff(file[:min(len(file), SniffBytes)])
	return contentType
}

func asJPEG(m image.Image) []byte {
	var b bytes.Buffer
	return must(&b, jpeg.Encode(&b, m, nil)).Bytes()
}

func asPNG(m image.Image) []byte {
	var b bytes.Buffer
	return must(&b, (&png.Encoder{CompressionLevel: png.BestSpeed}).Encode(&b, m)).Bytes()
}

// animatedGIF has a first frame that covers the part first of quarters, and a black second frame.
func animatedGIF(first image.Rectangle) []byte {
	all := quarters(64, 32)
	frame := image.NewPaletted(first, palette.WebSafe)
	draw.Draw(frame, first, all, first.Min, draw.Src)
	var b bytes.Buffer
	return must(&b, gif.EncodeAll(&b, &gif.GIF{
		Image: []*image.Paletted{frame, image.NewPaletted(all.Rect, palette.WebSafe)}, Delay: []int{10, 10},
		Config: image.Config{Width: 64, Height: 32},
	})).Bytes()
}

// cameraExif returns an Exif block with a description, an orientation from 1 to 8, and a thumbnail with a comment.
func cameraExif(order binary.AppendByteOrder, value int) []byte {
	b := []byte("MM")
	if order == binary.LittleEndian {
		b = []byte("II")
	}
	b = order.AppendUint32(order.AppendUint16(b, 42), uint32(8+len(place)))
	b = order.AppendUint16(append(b, place...), 2)
	entry := func(tag, kind uint16, count int) {
		b = order.AppendUint32(order.AppendUint16(order.AppendUint16(b, tag), kind), uint32(count))
	}
	entry(0x010e, 2, len(place))
	b = order.AppendUint32(b, 8)
	entry(tagOrientation, tiffShort, 1)
	b = append(order.AppendUint16(b, uint16(value)), 0, 0, 0, 0, 0, 0)
	return append(b, withSegments(asJPEG(quarters(8, 8)), segment(0xfe, place))...)
}

func segment(marker byte, body string) []byte {
	return append(segmentHeader(marker, []byte(body)), body...)
}

func withSegments(file []byte, segments ...[]byte) []byte {
	return slices.Concat(file[:2], slices.Concat(segments...), file[2:])
}

// withPNGChunks inserts chunks after IHDR.
func withPNGChunks(file []byte, chunks ...[]byte) []byte {
	return slices.Concat(file[:33], slices.Concat(chunks...), file[33:])
}

func riffChunk(name string, body []byte) []byte {
	return slices.Concat(chunkHeader(name, int64(len(body))), body, make([]byte, len(body)%2))
}

func riff(chunks ...[]byte) []byte {
	return riffChunk("RIFF", append([]byte("WEBP"), slices.Concat(chunks...)...))
}

// tagged adds the location to each kind of metadata of a picture, and to a trailer.
func tagged(file, exif []byte) []byte {
	switch typeOf(file) {
	case typeJPEG:
		file = withSegments(file,
			segment(markerJFIF, "JFXX\x00\x10"+place),
			segment(markerExif, exifPrefix+string(exif)),
			segment(markerExif, "http://ns.adobe.com/xap/1.0/\x00"+place),
			segment(markerExif, "http://ns.adobe.com/xmp/extension/\x00"+place),
			segment(markerICC, "MPF\x00"+place),
			segment(0xeb, "JP"+place),
			segment(0xed, "Photoshop 3.0\x008BIM"+place),
		)
		file = slices.Insert(file, len(file)-2, segment(0xfe, place)...)
		file = append(file, withSegments(asJPEG(quarters(8, 8)), segment(markerExif, exifPrefix+string(exif)))...)
	case typePNG:
		file = withPNGChunks(file, pngChunk("eXIf", exif), pngChunk("iTXt", []byte(place)), pngChunk("caBX", []byte(place)))
		file = slices.Insert(file, len(file)-12, slices.Concat(pngChunk("tEXt", []byte(place)), pngChunk("zTXt", []byte(place)))...)
	case typeWebP:
		chunks := slices.Clone(file[webpHeaderBytes:])
		if !bytes.HasPrefix(chunks, []byte("VP8X")) {
			chunks = append(riffChunk("VP8X", []byte{0, 0, 0, 0, 63, 0, 0, 31, 0, 0}), chunks...)
		}
		chunks[chunkHeaderBytes] |= flagXMP | 1<<3
		file = riff(chunks, riffChunk("EXIF", exif), riffChunk("XMP ", []byte(place+"!")), riffChunk("PSAI", []byte(place)))
	}
	return slices.Concat(file, []byte("\x00\x00\x00\x18ftypmp42\xa9xyz"+place))
}

// samples returns pictures without metadata whose first frame shows quarters.
func samples() map[string][]byte {
	all := map[string][]byte{"baseline.jpg": asJPEG(quarters(64, 32)), "still.png": asPNG(quarters(64, 32))}
	for _, name := range []string{"progressive.jpg", "restarts.jpg", "cmyk.jpg", "lossy.webp", "lossless.webp", "animated.webp"} {
		all[name] = sample(name)
	}
	return all
}

func cleaned(t testing.TB, file []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := Clean(&b, bytes.NewReader(file), typeOf(file)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func thumbOf(t testing.TB, p Preview) image.Image {
	t.Helper()
	m, format, err := image.Decode(bytes.NewReader(p.Thumb))
	if err != nil || "image/"+format != p.Type {
		t.Fatalf("the thumbnail of type %s has the format %q: %v", p.Type, format, err)
	}
	return m
}
