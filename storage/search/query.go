package search

import (
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
)

// Limits of a query.
const (
	maxQuery = 256 // characters
	maxParts = 16
)

// Errors of Parse, written for users.
var (
	errEmpty = errors.New("must have a word, or a Korean, Japanese or Chinese character")
	errLong  = errors.New("must have at most 256 characters")
	errParts = errors.New("must have at most 16 parts")
)

// Query is a parsed search query. A text matches if it has all parts:
//
//	hello wor     the word "hello" and a word that begins with "wor"
//	안녕          these characters, also within a longer run
//	"to be or"    exactly this text, also within words
//
// The last word also matches the beginning of a longer word, because the user may still be typing. A space after it
// prevents this.
type Query struct {
	parts    []part
	patterns []pattern
}

type part struct {
	kind kind
	text string // normalized
}

type kind byte

const (
	whole  kind = iota // a word
	begins             // the beginning of a word
	inGram             // part of a run of characters
	phrase             // part of the text
)

// pattern is a condition on the terms of a text. The terms of a matching text satisfy all patterns of the query, each
// by at least one term. A text that satisfies them need not match.
type pattern struct {
	text string
	how  comparison
}

// comparison says how a pattern is compared with a term.
type comparison byte

// longWord also satisfies endsWith and contains, because an index stores only the beginning of a long word.
const (
	equals comparison = iota
	beginsWith
	endsWith
	contains
)

// matches reports whether a term satisfies the pattern.
func (p *pattern) matches(term []byte) bool {
	if string(term) == anyTerm {
		return true
	}
	switch p.how {
	case equals:
		return string(term) == p.text
	case beginsWith:
		return len(term) >= len(p.text) && string(term[:len(p.text)]) == p.text
	case endsWith:
		return len(term) >= len(p.text) && string(term[len(term)-len(p.text):]) == p.text || string(term) == longWord
	case contains:
		return strings.Contains(string(term), p.text) || string(term) == longWord
	}
	return false
}

// Parse parses a query. It fails only if the query is too long or has nothing to search for.
func Parse(s string) (*Query, error) {
	if !text.Fits(s, maxQuery) {
		return nil, errLong
	}
	q := &Query{}
	s = normalize(strings.Map(straightQuote, strings.ToValidUTF8(s, " ")))
	for s != "" {
		words, rest, quoted := strings.Cut(s, `"`)
		q.words(words, quoted)
		s = ""
		if quoted {
			var quote string
			quote, s, _ = strings.Cut(rest, `"`)
			q.phrase(strings.TrimSpace(quote))
		}
		if len(q.parts) > maxParts {
			return nil, errParts
		}
	}
	if len(q.parts) == 0 {
		return nil, errEmpty
	}
	slices.SortFunc(q.patterns, func(a, b pattern) int {
		if a.how != b.how {
			return int(a.how) - int(b.how)
		}
		return strings.Compare(a.text, b.text)
	})
	q.patterns = slices.Compact(q.patterns)
	return q, nil
}

// straightQuote returns " for the quotation marks of all languages, and other characters unchanged.
func straightQuote(r rune) rune {
	if strings.ContainsRune("“”„‟«»＂「」", r) {
		return '"'
	}
	return r
}

// words adds the words and runs outside of quotes. closed reports that a quoted part follows, so the last word is
// complete.
func (q *Query) words(s string, closed bool) {
	last, from := -1, len(q.parts)
	eachRun(s, func(c class, run string) bool {
		if c == gram {
			q.parts = append(q.parts, part{inGram, run})
			q.grams(run)
			last = -1
			return len(q.parts) <= maxParts
		}
		last = len(q.parts)
		run, _ = withoutPrefix(run, 3, arabicArticles...) // A shorter rest is often another word.
		q.parts = append(q.parts, part{whole, run})
		return len(q.parts) <= maxParts
	})
	if last >= 0 && !closed && strings.HasSuffix(s, q.parts[last].text) {
		q.parts[last].kind = begins
	}
	for _, n := range q.parts[from:] {
		switch n.kind {
		case whole:
			q.patterns = append(q.patterns, pattern{indexedPart(n.text), equals})
		case begins:
			q.addPrefix(n.text)
		}
	}
}

// phrase adds a quoted part. Its first and last word may be parts of longer words.
func (q *Query) phrase(s string) {
	if s == "" {
		return
	}
	at := 0
	first, _ := utf8.DecodeRuneInString(s)
	found := false
	eachRun(s, func(c class, run string) bool {
		from := at + strings.Index(s[at:], run)
		at = from + len(run)
		found = true
		switch {
		case from == 0 && unicode.IsMark(first): // in a text, the mark belongs to the character before it
		case c == gram:
			q.grams(run)
		case from == 0 && at == len(s):
			if len(run) <= maxTerm {
				q.patterns = append(q.patterns, pattern{run, contains})
			} else {
				q.patterns = append(q.patterns, pattern{longWord, equals})
			}
		case from == 0:
			if len(run) <= maxTerm {
				q.patterns = append(q.patterns, pattern{run, endsWith})
			} else {
				q.patterns = append(q.patterns, pattern{longWord, equals})
			}
		case at == len(s):
			q.addPrefix(run)
		default:
			q.patterns = append(q.patterns, pattern{indexedPart(run), equals})
		}
		return true
	})
	if found {
		q.parts = append(q.parts, part{phrase, s})
	}
}

func (q *Query) addPrefix(s string) {
	if len(s) > maxTerm {
		q.patterns = append(q.patterns, pattern{indexedPart(s), equals}, pattern{longWord, equals})
		return
	}
	q.patterns = append(q.patterns, pattern{s, beginsWith})
}

// grams adds the pairs of adjacent characters of a run, or its only character.
func (q *Query) grams(run string) {
	add := func(s string) { q.patterns = append(q.patterns, pattern{s, equals}) }
	if utf8.RuneCountInString(run) == 1 {
		add(run)
		return
	}
	grams(run, func(string) {}, add)
}

// Match reports whether a text, as Text returns it, has all parts of the query.
func (q *Query) Match(s string) bool {
	var found uint32
	all := uint32(1)<<len(q.parts) - 1
	for i, n := range q.parts {
		if n.kind == phrase && strings.Contains(s, n.text) {
			found |= 1 << i
		}
	}
	eachRun(s, func(c class, run string) bool {
		eachForm(run, func(form string) {
			for i, n := range q.parts {
				if n.isIn(c, form) {
					found |= 1 << i
				}
			}
		})
		return found != all
	})
	return found == all
}

// isIn reports whether a word or a run of a text has the part. It is false for a phrase.
func (n part) isIn(c class, run string) bool {
	switch n.kind {
	case whole:
		return c == word && run == n.text
	case begins:
		return c == word && strings.HasPrefix(run, n.text)
	case inGram:
		return c == gram && strings.Contains(run, n.text)
	}
	return false
}
