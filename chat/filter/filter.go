// Package filter finds forbidden words and links in texts, and masks them. It compares texts as the search does (text.Fold). The
// time for a text grows with its length, and not with that of the lists.
//
// The result depends on the Unicode tables of the build. So the node of the sender filters a message, and Apply does not.
package filter

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/search"
)

// Filter has the forbidden words and links of a namespace. It is safe for concurrent use.
type Filter struct {
	words   wordList
	allowed wordList
	links   *hostSet
	reach   int // code points of the longest item
}

// New returns the filter for the lists. A forbidden word within an allowed one stays. New ignores empty and overlong
// words, and hosts that CheckHost refuses.
func New(words, links []string, allowed ...string) *Filter {
	return &Filter{words: newWordList(words), allowed: newWordList(allowed), links: newHostSet(links), reach: reachOf(words, links, allowed)}
}

// WithoutLinks returns a filter with the same words that forbids no link.
func (f *Filter) WithoutLinks() *Filter {
	return &Filter{words: f.words, allowed: f.allowed, links: newHostSet(nil), reach: f.reach}
}

// Mask returns s with a * for each character of its forbidden words and links, and whether it has found any.
func (f *Filter) Mask(s string) (masked string, found bool) {
	var short [256]char // most texts need no allocation
	chars := fold(short[:0], s)
	f.mark(chars, s)
	if !slices.ContainsFunc(chars, func(c char) bool { return c.isForbidden }) {
		return s, false
	}
	var out strings.Builder
	done := 0 // bytes of s that out has
	for _, c := range chars {
		if at := int(c.at); c.isForbidden && at >= done {
			out.WriteString(s[done:at])
			out.WriteByte('*')
			done = at + clusterLength(s[at:])
		}
	}
	out.WriteString(s[done:])
	return out.String(), true
}

// mark marks the forbidden words and links of s, whose folded form is chars.
func (f *Filter) mark(chars []char, s string) {
	f.markInOrder(chars, s)
	if strings.ContainsFunc(s, isDirectionControl) {
		f.markReordered(chars, s)
	}
}

// markInOrder is mark for a text that screens show in the order of its characters.
func (f *Filter) markInOrder(chars []char, s string) {
	f.links.mark(chars) // first, since it takes a marked character for a part of a link
	f.markWords(chars, s)
	if shown := asShown(chars, s); shown != nil {
		f.links.mark(shown)
		f.markWords(shown, s)
		copyMarks(chars, shown)
	}
}

// markWords marks the forbidden words of s, whose folded form is chars. A match in a part of a word marks the whole word.
func (f *Filter) markWords(chars []char, s string) {
	if f.words.isEmpty() {
		return
	}
	f.allowed.find(chars, s, func(from, to int) {
		for i := from; i < to; i++ {
			chars[i].isAllowed = true
		}
	})
	f.words.find(chars, s, func(from, to int) {
		if slices.ContainsFunc(chars[from:to], func(c char) bool { return !c.isAllowed }) {
			forbid(chars[from:to])
		}
	})
	spread := func(from, to *char) { to.isForbidden = to.isForbidden || from.isForbidden && from.inWord && to.inWord }
	for i := 1; i < len(chars); i++ {
		spread(&chars[i-1], &chars[i])
	}
	for i := len(chars) - 1; i > 0; i-- {
		spread(&chars[i], &chars[i-1])
	}
}

// char is a code point of a folded text.
type char struct {
	r           rune
	at          int32 // offset of its cluster in the original text
	inWord      bool  // it belongs to a word of a script with spaces
	isAllowed   bool
	isForbidden bool
}

// nonJoiner is invisible, but text.Fold keeps it for Persian. Inside a word it would hide that word.
const nonJoiner = "\u200c"

// fold appends the folded form of s to chars. Each run of white space becomes one space. The form has at most
// two code points for each byte of s.
func fold(chars []char, s string) []char {
	chars = slices.Grow(chars, utf8.RuneCountInString(s))
	last := char{r: ' '}
	for at := 0; at < len(s); {
		length := clusterLength(s[at:])
		cluster := s[at : at+length]
		if first, size := utf8.DecodeRuneInString(cluster); text.IsPhrase(first) {
			cluster = cluster[:size]
		} else if length > 1 {
			cluster = text.Fold(strings.ReplaceAll(cluster, nonJoiner, ""))
		}
		for _, r := range cluster {
			if r < utf8.RuneSelf {
				r = unicode.ToLower(r)
			}
			if unicode.IsSpace(r) {
				if r = ' '; last.r == ' ' {
					continue
				}
			}
			last = char{r: r, at: int32(at), inWord: search.InWord(r, last.inWord)}
			chars = append(chars, last)
		}
		at += length
	}
	return chars
}

// withAccents returns chars, the folded form of s, with the accents that its Latin letters have in s. It returns nil if
// they have none.
func withAccents(chars []char, s string) (accented []char) {
	for i, c := range chars {
		if i > 0 && chars[i-1].at == c.at { // A long cluster must be read only once.
			continue
		}
		cluster := s[c.at:]
		cluster = cluster[:clusterLength(cluster)]
		if len(cluster) == 1 || c.r < 'a' || c.r > 'z' {
			continue
		}
		visible := strings.Map(func(r rune) rune {
			if unicode.Is(unicode.Cf, r) {
				return -1
			}
			return unicode.ToLower(r)
		}, cluster)
		letter, _ := utf8.DecodeRuneInString(norm.NFKC.String(visible))
		if letter >= utf8.RuneSelf && text.Fold(string(letter)) == string(c.r) {
			if accented == nil {
				accented = slices.Clone(chars)
			}
			accented[i].r = letter
		}
	}
	return accented
}

// clusterLength returns the bytes of the first code point of s, with the following ones that folding may join to it or remove.
func clusterLength(s string) int {
	first, end := utf8.DecodeRuneInString(s)
	if first >= 'ㄱ' && first <= 'ㅎ' { // folding joins a Korean consonant and a vowel that were typed apart
		if r, size := utf8.DecodeRuneInString(s[end:]); r >= 'ㅏ' && r <= 'ㅣ' {
			end += size
		}
	}
	for end < len(s) && s[end] >= utf8.RuneSelf {
		r, size := utf8.DecodeRuneInString(s[end:])
		if text.IsCJK(r) || norm.NFKC.PropertiesString(s[end:]).BoundaryBefore() && !unicode.In(r, unicode.Mn, unicode.Cf) {
			break
		}
		end += size
	}
	return end
}

// forbid marks characters.
func forbid(chars []char) {
	for i := range chars {
		chars[i].isForbidden = true
	}
}
