package picture

import (
	"bytes"
	"encoding/binary"
	"errors"
	"image"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

func addSamples(f *testing.F) {
	for _, file := range samples() {
		f.Add(tagged(file, cameraExif(binary.LittleEndian, 6)))
	}
	f.Add(sample("offset.webp"))
}

func FuzzSniff(f *testing.F) {
	addSamples(f)
	f.Add([]byte("<svg><script/></svg>"))
	f.Fuzz(func(t *testing.T, head []byte) {
		got, inline := Sniff(head)
		if !strings.Contains(got, "/") || strings.Contains(got, ";") || inline && strings.Contains(got, "ml") {
			t.Fatalf("%q, inline %v", got, inline)
		}
	})
}

// FuzzClean checks that the size of reads changes nothing, and that a second pass finds nothing to remove.
func FuzzClean(f *testing.F) {
	addSamples(f)
	f.Fuzz(func(t *testing.T, file []byte) {
		for _, contentType := range []string{typeJPEG, typePNG, typeWebP} {
			var once, twice bytes.Buffer
			first, err := clean(&once, bytes.NewReader(file), contentType)
			if errors.Is(err, ErrDamaged) {
				continue
			}
			if err != nil || once.Len() > len(file)+len(upright.exif()) {
				t.Fatalf("%d bytes became %d: %v", len(file), once.Len(), err)
			}
			second, err := clean(&twice, iotest.OneByteReader(bytes.NewReader(once.Bytes())), contentType)
			if err != nil || !bytes.Equal(once.Bytes(), twice.Bytes()) || first.orientation != second.orientation {
				t.Fatalf("first %q, then %q: %v", once.Bytes(), twice.Bytes(), err)
			}
		}
	})
}

func FuzzOrientation(f *testing.F) {
	f.Add(cameraExif(binary.LittleEndian, 6)[:64])
	f.Add(append([]byte(exifPrefix), orientation(7).exif()...))
	f.Fuzz(func(t *testing.T, exif []byte) {
		if o := parseOrientation(exif); o > 7 || parseOrientation(o.exif()) != o {
			t.Fatalf("orientation %d", o)
		}
	})
}

func FuzzFirstFrame(f *testing.F) {
	f.Add(sample("animated.webp"))
	f.Add(sample("offset.webp"))
	f.Fuzz(func(t *testing.T, file []byte) {
		if got := parseFirstFrame(file).file; !bytes.Equal(got, file) && (!hasWebPSignature(got) || len(got) > len(file)) {
			t.Fatalf("%q", got)
		}
	})
}

func FuzzAnswer(f *testing.F) {
	f.Add([]byte("started\n" + `{"Width":1,"Height":1,"Type":"image/png","Thumb":"AA=="}`))
	f.Add([]byte(`{"Error":"no","Damaged":true}`))
	f.Fuzz(func(t *testing.T, output []byte) {
		if p, err := parseAnswer(output); err == nil && (!Inline(p.Type) || len(p.Thumb) == 0 || p.Width < 1 || p.Height < 1) {
			t.Fatalf("%+v", p)
		}
	})
}

// FuzzScale scales what the decoders of the standard library return for small pictures. It leaves out WebP: faults of that
// decoder are expected, and end only a child.
func FuzzScale(f *testing.F) {
	for _, file := range [][]byte{sample("cmyk.jpg"), asPNG(quarters(9, 3)), animatedGIF(image.Rect(32, 0, 64, 32))} {
		f.Add(file, uint8(4))
	}
	f.Fuzz(func(t *testing.T, file []byte, side uint8) {
		config, format, err := image.DecodeConfig(bytes.NewReader(file))
		if err != nil || format == "webp" || max(config.Width, config.Height) > 256 || side == 0 {
			return
		}
		s, err := decodePixels(slices.Clip(file), "image/"+format)
		if err != nil {
			return
		}
		for _, part := range []image.Rectangle{{Max: s.canvas}, centredSquare(s.canvas)} {
			size := s.scale(part, int(side)).Rect.Size()
			if min(size.X, size.Y) < 1 || max(size.X, size.Y) != min(int(side), max(part.Dx(), part.Dy())) {
				t.Fatalf("%v became %v with a limit of %d", part, size, side)
			}
		}
	})
}
