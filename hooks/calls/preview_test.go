package calls

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage"
)

func TestPreviewEndsBetweenCharacters(t *testing.T) {
	for _, c := range []string{"🇰🇷", "👩\u200d👧", "\u1112\u1161\u11ab"} {
		want := strings.Repeat("0", headText-1) + c
		last := &storage.Entry{Seq: 1, Type: storage.TypeText, JSON: []byte(`{"from":{"user":"ann"},"data":{"text":"` + want + ` and more"}}`)}
		if got := HeadOf(storage.Head{Seq: 1}, last, nil).Text; got != want {
			t.Errorf("the preview is %+q, want %+q", got, want)
		}
	}
}
