package filter

import (
	"hash/fnv"
	"unicode"
	"unicode/utf8"
)

const brailleBlank = '\u2800'

// Fingerprint returns a hash that is equal for texts that read the same. It ignores case, accents, look-alike letters,
// Markdown, spaces and invisible characters. The result is never 0.
func Fingerprint(s string) uint64 {
	chars := fold(nil, s)
	if shown := asShown(chars, s); shown != nil {
		chars = shown
	}
	visible := make([]byte, 0, len(s))
	for _, c := range chars {
		if !isBlank(c.r) {
			visible = utf8.AppendRune(visible, c.r)
		}
	}
	hash := fnv.New64a()
	_, _ = hash.Write(visible) // a hash accepts everything
	return max(hash.Sum64(), 1)
}

func isBlank(r rune) bool {
	return r == ' ' || r == brailleBlank ||
		unicode.In(r, unicode.Cc, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}
