package search

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
)

// Some scripts have no spaces between words (Chinese, Japanese, Thai), or attach particles to words (Korean). They are
// searched by substring: a term is one character or two adjacent ones. All other scripts are searched by word. The
// terms depend only on the text, so all nodes find the same messages.

// Limits of an index. They change only the cost of a search, and not its result.
const (
	maxTerm  = 64   // bytes of a word that an index stores
	maxTerms = 4000 // different terms of a message that an index stores

	// MaxIndexed is the size, in bytes, of the largest message whose text an index needs.
	MaxIndexed = 32 << 10
)

// termsVersion must be raised when the output of Text, eachTerm or WithFileNames changes, which includes a new version
// of Unicode. Indexes of another version are rebuilt.
const termsVersion = 5

// Terms that are not part of the text.
const (
	senderTerm = "\x01" // prefix of the term for the sender of a message
	// longWord is an extra term of texts with a word longer than maxTerm, of which an index stores only the beginning.
	// No other term starts with this byte.
	longWord = "\x02"
	// anyTerm replaces the terms of a message beyond maxTerms or MaxIndexed. It satisfies every pattern, so that each
	// search reads the message.
	anyTerm = "\x03"
)

// normalize returns the form of s that searches compare: folded, with a straight apostrophe for the curly one that
// phones type.
func normalize(s string) string { return strings.ReplaceAll(text.Fold(s), "’", "'") }

// arabicArticles has "the" with the words that Arabic joins to it, such as "and" and "with".
var arabicArticles = []string{"ال", "وال", "بال", "كال", "فال", "لل", "وبال", "ولل"}

// withoutPrefix returns the rest of an Arabic word after one of the prefixes, if the rest has enough letters.
func withoutPrefix(word string, letters int, prefixes ...string) (rest string, ok bool) {
	const bytesPerLetter = 2
	if word[0] < utf8.RuneSelf {
		return word, false
	}
	for _, prefix := range prefixes {
		if rest, ok = strings.CutPrefix(word, prefix); ok && len(rest) >= letters*bytesPerLetter {
			return rest, true
		}
	}
	return word, false
}

// eachForm calls f for a word of a text, and for its forms without the joined Arabic "and" and "the".
func eachForm(word string, f func(form string)) {
	f(word)
	if rest, ok := withoutPrefix(word, 2, "و"); ok {
		f(rest)
	}
	if rest, ok := withoutPrefix(word, 2, arabicArticles...); ok {
		f(rest)
	}
}

// hasManyTerms reports whether a normalized text has more than maxTerms different terms.
func hasManyTerms(s string) bool {
	if len(s) <= maxTerms { // A text has at most one term for each byte.
		return false
	}
	seen := map[string]bool{}
	eachTerm(s, func(term string) { seen[term] = true })
	return len(seen) > maxTerms
}

// class says how a character is searched.
type class byte

const (
	none class = iota // separates words
	word
	gram
)

// scripts are the scripts that are searched by substring.
var scripts = []*unicode.RangeTable{
	unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana, unicode.Bopomofo, unicode.Thai, unicode.Lao, unicode.Khmer,
	unicode.Myanmar, unicode.Tibetan, unicode.Yi,
}

// classOf returns the class of r after a character of class before. A combining mark has the class of the character
// before it.
func classOf(r rune, before class) class {
	switch {
	case r < utf8.RuneSelf:
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' {
			return word
		}
		return none
	case text.IsCJK(r):
		return gram
	case unicode.In(r, scripts...), r >= 0x2190 && unicode.Is(unicode.So, r): // includes emoji
		if unicode.IsPunct(r) {
			return none
		}
		return gram
	case unicode.IsMark(r):
		if before == none {
			return word
		}
		return before
	case unicode.IsLetter(r), unicode.IsNumber(r):
		return word
	}
	return none
}

// InWord reports whether a character of a folded text belongs to a word of a script with spaces. afterWord says that of the
// character before it.
func InWord(r rune, afterWord bool) bool {
	if afterWord {
		return classOf(r, word) == word
	}
	return classOf(r, gram) == word
}

// eachRun calls f for each word of a normalized text, and for each run of characters searched by substring. It goes in
// order and stops when f returns false.
func eachRun(s string, f func(c class, run string) (more bool)) {
	was, from := none, 0
	for i, r := range s {
		c := classOf(r, was)
		if c == was {
			continue
		}
		if was != none && !f(was, s[from:i]) {
			return
		}
		was, from = c, i
	}
	if was != none {
		f(was, s[from:])
	}
}

// eachTerm calls f for each term of a normalized text, repeated terms included. A text has at most two terms per
// character.
func eachTerm(s string, f func(term string)) {
	eachRun(s, func(c class, run string) bool {
		if c == gram {
			grams(run, f, f)
			return true
		}
		if len(run) > maxTerm {
			f(longWord)
		}
		eachForm(run, func(form string) { f(indexedPart(form)) })
		return true
	})
}

// grams calls one for each character of a run, and two for each pair of adjacent characters.
func grams(run string, one, two func(string)) {
	before := 0
	for i, r := range run {
		n := i + utf8.RuneLen(r)
		if r == utf8.RuneError { // an invalid byte is shorter than RuneError
			_, size := utf8.DecodeRuneInString(run[i:])
			n = i + size
		}
		one(run[i:n])
		if i > 0 {
			two(run[before:n])
		}
		before = i
	}
}

// indexedPart returns the part of a word that an index stores.
func indexedPart(s string) string {
	if len(s) <= maxTerm {
		return s
	}
	n := maxTerm
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}
