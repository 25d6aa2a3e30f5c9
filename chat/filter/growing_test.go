package filter

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestGrowingTextIsMaskedLikeTheWholeOne(t *testing.T) {
	f := New([]string{"darn", "bad egg", "*heck", "바보"}, []string{"evil.com"}, "바보같이")
	parts := []string{" ", " ", " ", "darn", "bad", " egg", "heck", "바", "보", "같이", "evil", ".com", "/x", "fine "}
	rapid.Check(t, func(t *rapid.T) {
		whole := strings.Join(rapid.SliceOfN(rapid.SampledFrom(parts), 10, 40).Draw(t, "text"), "") + strings.Repeat(" ok", 9)
		want, _ := f.Mask(whole)
		shown, done := "", 0
		for end := range whole {
			masked, used, _ := f.MaskGrowing(whole[done:end])
			shown, done = shown+masked, done+used
		}
		if !strings.HasPrefix(want, shown) || len(want)-len(shown) > 15 {
			t.Fatalf("%q shows as %q, want most of %q", whole, shown, want)
		}
	})
}
