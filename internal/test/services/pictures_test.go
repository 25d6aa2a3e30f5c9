//go:build real

package services

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
)

// photo is a picture that ImageMagick wrote, and to which exiftool added a location.
type photo struct {
	name        string
	format      string
	options     []string // of mogrify
	orientation int
}

var photos = []photo{
	{"baseline", "jpg", []string{"-sampling-factor", "4:2:0"}, 6},
	{"progressive", "jpg", []string{"-interlace", "Plane"}, 8},
	{"cmyk", "jpg", []string{"-colorspace", "CMYK"}, 3},
	{"gray", "jpg", []string{"-colorspace", "Gray"}, 2},
	{"interlaced", "png", []string{"-interlace", "PNG"}, 5},
	{"deep", "png", []string{"-define", "png:bit-depth=16"}, 4},
	{"lossy", "webp", nil, 7},
	{"lossless", "webp", []string{"-define", "webp:lossless=true"}, 6},
}

const city = "Gyeongju"

func writeFile(t *testing.T, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// write returns the path of the photo. A JPEG also gets a thumbnail and a second image, each with the location.
func (p photo) write(t *testing.T) string {
	t.Helper()
	m := image.NewRGBA(image.Rect(0, 0, 120, 80))
	for i := range 120 * 80 {
		x, y := i%120, i/120
		m.SetRGBA(x, y, color.RGBA{uint8(2 * x), uint8(3 * y), 90, 255})
	}
	var b bytes.Buffer
	if err := png.Encode(&b, m); err != nil {
		t.Fatal(err)
	}
	source := writeFile(t, p.name+".png", b.Bytes())
	run(t, "mogrify", append(append([]string{"-format", p.format}, p.options...), source)...)
	path := strings.TrimSuffix(source, "png") + p.format
	run(t, "exiftool", "-q", "-overwrite_original", fmt.Sprint("-Orientation#=", p.orientation),
		"-EXIF:GPSLatitude=35.83", "-EXIF:GPSLatitudeRef=N", "-EXIF:GPSLongitude=129.21", "-EXIF:GPSLongitudeRef=E",
		"-XMP:GPSLatitude=35.83", "-XMP:City="+city, "-IPTC:City="+city, "-Comment="+city, path)
	if p.format == "jpg" {
		second := readFile(t, path)
		run(t, "exiftool", "-q", "-overwrite_original", "-ThumbnailImage<="+writeFile(t, "thumb.jpg", second), path)
		path = writeFile(t, p.name+".jpg", append(readFile(t, path), second...))
	}
	if !hasLocation(t, path) {
		t.Fatal("exiftool finds no location in the original")
	}
	return path
}

func hasLocation(t *testing.T, path string) bool {
	t.Helper()
	tags := run(t, "exiftool", "-a", "-u", "-ee", "-G1", "--System:all", path)
	return strings.Contains(tags, "GPS") || strings.Contains(tags, city) || bytes.Contains(readFile(t, path), []byte(city))
}

// checkCopy checks what Madang made of an original: the file and its thumbnail.
func (p photo) checkCopy(t *testing.T, original string, file, thumb []byte) {
	t.Helper()
	copied, small := writeFile(t, "copy."+p.format, file), writeFile(t, "thumb.jpg", thumb)
	if hasLocation(t, copied) || hasLocation(t, small) {
		t.Error("the location is still there")
	}
	if got := run(t, "exiftool", "-s3", "-Orientation#", "-Warning", copied); got != fmt.Sprintln(p.orientation) {
		t.Errorf("orientation and warnings: %q, want only %d", got, p.orientation)
	}
	if a, b := run(t, "identify", "-format", "%#", original), run(t, "identify", "-regard-warnings", "-format", "%#", copied); a != b {
		t.Errorf("the pixels had the hash %s, and now have %s", a, b)
	}

	// The thumbnail must look like the original after ImageMagick has turned it.
	names := []string{2: "TopRight", "BottomRight", "BottomLeft", "LeftTop", "RightTop", "RightBottom", "LeftBottom"}
	turned := writeFile(t, "turned."+p.format, readFile(t, original))
	run(t, "mogrify", "-format", "ppm", "-orient", names[p.orientation], "-auto-orient", "-colorspace", "sRGB", "-depth", "8", turned)
	run(t, "mogrify", "-format", "ppm", small)
	want, got := readFile(t, strings.TrimSuffix(turned, p.format)+"ppm"), readFile(t, strings.TrimSuffix(small, "jpg")+"ppm")
	const samples = 120 * 80 * 3
	want, got = want[len(want)-samples:], got[len(got)-samples:]
	for i := range want {
		if max(want[i], got[i])-min(want[i], got[i]) > 32 {
			t.Fatalf("sample %d of the thumbnail is %d, want about %d", i, got[i], want[i])
		}
	}
}

// The node is a process, so that its binary also starts the child that makes the thumbnails.
func TestExiftoolFindsNoLocation(t *testing.T) {
	n := process.Start(t, process.Build(t), t.TempDir())
	for _, p := range photos {
		t.Run(p.name, func(t *testing.T) {
			ann, original := logIn(t, n), p.write(t)
			file, _ := ann.send(readFile(t, original))
			p.checkCopy(t, original, ann.expect(http.StatusOK, "GET "+file, ""), ann.expect(http.StatusOK, "GET "+file+"/thumb", ""))
		})
	}
}
