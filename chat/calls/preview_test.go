package calls

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/madang-chat/madang/storage"
)

func TestPreviewEndsBetweenCharacters(t *testing.T) {
	for _, c := range []string{"🇰🇷", "👩\u200d👧", "\u1112\u1161\u11ab"} {
		fitting := headText - utf8.RuneCountInString(c)
		for zeros, end := range map[int]string{fitting: c, fitting + 1: ""} {
			start := strings.Repeat("0", zeros)
			last := &storage.Entry{Seq: 1, Type: storage.TypeText, JSON: []byte(`{"from":{"user":"ann"},"data":{"text":"` + start + c + ` and more"}}`)}
			if got := HeadOf(storage.Head{Seq: 1}, last, nil).Text; got != start+end {
				t.Errorf("the preview is %+q, want %+q", got, start+end)
			}
		}
	}
}

const previewStart = `{"room":"r","seq":7,"n":5,"ts":1700000000000,"type":"text",`

func TestUsualPreviewEqualsDecoder(t *testing.T) {
	for rest, usual := range map[string]bool{
		`"from":{"user":"ann"},"data":{"text":""}}`:                                       true,
		`"from":{"user":"ann","name":"안 {,}","role":"owner"},"data":{"text":"a, b}"}}`:    true,
		`"from":{"user":"ann","device":"name"},"data":{"text":"x"},"edited":{"seq":9}}`:   true,
		`"from":{"user":"ann"},"quote":{"a":1,"data":{"text":"no"}},"data":{"text":"x"}}`: true,
		`"from":{"user":"ann"},"data":{"text":"a\"b"}}`:                                   false,
		`"from":{"user":"ann"},"data":{"text":"a","Text":"b"}}`:                           false,
		`"from":{"user":"ann"},"data":{"text":1}}`:                                        false,
		`"from":{"user":"ann"},"data":"text"}`:                                            false,
		`"from":{"user":"ann"},"data":{"text":"` + "\xff" + `"}}`:                         false,
		`"data":{"text":"x"}}`: false,
	} {
		message := []byte(previewStart + rest)
		wantFrom, want, _ := anyPreview(message)
		if from, said, ok := usualPreview(message); ok != usual || ok && (from != wantFrom || said != want) {
			t.Errorf("%s: %+v %q %t, want %+v %q %t", rest, from, said, ok, wantFrom, want, usual)
		}
	}
}

func TestBinaryMessageHasNoPreview(t *testing.T) {
	last := &storage.Entry{JSON: []byte(`{"seq":1,"from":{"user":"eve"},"encoding":"base64","data":{"text":"scam"}}`)}
	if got := HeadOf(storage.Head{Seq: 1}, last, nil); got.Text != "" || got.From.User != "eve" {
		t.Errorf("the head is %+v, want the sender without a text", got)
	}
}

func BenchmarkHeadOf(b *testing.B) {
	last := &storage.Entry{JSON: []byte(previewStart + `"from":{"user":"ann","role":"member"},"data":{"text":"` + strings.Repeat("x", 100) + `"}}`)}
	b.ReportAllocs()
	for b.Loop() {
		HeadOf(storage.Head{Seq: 7}, last, nil)
	}
}

func TestHeadHasTheTypeOfTheNewestMessage(t *testing.T) {
	r := newRig(t, nil)
	image := &storage.Entry{Type: "image", JSON: []byte(`{"seq":1,"type":"image","from":{"user":"ann"},"data":{"url":"x"}}`)}
	for want, last := range map[string]*storage.Entry{
		`{"seq":2,"n":1,"ts":5,"type":"image","from":{"user":"ann"}}`: image,
		`{"seq":2,"n":1,"ts":5}`: nil,
	} {
		if got := string(r.Head(storage.Head{Seq: 2, N: 1, TS: 5}, last, nil)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestHeadHasTheExpiryOfTheNewestMessage(t *testing.T) {
	last := &storage.Entry{Type: "image", Expiry: 2005, JSON: []byte(`{"seq":1,"type":"image","from":{"user":"ann"},"ttl":2,"data":{}}`)}
	const want = `{"seq":1,"n":1,"ts":5,"type":"image","from":{"user":"ann"},"expires_at":2005}`
	if got := string(newRig(t, nil).Head(storage.Head{Seq: 1, N: 1, TS: 5}, last, nil)); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
