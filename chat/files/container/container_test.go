package container

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// Each sample has place wherever a location can be, and pixels wherever a byte must stay.
const (
	place  = "+37.5000+127.0000/ in Seoul, long enough for XMP"
	pixels = "PIXELS"
)

func u16(n int) string { return string(binary.BigEndian.AppendUint16(nil, uint16(n))) }

func u32(all ...int) (s string) {
	for _, n := range all {
		s += string(binary.BigEndian.AppendUint32(nil, uint32(n)))
	}
	return s
}

func boxOf(name string, content ...string) string {
	all := strings.Join(content, "")
	return u32(8+len(all)) + name + all
}

func trackOf(handler string, more ...string) string {
	return boxOf("trak", boxOf("tkhd", pixels), boxOf("udta", place), boxOf("mdia", boxOf("hdlr", u32(0, 0), handler), boxOf("minf", more...)))
}

var brand = boxOf("ftyp", "mp42", u32(0))

// video has a track with a route: two chunks of one and two samples, between the frames.
func video() string {
	first := len(brand) + 16 + len(pixels)
	route := strings.Replace(trackOf("meta", boxOf("stbl",
		boxOf("stsc", u32(0, 2, 1, 1, 1, 2, 2, 1)),
		boxOf("stsz", u32(0, 0, 3, len(place), 5, len(place)-5)),
		boxOf("co64", u32(0, 2, 0, first, 0, first+len(place)+len(pixels))),
	)), pixels, "header", 1)
	data := pixels + place + pixels + place + pixels
	return brand + u32(1) + "mdat" + u32(0, 16+len(data)) + data + boxOf("free", place) +
		boxOf("moov", boxOf("mvhd", pixels), trackOf("vide"), trackOf("soun"), route, boxOf("udta", boxOf("\xa9xyz", place)), boxOf("meta", place)) +
		boxOf("uuid", place) + "a trailer: " + place
}

// fragmentedVideo has a route in track 2. Its fragments locate their samples in four different ways.
func fragmentedVideo() string {
	empty := boxOf("stbl", boxOf("stsc", u32(0, 0)), boxOf("stsz", u32(0, 0, 0)), boxOf("stco", u32(0, 0)))
	route := strings.Replace(trackOf("camm", empty), boxOf("tkhd", pixels), boxOf("tkhd", u32(1<<24, 0, 0, 0, 0, 2)), 1)
	route = boxOf("trak", route[8:])
	defaults := boxOf("mvex",
		boxOf("trex", u32(0, 1, 1, 0, len(pixels), 0)), boxOf("trex", u32(0, 2, 1, 0, len(place), 0)), boxOf("udta", place))
	file := brand + boxOf("moov", trackOf("vide"), route, defaults, boxOf("udta", place))
	traf := func(header string, runs ...string) string {
		all := boxOf("tfhd", header)
		for _, run := range runs {
			all += boxOf("trun", run)
		}
		return boxOf("traf", all)
	}
	for _, tracks := range []func(data int) string{ // data is the offset of the samples from the fragment
		func(data int) string { return traf(u32(0, 1), u32(1, 1, data)) + traf(u32(0, 2), u32(0, 1)) },
		func(data int) string {
			return traf(u32(0x20000, 1), u32(1, 1, data)) +
				traf(u32(0x20000, 2), u32(0xf05, 2, data+len(pixels), 0, 9, 5, 0, 0, 9, len(place)-5, 0, 0))
		},
		func(data int) string {
			return traf(u32(0x1b, 2, 0, len(file)+data+len(pixels), 1, 9, 1), u32(0, 5), u32(0, len(place)-5))
		},
		func(data int) string { return traf(u32(1, 2, 0, len(file)+data+len(pixels)+7), u32(1, 1, -7)) },
	} {
		file += boxOf("moof", tracks(len(tracks(0))+16)) + boxOf("mdat", pixels, place, pixels)
	}
	return file
}

// heif has its Exif item in mdat, and its XMP item in idat.
func heif() string {
	item := func(id int, kind string) string { return boxOf("infe", u32(2<<24), u16(id), u16(0), kind, "\x00") }
	extent := func(id, method, at, length int) string {
		return u16(id) + u16(method) + u16(0) + u16(1) + u32(at, length)
	}
	data := len(brand) + 8
	return brand + boxOf("mdat", pixels, place, pixels) + boxOf("meta", u32(0), boxOf("hdlr", u32(0, 0), "pict"),
		boxOf("iinf", u32(0), u16(3), item(1, "hvc1"), item(2, "Exif"), item(3, "mime")),
		boxOf("iloc", u32(1<<24), u16(0x4400), u16(3), extent(1, 0, data, len(pixels)), extent(2, 0, data+len(pixels), len(place)), extent(3, 1, len(pixels), len(place))),
		boxOf("iprp", boxOf("ipco", boxOf("ispe", u32(0, 512, 512)), boxOf("ispe", u32(0, 4032, 3024)), boxOf("irot", "\x03"))),
		boxOf("idat", pixels, place),
	) + boxOf("mpvd", place)
}

// recording has a segment and a cluster of unknown size, as browsers write them.
func recording(trackType string) string {
	const unknown = "\x01\xff\xff\xff\xff\xff\xff\xff"
	sized := func(id, content string) string { return id + u16(0x4000|len(content)) + content }
	return sized("\x1a\x45\xdf\xa3", "webm") + "\x18\x53\x80\x67" + unknown + sized("\x16\x54\xae\x6b", sized("\xae", sized("\x83", trackType))) +
		"\x1f\x43\xb6\x75" + unknown + sized("\xa3", pixels) + sized("\x12\x54\xc3\x67", place)
}

// dng has a location in its GPS directory, in XMP, and in the JPEG of a child directory.
func dng() string {
	entry := func(tag, kind, count, value int) string { return u16(tag) + u16(kind) + u32(count, value) }
	const values = 8
	preview := "\xff\xd8\xff\xe1" + u16(2+len(place)) + place + "\xff\xdb" + pixels
	gps := values + 2*len(place) + len(preview)
	child := gps + 18
	return "MM\x00*" + u32(child+18) + place + place + preview +
		u16(1) + entry(2, 5, len(place)/8, values) + u32(0) +
		u16(1) + entry(tagStripOffsets, 4, 1, values+2*len(place)) + u32(child) +
		u16(3) + entry(tagSubIFDs, 4, 1, child) + entry(tagXMP, 1, len(place), values+len(place)) + entry(tagGPS, 4, 1, gps) + u32(0) + pixels
}

func samples() map[string]string {
	return map[string]string{
		"video": video(), "heif": heif(), "webm": recording("\x01"), "dng": dng(), "a route in fragments": fragmentedVideo(),
		"fragments": brand + boxOf("moov", trackOf("vide"), boxOf("mvex", pixels)) + boxOf("moof", boxOf("traf", boxOf("trun", pixels), boxOf("udta", place))),
		"cut off":   brand + boxOf("moov", trackOf("vide")) + boxOf("mdat", pixels, "more")[:8+len(pixels)],
	}
}

func parse(file string) (*File, error) { return Parse(strings.NewReader(file), int64(len(file))) }

func cleaned(t *testing.T, f *File, src io.Reader) string {
	t.Helper()
	var b bytes.Buffer
	if err := f.Clean(&b, src); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestCleanRemovesOnlyTheLocation(t *testing.T) {
	for name, file := range samples() {
		f, err := parse(file)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := cleaned(t, f, strings.NewReader(file))
		if len(got) != len(file) || strings.Contains(got, "37.5") || strings.Contains(got, "XMP") || f.IsAudio {
			t.Errorf("%s: %q", name, got)
		}
		for at := range file {
			if strings.HasPrefix(file[at:], pixels) && !strings.HasPrefix(got[at:], pixels) {
				t.Errorf("%s has lost the pixels at %d", name, at)
			}
		}
		if cleaned(t, f, iotest.OneByteReader(strings.NewReader(file))) != got {
			t.Errorf("%s: the result depends on the size of reads", name)
		}
		if _, err := parse(got); err != nil {
			t.Errorf("%s is damaged afterwards: %v", name, err)
		}
	}
}

func TestParseDescribesTheFile(t *testing.T) {
	for file, want := range map[string][3]any{
		brand + boxOf("moov", trackOf("soun")): {true, 0, 0}, recording("\x02"): {true, 0, 0}, heif(): {false, 3024, 4032},
	} {
		if f, err := parse(file); err != nil || [3]any{f.IsAudio, f.Width, f.Height} != want {
			t.Errorf("%.20q: %+v, %v", file, f, err)
		}
	}
}

func TestUnknownStructures(t *testing.T) {
	for name, file := range map[string]string{
		"empty": "", "text": place, "no movie": brand + boxOf("mdat", pixels), "compressed": brand + boxOf("moov", boxOf("cmov", place)),
		"a route without an id": brand + boxOf("moov", trackOf("vide"), trackOf("camm"), boxOf("mvex", pixels)),
		"a route without sizes": brand + boxOf("moov", trackOf("vide"), trackOf("camm")),
		"a damaged fragment":    fragmentedVideo() + u32(9999) + "moof" + place,
		"Canon":                 boxOf("ftyp", "crx ") + boxOf("moov", trackOf("vide")),
		"directory outside":     "II*\x00\xff\xff\x00\x00" + place,
	} {
		if _, err := parse(file); !errors.Is(err, ErrUnknown) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Parse(strings.NewReader(brand), 100); !errors.Is(err, io.EOF) {
		t.Errorf("a failed read: %v", err)
	}
}

func FuzzClean(f *testing.F) {
	for _, file := range samples() {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file string) {
		parsed, err := parse(file)
		if errors.Is(err, ErrUnknown) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := cleaned(t, parsed, strings.NewReader(file)); len(got) != len(file) {
			t.Fatalf("%d bytes became %d", len(file), len(got))
		}
	})
}
