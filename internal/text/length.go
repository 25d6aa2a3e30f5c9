package text

import (
	"unicode/utf8"

	"github.com/clipperhouse/uax29/v2/graphemes"
)

// A character is what a reader sees as one: a grapheme cluster of Unicode (UAX #29), such as a flag, a family emoji or a
// syllable in three parts. Apply must not use this file, because the library's tables change with its releases.

// BytesPerCharacter bounds the bytes of a text with a limit in characters, since one character can have any number of
// accents. It is an average: single characters may be longer.
const BytesPerCharacter = 16

// Fits reports whether s has at most limit characters, and at most BytesPerCharacter times as many bytes.
func Fits(s string, limit int) bool { return len(First(s, limit)) == len(s) }

// First returns the longest beginning of s that Fits the limit.
func First(s string, limit int) string { return cut(s, limit, limit*BytesPerCharacter) }

// FirstBytes returns the characters of s that lie within its first limit bytes.
func FirstBytes(s string, limit int) string { return cut(s, limit, limit) }

// FirstCodePoints returns the characters of s that lie within its first limit code points. It is for fields whose schema
// has a maxLength, which counts code points.
func FirstCodePoints(s string, limit int) string {
	for i := range s {
		if limit--; limit < 0 {
			return FirstBytes(s, i)
		}
	}
	return s
}

// cut returns the longest beginning of s within both limits. If even the first character has too many bytes, cut
// returns the code points of it that fit.
func cut(s string, characters, bytes int) string {
	if len(s) <= characters {
		return s
	}
	end := 0
	all := graphemes.FromString(s[:min(len(s), bytes+utf8.UTFMax)]) // the next code point decides on a boundary
	for ; characters > 0 && all.Next() && all.End() <= bytes; characters-- {
		end = all.End()
	}
	if end == 0 {
		for end = bytes; end > 0 && !utf8.RuneStart(s[end]); {
			end--
		}
	}
	return s[:end]
}
