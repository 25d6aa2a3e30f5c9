//go:build real

package picture

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

func TestChildMakesTheSamePreviews(t *testing.T) {
	m := NewMaker(Config{})
	file := tagged(sample("progressive.jpg"), cameraExif(binary.BigEndian, 6))
	for s, call := range map[shape]func(context.Context, io.Reader, string) (Preview, error){whole: m.Preview, square: m.Square} {
		got, err := call(t.Context(), bytes.NewReader(file), typeJPEG)
		if want := must(render(bytes.NewReader(file), typeJPEG, s)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", s, got, err)
		}
	}
}

// pngBomb returns a PNG whose header announces pixels of eight bytes each.
func pngBomb(width, height uint32) []byte {
	header := append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, width), height), 16, 6, 0, 0, 0)
	return slices.Concat([]byte(pngMagic), pngChunk("IHDR", header), pngChunk("IDAT", []byte("\x78\x9c\x00")), pngChunk("IEND", nil))
}

func TestBadPicturesEndOnlyTheChild(t *testing.T) {
	m := NewMaker(Config{})
	jpg, still := asJPEG(quarters(64, 32)), asPNG(quarters(64, 32))
	flipped := slices.Clone(still)
	flipped[len(flipped)-20] ^= 0xff
	for _, c := range []struct {
		name string
		file []byte
		want string
	}{
		{"too many pixels", pngBomb(50_000, 50_000), "has 50000 by 50000 pixels"},
		{"too much memory", jpegBomb(), "memory"},
		{"cut off", jpg[:len(jpg)-30], "cannot decode"},
		{"wrong checksum", flipped, "cannot decode"},
		{"no pixels", still[:33], "damaged"},
		{"invalid WebP", riff(riffChunk("VP8L", []byte(place))), "cannot decode"},
		{"GIF without a frame", []byte("GIF89a\x01\x00\x01\x00\x00\x00\x00;"), "cannot decode"},
		{"other type", []byte("<svg/>"), "not a JPEG"},
	} {
		_, err := m.Preview(t.Context(), bytes.NewReader(c.file), typeOf(c.file))
		if err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, ErrDamaged) != (c.want == "damaged") {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
	unreadable := errors.New("unreadable")
	if _, err := m.Preview(t.Context(), io.MultiReader(bytes.NewReader(jpg), iotest.ErrReader(unreadable)), typeJPEG); !errors.Is(err, unreadable) {
		t.Errorf("a failed read: %v", err)
	}
	if p, err := m.Preview(t.Context(), bytes.NewReader(jpg), typeJPEG); err != nil || quartersOf(thumbOf(t, p)) != "rgby" {
		t.Errorf("a good picture afterwards: %v", err)
	}
}

// jpegBomb returns a progressive JPEG that stays below maxPixels, and whose coefficients need far more than
// ChildMemory.
// Its first scan has enough zeros for all blocks.
func jpegBomb() []byte {
	const side = "\x2b\x00" // 11,008
	return slices.Concat(
		[]byte{0xff, markerSOI},
		segment(0xdb, "\x00"+strings.Repeat("\x01", 64)),
		segment(0xc2, "\x08"+side+side+"\x03\x01\x11\x00\x02\x11\x00\x03\x11\x00"),
		segment(0xc4, "\x00\x01"+strings.Repeat("\x00", 16)),
		segment(markerSOS, "\x03\x01\x00\x02\x00\x03\x00\x00\x00\x00"),
		make([]byte, 1376*1376*3/8+1),
		[]byte{0xff, markerEOI},
	)
}

// endlessJPEG returns a JPEG that never ends, and that arrives too slowly to reach maxFileBytes.
func endlessJPEG() io.Reader {
	return io.MultiReader(strings.NewReader("\xff\xd8"), iotest.OneByteReader(zeros{}))
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

func TestChildIsEndedAfterItsTime(t *testing.T) {
	_, err := NewMaker(Config{Timeout: 50 * time.Millisecond}).Preview(t.Context(), endlessJPEG(), typeJPEG)
	if err == nil || !strings.Contains(err.Error(), "not decoded within 50ms") {
		t.Fatal(err)
	}
}
