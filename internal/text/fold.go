package text

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Fold returns the form of s that searches compare. It has no case, no accents, no invisible characters, and one form
// for each character that Unicode has in several. Marks stay where they make another letter or word: in Thai, Hindi and
// Japanese, and in Cyrillic letters such as й.
//
// The result depends on the Unicode tables of the build. Indexes that contain it therefore need a version.
func Fold(s string) string {
	if isPlain(s) {
		return strings.ToLower(s)
	}
	s = norm.NFKC.String(withFewPhrases(s))
	s = norm.NFKC.String(cases.Fold().String(s))
	without := withoutMarks(s)
	s = norm.NFKC.String(without)
	if s != without { // a mark that stood behind an invisible character has joined a letter
		s = norm.NFKC.String(withoutMarks(s))
	}
	return s
}

// IsPhrase reports whether r is one of the two Arabic ligatures that unfold to a phrase, of up to 18 code points.
// No other character unfolds to more than two code points for each of its bytes.
func IsPhrase(r rune) bool { return r == '\ufdfa' || r == '\ufdfb' }

// withFewPhrases replaces all but the first 100 such ligatures by spaces, which bounds the size of a folded text.
// A search still finds their words.
func withFewPhrases(s string) string {
	left := 100
	return strings.Map(func(r rune) rune {
		if !IsPhrase(r) {
			return r
		}
		left--
		if left < 0 {
			return ' '
		}
		return r
	}, s)
}

// isPlain reports whether lower-casing is enough to fold s. This is true for most texts.
func isPlain(s string) bool {
	for _, r := range s {
		if r >= utf8.RuneSelf && !IsCJK(r) && (r < 'А' || r > 'я') && (r < 0x3001 || r > 0x3003) {
			return false
		}
	}
	return true
}

// IsCJK reports whether r is one of the most frequent Korean, Chinese and Japanese characters. Fold does not change
// them.
func IsCJK(r rune) bool {
	return r >= 0xac00 && r <= 0xd7a3 || r >= 0x4e00 && r <= 0x9fff || r >= 0x3041 && r <= 0x3096 || r >= 0x30a1 && r <= 0x30fa || r == 0x30fc
}

// typedAs has letters that people type as others, and that Unicode does not decompose. Other Cyrillic letters with marks,
// such as й and ї, have their own keys.
var typedAs = map[rune]string{
	'æ': "ae", 'œ': "oe", 'ø': "o", 'đ': "d", 'ð': "d", 'þ': "th", 'ħ': "h", 'ł': "l", 'ŧ': "t", 'ı': "i", 'ə': "e",
	'ё': "е", 'ѐ': "е", 'ѝ': "и",
	'ٱ': "ا", 'ى': "ي", 'ی': "ي", 'ک': "ك", 'ة': "ه",
}

// withoutMarks removes accents, optional vowels and invisible characters from a text in lower case and Unicode form
// NFKC.
func withoutMarks(s string) string {
	b := make([]byte, 0, len(s))
	optional := false // people leave out the marks after the last letter
	for i, r := range s {
		switch { // cases.Fold swaps the two cases of Cherokee letters
		case r >= 0xab70 && r <= 0xabbf:
			r -= 0xab70 - 0x13a0
		case r >= 0x13f8 && r <= 0x13fd:
			r -= 8
		}
		switch {
		case r < utf8.RuneSelf:
			optional = r >= 'a' && r <= 'z'
			b = append(b, byte(r))
			continue
		case isWestern(r):
			optional = true
		case isInvisible(r), optional && unicode.Is(unicode.Mn, r):
			continue
		default:
			optional = unicode.In(r, unicode.Hebrew, unicode.Arabic)
		}
		if optional && !isCyrillic(r) {
			if d := norm.NFD.PropertiesString(s[i:]).Decomposition(); len(d) > 0 {
				r, _ = utf8.DecodeRune(d)
			}
		}
		if typed := typedAs[r]; optional && typed != "" {
			b = append(b, typed...)
			continue
		}
		b = utf8.AppendRune(b, r)
	}
	return string(b)
}

// isWestern reports whether r is in a block of Latin, Greek or Cyrillic letters.
func isWestern(r rune) bool {
	return r >= 0xc0 && r < 0x2b0 || r >= 0x370 && r < 0x400 || isCyrillic(r) || r >= 0x1e00 && r < 0x2000
}

func isCyrillic(r rune) bool { return r >= 0x400 && r < 0x530 }

// isInvisible reports whether r changes at most the look of the characters around it. The zero width non-joiner is not
// included: in Persian it separates parts of a word, as a space does.
func isInvisible(r rune) bool {
	const nonJoiner, tatweel = '\u200c', '\u0640'
	return r != nonJoiner && (r == tatweel || unicode.In(r, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point))
}
