//go:build real

package services

import (
	"bytes"
	"encoding/json"
	"image/jpeg"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
)

// uploadAndRead returns the answer to an upload, and the path of the stored copy.
func (u uploader) uploadAndRead(path string) (answer uploadedFile, stored string) {
	u.t.Helper()
	if err := json.Unmarshal(u.expect(http.StatusCreated, "POST /rooms/lobby/files", string(readFile(u.t, path))), &answer); err != nil {
		u.t.Fatal(err)
	}
	return answer, writeFile(u.t, filepath.Base(path), u.expect(http.StatusOK, "GET /rooms/lobby/files/"+answer.ID, ""))
}

type uploadedFile struct {
	ID, Type      string
	Width, Height int
	Warnings      []string
}

func generate(t *testing.T, name, options string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	run(t, "ffmpeg", append(strings.Fields("-nostdin -v error -f lavfi -i "+options), path)...)
	return path
}

func TestVideosLoseTheirLocation(t *testing.T) {
	const (
		clip    = "testsrc2=s=176x144:d=0.4 -f lavfi -i sine=d=0.4 "
		located = clip + "-metadata location=+35.8300+129.2100/ -metadata comment=" + city + " "
	)
	byExiftool := []string{
		"-Keys:GPSCoordinates=35.83, 129.21", "-UserData:GPSCoordinates=35.83, 129.21", "-ItemList:GPSCoordinates=35.83, 129.21",
		"-Keys:LocationName=" + city, "-XMP:City=" + city,
	}
	n := process.Start(t, process.Build(t), t.TempDir())
	for name, options := range map[string]string{
		"android.mp4": located, "streaming.mp4": located + "-movflags faststart", "fragments.mp4": located + "-movflags frag_keyframe+empty_moov",
		"old.3gp": located + "-c:v h263 -c:a aac", "browser.webm": located, "other.mkv": located, "iphone.mov": clip + "-c:a pcm_s16le",
	} {
		t.Run(name, func(t *testing.T) {
			original := generate(t, name, options)
			if name == "iphone.mov" {
				run(t, "exiftool", slices.Concat([]string{"-q", "-overwrite_original"}, byExiftool, []string{original})...)
			}
			answer, stored := logIn(t, n).uploadAndRead(original)
			if !hasLocation(t, original) || hasLocation(t, stored) || answer.Warnings != nil || !strings.HasPrefix(answer.Type, "video/") {
				t.Errorf("the original must have a location, and the copy none: %+v", answer)
			}
			frames := func(path string) string {
				return run(t, "ffmpeg", "-nostdin", "-v", "error", "-xerror", "-i", path, "-f", "md5", "-")
			}
			if frames(stored) != frames(original) {
				t.Error("the copy plays differently")
			}
		})
	}
}

func TestVoiceNotesAreAudio(t *testing.T) {
	ann := logIn(t, process.Start(t, process.Build(t), t.TempDir()))
	for name, want := range map[string]string{"a.webm": "audio/webm", "a.mp4": "audio/mp4", "a.3gp": "audio/3gpp"} {
		options := map[string]string{"a.3gp": " -c:a aac"}[name]
		if answer, _ := ann.uploadAndRead(generate(t, name, "sine=d=0.2"+options)); answer.Type != want || answer.Warnings != nil {
			t.Errorf("%s: %+v", name, answer)
		}
	}
}

func TestPhotosInContainersLoseTheirLocation(t *testing.T) {
	n := process.Start(t, process.Build(t), t.TempDir())
	for _, format := range []string{"heic", "avif", "tif"} {
		t.Run(format, func(t *testing.T) {
			original := filepath.Join(t.TempDir(), "photo."+format)
			run(t, "vips", "copy", generate(t, "photo.png", "testsrc2=s=120x80 -frames:v 1"), original)
			run(t, "exiftool", "-q", "-overwrite_original", "-EXIF:GPSLatitude=35.83", "-EXIF:GPSAreaInformation="+city, "-XMP:City="+city, original)
			answer, stored := logIn(t, n).uploadAndRead(original)
			if !hasLocation(t, original) || hasLocation(t, stored) || answer.Warnings != nil || format != "tif" && answer.Width != 120 {
				t.Errorf("the original must have a location, and the copy none: %+v", answer)
			}
			if run(t, "vips", "avg", stored) != run(t, "vips", "avg", original) {
				t.Error("the pixels differ")
			}
		})
	}
}

// The previews of these pictures need libvips.
func TestPreviewsOfLibvips(t *testing.T) {
	n, green := process.Start(t, process.Build(t), t.TempDir()), generate(t, "green.png", "color=0x50a064:s=120x80 -frames:v 1")
	converted := func(name, operation string, args ...string) string {
		path := filepath.Join(t.TempDir(), name)
		run(t, "vips", append([]string{operation, green, path}, args...)...)
		return path
	}
	for _, path := range []string{
		converted("iphone.heic", "copy"), converted("screenshot.png", "icc_transform", "p3"), converted("print.jpg", "icc_transform", "cmyk"),
		converted("200mp.jpg", "zoom", "136", "153"),
	} {
		ann := logIn(t, n)
		answer, _ := ann.uploadAndRead(path)
		preview, err := jpeg.Decode(bytes.NewReader(ann.expect(http.StatusOK, "GET /rooms/lobby/files/"+answer.ID+"/thumb", "")))
		if err != nil {
			t.Fatal(err)
		}
		r, g, b, _ := preview.At(10, 10).RGBA()
		for i, got := range []uint32{r >> 8, g >> 8, b >> 8} {
			if want := []uint32{0x50, 0xa0, 0x64}[i]; max(got, want)-min(got, want) > 12 || answer.Width%120 != 0 {
				t.Errorf("%s: channel %d is %d, want %d: %+v", filepath.Base(path), i, got, want, answer)
			}
		}
	}
}
