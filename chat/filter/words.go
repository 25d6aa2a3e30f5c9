package filter

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// maxWord limits the code points of a folded word or phrase.
const maxWord = 100

// Symbols that stand before and after each word of a script with spaces, in texts and in patterns. With them, a search for
// substrings finds whole words.
const (
	wordStart rune = -1 - iota
	wordEnd
)

// eachSymbol calls f for each code point of a folded text and for each edge of a word. read is the number of code points so far.
func eachSymbol(chars []char, f func(symbol rune, read int)) {
	for i, c := range chars {
		if c.inWord && (i == 0 || !chars[i-1].inWord) {
			f(wordStart, i)
		}
		f(c.r, i+1)
		if c.inWord && (i+1 == len(chars) || !chars[i+1].inWord) {
			f(wordEnd, i+1)
		}
	}
}

// lettersOf returns the folded form of a listed word without its stars. Latin letters keep their accents.
func lettersOf(word string) (chars []char, hasAccents bool) {
	word = strings.TrimSpace(strings.Trim(strings.TrimSpace(word), "*"))
	chars = fold(nil, word)
	if accented := withAccents(chars, word); accented != nil {
		return accented, true
	}
	return chars, false
}

// patternOf returns the symbols of a listed word, and how many of them are code points. A * at an end removes the edge there.
func patternOf(word string) (symbols []rune, length int) {
	word = strings.TrimSpace(word)
	chars, _ := lettersOf(word)
	eachSymbol(chars, func(symbol rune, read int) {
		isOpen := symbol == wordStart && read == 0 && strings.HasPrefix(word, "*") ||
			symbol == wordEnd && read == len(chars) && strings.HasSuffix(word, "*")
		if !isOpen {
			symbols = append(symbols, symbol)
		}
	})
	return symbols, len(chars)
}

// pastedList matches a line of a spreadsheet or of another service's list. As a phrase it would stop nothing.
var pastedList = regexp.MustCompile(`[,;\t\n，、；،]|^["'“„‘«].*["'”“’»]$`)

// CheckWord returns why a text cannot be a forbidden word, or nil.
func CheckWord(word string) error {
	if pastedList.MatchString(word) {
		return errors.New("give each word or phrase as an item of its own, without commas, quotes or further columns")
	}
	return checkLength(word)
}

func checkLength(word string) error {
	switch _, length := patternOf(word); {
	case length == 0:
		return errors.New("a word must have a visible character other than *")
	case length > maxWord:
		return fmt.Errorf("a word must have at most %d characters", maxWord)
	}
	return nil
}

// wordList finds listed words. One with accents matches only with them, since other accents make another word. One without
// matches with any.
type wordList struct{ plain, accented *automaton }

func newWordList(words []string) wordList {
	var plain, accented []string
	for _, word := range withStraightApostrophes(words) {
		if _, hasAccents := lettersOf(word); hasAccents {
			accented = append(accented, word)
		} else {
			plain = append(plain, word)
		}
	}
	return wordList{newAutomaton(plain), newAutomaton(accented)}
}

func (l wordList) isEmpty() bool { return len(l.plain.edges)+len(l.accented.edges) == 0 }

// find calls f with the range of each match in chars, the folded form of s.
func (l wordList) find(chars []char, s string, f func(from, to int)) {
	l.plain.find(chars, f)
	if len(l.accented.edges) > 0 {
		l.accented.find(withAccents(chars, s), f)
	}
}

// automaton finds all patterns in one pass over a text (Aho and Corasick). State 0 is the root of their trie.
type automaton struct {
	edges  map[edge]int32
	states []state
}

type edge struct {
	from   int32
	symbol rune
}

type state struct {
	fallback int32 // the longest proper suffix of this state that is a state too
	longest  int32 // code points of the longest pattern that ends here; 0 = none
}

// newAutomaton adds the patterns one level at a time, so that the fallback of each new state is complete already.
func newAutomaton(words []string) *automaton {
	type pattern struct {
		rest          []rune
		state, length int32
	}
	var open []pattern
	for _, word := range words {
		if symbols, length := patternOf(word); length > 0 && length <= maxWord {
			open = append(open, pattern{rest: symbols, length: int32(length)})
		}
	}
	a := &automaton{edges: map[edge]int32{}, states: []state{{}}}
	for len(open) > 0 {
		longer := open[:0]
		for _, p := range open {
			p.state, p.rest = a.add(edge{p.state, p.rest[0]}), p.rest[1:]
			if len(p.rest) == 0 {
				a.states[p.state].longest = p.length
			} else {
				longer = append(longer, p)
			}
		}
		open = longer
	}
	return a
}

// add returns the state to which an edge leads, and creates it if necessary.
func (a *automaton) add(e edge) int32 {
	if to, ok := a.edges[e]; ok {
		return to
	}
	var s state
	if e.from != 0 {
		s.fallback = a.next(a.states[e.from].fallback, e.symbol)
		s.longest = a.states[s.fallback].longest
	}
	a.edges[e] = int32(len(a.states))
	a.states = append(a.states, s)
	return a.edges[e]
}

// next returns the state after a symbol.
func (a *automaton) next(from int32, symbol rune) int32 {
	for {
		if to, ok := a.edges[edge{from, symbol}]; ok || from == 0 {
			return to
		}
		from = a.states[from].fallback
	}
}

// find calls f with the range of the longest match that ends at each place of a text.
func (a *automaton) find(chars []char, f func(from, to int)) {
	if len(a.edges) == 0 {
		return
	}
	var at int32
	eachSymbol(chars, func(symbol rune, read int) {
		at = a.next(at, symbol)
		if length := int(a.states[at].longest); length > 0 {
			f(read-length, read)
		}
	})
}
