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
