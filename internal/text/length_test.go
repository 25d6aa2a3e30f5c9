package text

import (
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
)

func TestCharactersStayWhole(t *testing.T) {
	for name, c := range map[string]string{
		"flag": "🇰🇷", "family": "👩\u200d👩\u200d👧\u200d👦", "skin tone": "👍🏽", "keycap": "1\ufe0f\u20e3", "accent": "e\u0301",
		"decomposed Hangul": "\u1112\u1161\u11ab", "Devanagari": "क्षि", "Thai": "น้ำ", "line end": "\r\n",
	} {
		s := "abcd" + c + c
		if got := First(s, 5); got != "abcd"+c {
			t.Errorf("%s: First returns %+q", name, got)
		}
		if !Fits(s, 6) || Fits(s, 5) {
			t.Errorf("%s does not count as one character", name)
		}
		if got := FirstCodePoints(s, utf8.RuneCountInString(s)-1); got != "abcd"+c {
			t.Errorf("%s: FirstCodePoints returns %+q", name, got)
		}
		if got := FirstBytes(s, len(s)-1); got != "abcd"+c {
			t.Errorf("%s: FirstBytes returns %+q", name, got)
		}
	}
	name := strings.Repeat("\u1112\u1161\u11ab", 64)
	if !ValidName(name, 64) || ValidName(name+"a", 64) || CleanName(name+"a", 64) != name {
		t.Error("a name of 64 decomposed syllables does not have 64 characters")
	}
}

func TestBytesOfCharactersAreBounded(t *testing.T) {
	tower := "a" + strings.Repeat("\u0301", 1000)
	if got := First(tower, 4); got != tower[:63] || Fits(tower, 4) {
		t.Errorf("First returns %d bytes of one long character", len(got))
	}
	if got := First("ab"+tower, 4); got != "ab" {
		t.Errorf("First returns %+q", got)
	}
}

// Limits in code points were released, so every text within them must fit.
func TestCodePointsWithinTheLimitFit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, limit := rapid.String().Draw(t, "text"), rapid.IntRange(0, 20).Draw(t, "limit")
		if !Fits(s, utf8.RuneCountInString(s)) {
			t.Fatal("the text does not fit")
		}
		if got := First(s, limit); !utf8.ValidString(got) || !strings.HasPrefix(s, got) || !Fits(got, limit) {
			t.Fatalf("First returns %+q", got)
		}
	})
}
