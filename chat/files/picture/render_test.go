package picture

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	"image/draw"
	"strings"
	"testing"

	"github.com/bbrks/go-blurhash"
)

func TestOrientationSurvivesCleanAndTurnsThePreview(t *testing.T) {
	want := []string{1: "rgby", "gryb", "ybgr", "byrg", "rbgy", "bryg", "ygbr", "gyrb"}
	for name, plain := range samples() {
		for value := 1; value <= 8; value++ {
			exif := cameraExif([]binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian}[value%2], value)
			if typeOf(plain) != typeJPEG && value%3 == 0 {
				exif = append([]byte(exifPrefix), exif...)
			}
			p := must(render(bytes.NewReader(cleaned(t, tagged(plain, exif))), typeOf(plain), whole))
			size, thumb := image.Pt(64, 32), thumbOf(t, p)
			if value >= 5 {
				size = image.Pt(32, 64)
			}
			if got := quartersOf(thumb); got != want[value] || image.Pt(p.Width, p.Height) != size || thumb.Bounds().Size() != size {
				t.Errorf("%s with orientation %d: %s of %d by %d, want %s of %v", name, value, got, p.Width, p.Height, want[value], size)
			}
		}
	}
}

func TestThumbnails(t *testing.T) {
	jpg := asJPEG(quarters(64, 32))
	deep := image.NewRGBA64(image.Rect(0, 0, 64, 32))
	draw.Draw(deep, deep.Rect, quarters(64, 32), image.Point{}, draw.Src)
	// Only the square in the centre has colours.
	framed := image.NewRGBA(image.Rect(0, 0, 300, 900))
	draw.Draw(framed, image.Rect(0, 300, 300, 600), quarters(300, 300), image.Point{}, draw.Src)
	for _, c := range []struct {
		name              string
		file              []byte
		shape             shape
		size, thumb       image.Point
		colours, wantType string
	}{
		{"reduced", asJPEG(quarters(1000, 450)), whole, image.Pt(1000, 450), image.Pt(800, 360), "rgby", typeJPEG},
		{"long", asJPEG(quarters(330, 1320)), whole, image.Pt(330, 1320), image.Pt(320, 1280), "rgby", typeJPEG},
		{"thin", asPNG(quarters(2, 9000).SubImage(image.Rect(0, 0, 1, 9000))), whole, image.Pt(1, 9000), image.Pt(1, 4096), "rrbb", typeJPEG},
		{"16 bits", asPNG(deep), whole, image.Pt(64, 32), image.Pt(64, 32), "rgby", typeJPEG},
		{"no end marker", jpg[:len(jpg)-2], whole, image.Pt(64, 32), image.Pt(64, 32), "rgby", typeJPEG},
		{"transparent", sample("transparent.webp"), whole, image.Pt(64, 32), image.Pt(64, 32), "-gby", typePNG},
		{"GIF", animatedGIF(image.Rect(0, 0, 64, 32)), whole, image.Pt(64, 32), image.Pt(64, 32), "rgby", typeJPEG},
		{"small frame of a GIF", animatedGIF(image.Rect(32, 0, 64, 32)), whole, image.Pt(64, 32), image.Pt(64, 32), "-g-y", typePNG},
		{"small frame of a WebP", sample("offset.webp"), whole, image.Pt(128, 64), image.Pt(128, 64), "---y", typePNG},
		{"square", asPNG(framed), square, image.Pt(300, 900), image.Pt(256, 256), "rgby", typeJPEG},
		{"small square", jpg, square, image.Pt(64, 32), image.Pt(32, 32), "rgby", typeJPEG},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := must(render(bytes.NewReader(c.file), typeOf(c.file), c.shape))
			thumb := thumbOf(t, p)
			if image.Pt(p.Width, p.Height) != c.size || thumb.Bounds().Size() != c.thumb || quartersOf(thumb) != c.colours || p.Type != c.wantType {
				t.Errorf("%d by %d with a thumbnail %s of %v in %s", p.Width, p.Height, p.Type, thumb.Bounds().Size(), quartersOf(thumb))
			}
		})
	}
}

func TestLossyWebPHasTheColoursOfTheLosslessOne(t *testing.T) {
	want := must(decodeWebP(bytes.NewReader(sample("lossless.webp"))))
	for _, name := range []string{"lossy.webp", "transparent.webp"} {
		got := must(decodePixels(sample(name), typeWebP)).frame
		for _, at := range []image.Point{{48, 8}, {16, 24}, {48, 24}} {
			a := color.RGBAModel.Convert(got.At(at.X, at.Y)).(color.RGBA)
			b := color.RGBAModel.Convert(want.At(at.X, at.Y)).(color.RGBA)
			near := func(x, y uint8) bool { return max(x, y)-min(x, y) <= 4 }
			if !near(a.R, b.R) || !near(a.G, b.G) || !near(a.B, b.B) {
				t.Errorf("%s has %v at %v, want %v", name, a, at, b)
			}
		}
	}
}

func TestBlurhashShowsTheColoursOnWhite(t *testing.T) {
	p := must(render(bytes.NewReader(sample("transparent.webp")), typeWebP, whole))
	m := must(blurhash.Decode(p.Blurhash, 16, 16, 1))
	_, _, blueOfWhite, _ := m.At(2, 2).RGBA()
	red, green, _, _ := m.At(13, 2).RGBA()
	if blueOfWhite < 0xc000 || green < 0xc000 || red > green/2 {
		t.Errorf("%s has %v and %v in its upper corners", p.Blurhash, m.At(2, 2), m.At(13, 2))
	}
}

func TestPreviewKeepsOnlyAnRGBProfile(t *testing.T) {
	for space, want := range map[string]bool{"RGB ": true, "CMYK": false} {
		profile := segment(markerICC, iccPrefix+"\x01\x01"+strings.Repeat("h", 16)+space+"Display P3")
		p := must(render(bytes.NewReader(withSegments(asJPEG(quarters(64, 32)), profile)), typeJPEG, whole))
		if bytes.Contains(p.Thumb, profile) != want || quartersOf(thumbOf(t, p)) != "rgby" {
			t.Errorf("the profile for %s should be kept: %v", space, want)
		}
	}
}

func TestLongPreviewHasNoMorePixelsThanASquare(t *testing.T) {
	for _, size := range []image.Point{{720, 8000}, {1080, 30000}, {16000, 3600}} {
		if got := fit(size, longerSide(size)); got.X*got.Y > (previewSide+1)*(previewSide+1) || min(got.X, got.Y) < 140 {
			t.Errorf("%v becomes %v", size, got)
		}
	}
}

func TestSizeInHeader(t *testing.T) {
	for name, plain := range samples() {
		want := image.Pt(32, 64)
		if typeOf(plain) == typeWebP {
			want = image.Point{}
		}
		if got := SizeInHeader(bytes.NewReader(tagged(plain, cameraExif(binary.BigEndian, 6))), typeOf(plain)); got != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
