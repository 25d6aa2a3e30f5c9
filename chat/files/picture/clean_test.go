package picture

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

func TestSniff(t *testing.T) {
	box := func(brand string) string { return "\x00\x00\x00\x18ftyp" + brand + "\x00\x00\x00\x00" + brand + brand }
	for _, c := range []struct {
		head, want string
		inline     bool
	}{
		{string(withSegments(sample("cmyk.jpg"), segment(0xfe, "\n%PDF-1.4 <html>"))), typeJPEG, true},
		{string(withPNGChunks(asPNG(quarters(2, 2)), pngChunk("acTL", make([]byte, 8)))), typePNG, true},
		{string(sample("animated.webp")), typeWebP, true},
		{"GIF89a\x01\x00\x01\x00", typeGIF, true},
		{box("avif"), "image/avif", true},
		{box("heic"), "image/heic", false},
		{box("mp42"), "video/mp4", true},
		{box("M4V "), "video/mp4", true},
		{box("M4A "), "audio/mp4", true},
		{box("qt  "), "video/quicktime", true},
		{"RIFF\x24\x00\x00\x00WAVEfmt ", "audio/wav", true},
		{`<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>`, "image/svg+xml", false},
		{"<!DOCTYPE html><script>alert(1)</script>", "text/html", false},
		{"%PDF-1.7\n", "application/pdf", false},
		{"안녕\n", "text/plain", false},
		{"\x00\x01\x02\xfe", "application/octet-stream", false},
	} {
		if got, inline := Sniff([]byte(c.head)); got != c.want || inline != c.inline {
			t.Errorf("%.24q is %s, inline %v; want %s, %v", c.head, got, inline, c.want, c.inline)
		}
	}
}

func TestCleanRemovesLocationsAndKeepsPixels(t *testing.T) {
	for name, plain := range samples() {
		t.Run(name, func(t *testing.T) {
			if !bytes.Equal(cleaned(t, plain), plain) {
				t.Error("a picture without metadata was changed")
			}
			file := tagged(plain, cameraExif(binary.LittleEndian, 1))
			got := cleaned(t, file)
			if bytes.Contains(got, []byte(place)) {
				t.Error("the location is still there")
			}
			if typeOf(file) != typeWebP && !bytes.Equal(got, plain) {
				t.Error("the result differs from the picture before it got metadata")
			}
			if !reflect.DeepEqual(must(decodePixels(got, typeOf(got))), must(decodePixels(plain, typeOf(plain)))) {
				t.Error("the pixels differ")
			}
			var bytewise bytes.Buffer
			if err := Clean(&bytewise, iotest.OneByteReader(bytes.NewReader(file)), typeOf(file)); err != nil || !bytes.Equal(bytewise.Bytes(), got) {
				t.Errorf("the result depends on the size of reads: %v", err)
			}
		})
	}
}

func TestCleanKeepsWhatShowsThePicture(t *testing.T) {
	jpg, still := asJPEG(quarters(64, 32)), asPNG(quarters(64, 32))
	jfif, adobe := "JFIF\x00\x01\x02\x01\x00\x48\x00\x48", "Adobe\x00\x64\x00\x00\x00\x00\x01"
	profile := withSegments(jpg, segment(markerICC, iccPrefix+"\x01\x02"+strings.Repeat("p", 65519)), segment(markerICC, iccPrefix+"\x02\x02q"))
	animation := withPNGChunks(still, pngChunk("iCCP", []byte("p")), pngChunk("acTL", make([]byte, 8)),
		pngChunk("fcTL", make([]byte, 26)), pngChunk("fdAT", []byte("frame")))
	restarts := sample("restarts.jpg")
	filled := restarts
	for _, marker := range []string{"\xff\xd0", "\xff\xda", "\xff\xd9"} {
		filled = bytes.Replace(filled, []byte(marker), []byte("\xff\xff"+marker), 1)
	}
	frame := func(extra []byte) []byte {
		return riff(riffChunk("ANMF", slices.Concat(make([]byte, frameHeaderBytes), sample("lossy.webp")[webpHeaderBytes:], extra)))
	}
	for name, c := range map[string]struct{ file, want []byte }{
		"profile in two segments": {profile, profile},
		"animated PNG":            {animation, animation},
		"fill bytes":              {filled, restarts},
		"padding":                 {withSegments(jpg, segment(0xfe, ""), []byte(place+"\xff\x00")), jpg},
		"no end before the next":  {slices.Concat(jpg[:len(jpg)-2], tagged(jpg, nil)), jpg},
		"panorama of Samsung":     {slices.Concat(jpg[:len(jpg)-2], []byte("\x00\x00\x01\n\x0e\x00\x00\x00Image_UTC_Data\xff\x42"+place)), jpg},
		"no end before a video":   {slices.Concat(jpg[:len(jpg)-2], []byte("\x00\x00\x00\x18ftypmp42\xff\x42"+place)), jpg},
		"chunk within a frame":    {frame(riffChunk("note", []byte(place))), frame(riffChunk("JUNK", make([]byte, len(place))))},
		"other type":              {[]byte(place), []byte(place)},
		"thumbnail of JFIF": {
			withSegments(jpg, segment(markerJFIF, jfif+"\x06\x01"+place), segment(markerAdobe, adobe+place)),
			withSegments(jpg, segment(markerJFIF, jfif+"\x00\x00"), segment(markerAdobe, adobe)),
		},
	} {
		if got := cleaned(t, c.file); !bytes.Equal(got, c.want) {
			t.Errorf("%s: got %.80q, want %.80q", name, got, c.want)
		}
	}
}

// A picture that is cut off is either refused, or copied as far as it goes.
func TestCleanOfPicturesThatAreCutOff(t *testing.T) {
	for _, name := range []string{"progressive.jpg", "still.png", "animated.webp"} {
		file := tagged(samples()[name], cameraExif(binary.BigEndian, 6))
		all, wasAccepted := cleaned(t, file), false
		for n := 0; n < len(file); n += 7 {
			var b bytes.Buffer
			err := Clean(&b, bytes.NewReader(file[:n]), typeOf(file))
			if err != nil && (wasAccepted || !errors.Is(err, ErrDamaged)) || !bytes.HasPrefix(all, b.Bytes()) {
				t.Fatalf("%s with %d bytes: %v, %q", name, n, err, b.Bytes())
			}
			wasAccepted = err == nil
		}
		plain := samples()[name]
		if cut := plain[:len(plain)-20]; !bytes.HasPrefix(cut, cleaned(t, cut)) || len(cleaned(t, cut)) < len(cut)-20 {
			t.Errorf("%s lost pixels", name)
		}
	}
}

func TestCleanRefusesDamagedPictures(t *testing.T) {
	jpg, still, lossy := asJPEG(quarters(64, 32)), asPNG(quarters(64, 32)), sample("lossy.webp")
	for name, file := range map[string][]byte{
		"segment of length 1":   withSegments(jpg, []byte{0xff, markerExif, 0, 1}),
		"unknown marker":        withSegments(jpg, segment(0x42, place)),
		"Exif that is too long": withSegments(jpg, segment(markerExif, exifPrefix), cameraExif(binary.BigEndian, 1)),
		"JPEG without a scan":   []byte("\xff\xd8\xff\xd9"),
		"name of a chunk":       withPNGChunks(still, pngChunk("a1b2", nil)),
		"critical chunk":        withPNGChunks(still, pngChunk("GPSX", []byte(place))),
		"chunk beyond the end":  riff(lossy[webpHeaderBytes:], chunkHeader("VP8 ", 1000), riffChunk("XMP ", []byte(place))),
		"frame in a frame":      riff(riffChunk("ANMF", append(make([]byte, frameHeaderBytes), riffChunk("ANMF", make([]byte, 16))...))),
	} {
		if err := Clean(io.Discard, bytes.NewReader(file), typeOf(file)); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

// net/http reports an interrupted body as io.ErrUnexpectedEOF.
func TestCleanReturnsErrorsOfSourceAndDestination(t *testing.T) {
	full := errors.New("full")
	for name, plain := range samples() {
		file := tagged(plain, nil)
		for _, n := range []int{1, 30, len(file) / 2, len(file) - 1} {
			src := io.MultiReader(bytes.NewReader(file[:n]), iotest.ErrReader(io.ErrUnexpectedEOF))
			if err := Clean(io.Discard, src, typeOf(file)); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%s interrupted after %d bytes: %v", name, n, err)
			}
		}
		if err := Clean(failingWriter{full}, bytes.NewReader(file), typeOf(file)); !errors.Is(err, full) {
			t.Errorf("%s to a full disk: %v", name, err)
		}
	}
}

func TestCleanUsesBoundedMemory(t *testing.T) {
	large := make([]byte, 8<<20)
	jpg := asJPEG(quarters(8, 8))
	for _, file := range [][]byte{
		slices.Insert(jpg, len(jpg)-2, large...),
		withPNGChunks(asPNG(quarters(8, 8)), pngChunk("eXIf", large), pngChunk("IDAT", large)),
		riff(riffChunk("VP8 ", large), riffChunk("EXIF", large), riffChunk("XMP ", large)),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := Clean(io.Discard, bytes.NewReader(file), typeOf(file))
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; err != nil || used > 1<<20 {
			t.Errorf("%s: %d bytes were allocated: %v", typeOf(file), used, err)
		}
	}
}
