package text

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// ValidName reports whether people can read s as a name: one line of at most limit characters, of which one can be seen.
func ValidName(s string, limit int) bool {
	return utf8.ValidString(s) && Fits(s, limit) && strings.ContainsFunc(s, isVisible) &&
		!strings.ContainsFunc(s, isForbidden)
}

// CleanName returns s without the characters that names cannot have, and at most limit characters of it.
func CleanName(s string, limit int) string {
	s = strings.Map(func(r rune) rune {
		if isForbidden(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, ""))
	return strings.TrimSpace(First(strings.TrimSpace(s), limit))
}

// LowerName returns a name in the form in which it is indexed: in lower case, without characters that keys of the store
// cannot hold.
func LowerName(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '"' || r == '\\' {
			return -1
		}
		return unicode.ToLower(r)
	}, s)
}

// isVisible reports whether a character can be seen by itself. Hangul fillers and the empty Braille pattern count as
// letters and symbols in Unicode, but look like a space.
func isVisible(r rune) bool {
	switch r {
	case '\u115f', '\u1160', '\u3164', '\uffa0', '\u2800':
		return false
	}
	return unicode.In(r, unicode.L, unicode.N, unicode.P, unicode.S, unicode.Co)
}

// isForbidden reports whether names cannot have r: a control character, a separator of lines or paragraphs, or a mark
// that reverses the direction of the text, with which a name could imitate another.
func isForbidden(r rune) bool {
	return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || r >= '\u202a' && r <= '\u202e' || r >= '\u2066' && r <= '\u2069'
}
