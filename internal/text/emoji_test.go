package text

import "testing"

func TestIsEmoji(t *testing.T) {
	for want, reactions := range map[bool][]string{
		true:  {"👍", "👍🏽", "❤", "‼", "ℹ", "1️⃣", "🇰🇷", "👨‍👩‍👧‍👦", "◽"},
		false: {"", "+1", "+", "a", "가", "4", ":party:", "👍👍", "👍 call me", "🅱🅰🅳", "🇧🇦🇩"},
	} {
		for _, s := range reactions {
			if IsEmoji(Emoji(s)) != want {
				t.Errorf("IsEmoji(%q) is not %v", s, want)
			}
		}
	}
}
