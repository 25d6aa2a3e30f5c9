package filter

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/bidi"
)

// Invisible controls, such as the right-to-left override, make a screen show characters in another order. This file
// computes that order with the main rules of Unicode's bidirectional algorithm (UAX #9). Package bidi has the classes
// of characters, but does not export their order.

// A level is the depth of a character's embedding. Even levels run from left to right, and odd ones the other way.
type level = uint8

const (
	maxLevel    = 125 // UAX #9 ignores deeper embeddings.
	leftToRight = 0
	rightToLeft = 1
)

func isDirectionControl(r rune) bool { return r >= '\u061c' && unicode.Is(unicode.Bidi_Control, r) }

func classOf(r rune) bidi.Class {
	properties, _ := bidi.LookupRune(r)
	return properties.Class()
}

// glyph is a cluster of a text, or an invisible control that has a position on the line.
type glyph struct {
	from, to int32 // bytes of the text; equal for a control
	level    level
	class    bidi.Class
}

// markReordered marks the forbidden words and links that the controls in s put together on a screen. An app may lay
// out a line in either direction.
func (f *Filter) markReordered(chars []char, s string) {
	isForbidden := make([]bool, len(s)) // by the offset of a cluster in s
	for base := range level(2) {
		glyphs := readingOrder(glyphsOf(s, base))
		var line strings.Builder
		for _, g := range glyphs {
			line.WriteString(s[g.from:g.to])
		}
		if line.String() == s {
			continue
		}
		shown := fold(nil, line.String())
		f.markInOrder(shown, line.String())
		start := int32(0) // offset of glyphs[0] in the line
		for _, c := range shown {
			for start+glyphs[0].to-glyphs[0].from <= c.at {
				start, glyphs = start+glyphs[0].to-glyphs[0].from, glyphs[1:]
			}
			isForbidden[glyphs[0].from] = isForbidden[glyphs[0].from] || c.isForbidden
		}
	}
	for i, c := range chars {
		chars[i].isForbidden = c.isForbidden || isForbidden[c.at]
	}
}

// embedding is the part of a line that a control has opened, or the whole line.
type embedding struct {
	level      level
	isOverride bool
	isIsolate  bool
	direction  level // of its last letter or digit
	neutrals   []int // indexes of the glyphs since then, whose level depends on the next letter
}

// layout assigns levels to the glyphs of a text.
type layout struct {
	glyphs  []glyph
	open    []embedding // the innermost is last
	ignored int         // open embeddings beyond maxLevel
}

// glyphsOf returns the glyphs of s with their levels, on lines of the direction base.
func glyphsOf(s string, base level) []glyph {
	l := layout{
		glyphs: make([]glyph, 0, utf8.RuneCountInString(s)), open: []embedding{{level: base, direction: base}},
	}
	for at := 0; at < len(s); {
		end := at + clusterLength(s[at:])
		for i, r := range s[at:end] {
			if isDirectionControl(r) {
				l.control(glyph{from: int32(at), to: int32(at), class: classOf(r)})
			} else if i == 0 {
				l.add(glyph{from: int32(at), to: int32(end), class: classOf(r)})
			}
		}
		at = end
	}
	l.endLine()
	return l.glyphs
}

func (l *layout) innermost() *embedding { return &l.open[len(l.open)-1] }

// add appends a glyph.
func (l *layout) add(g glyph) {
	e := l.innermost()
	g.level = e.level
	switch {
	case g.class == bidi.B: // Level 0 keeps the lines in their order.
		l.endLine()
		g.level = 0
	case e.isOverride:
	case g.class == bidi.L:
		g.level = l.turnTo(leftToRight)
	case g.class == bidi.R, g.class == bidi.AL:
		g.level = l.turnTo(rightToLeft)
	case g.class == bidi.EN && e.direction == leftToRight:
		g.level = l.turnTo(leftToRight)
	case g.class == bidi.EN, g.class == bidi.AN: // A number in right-to-left text keeps the order of its digits.
		g.level = l.turnTo(rightToLeft) + 1
	default:
		e.neutrals = append(e.neutrals, len(l.glyphs))
	}
	l.glyphs = append(l.glyphs, g)
}

// turnTo records a letter of a direction, and returns its level. Neutrals between two such letters get that level too.
func (l *layout) turnTo(direction level) level {
	e := l.innermost()
	letter := e.level + (e.level+direction)%2
	if e.direction == direction {
		for _, i := range e.neutrals {
			l.glyphs[i].level = letter
		}
	}
	e.direction, e.neutrals = direction, e.neutrals[:0]
	return letter
}

// control applies a control of the direction.
func (l *layout) control(g glyph) {
	switch g.class {
	case bidi.LRE, bidi.LRO, bidi.LRI:
		l.push(g, leftToRight)
	case bidi.RLE, bidi.RLO, bidi.RLI:
		l.push(g, rightToLeft)
	case bidi.FSI: // Its first letter would decide. Both directions of the line are tried instead.
		l.push(g, l.open[0].level)
	case bidi.PDF, bidi.PDI:
		l.close(g)
	default: // A mark is an invisible letter.
		l.add(g)
	}
}

func (l *layout) push(g glyph, direction level) {
	next := embedding{level: l.innermost().level + 1, direction: direction}
	next.level += (next.level + direction) % 2
	next.isOverride = g.class == bidi.LRO || g.class == bidi.RLO
	next.isIsolate = g.class == bidi.LRI || g.class == bidi.RLI || g.class == bidi.FSI
	switch {
	case next.level > maxLevel || l.ignored > 0:
		l.ignored++
		return
	case next.isIsolate:
		l.add(g)
	default:
		l.turnTo(direction)
	}
	l.open = append(l.open, next)
}

// close ends the innermost embedding for a PDF, and the innermost isolate with all that it contains for a PDI.
func (l *layout) close(g glyph) {
	switch {
	case l.ignored > 0:
		l.ignored--
	case g.class == bidi.PDI:
		for i, e := range slices.Backward(l.open) {
			if e.isIsolate {
				l.open = l.open[:i]
				break
			}
		}
		l.add(g)
	case len(l.open) > 1 && !l.innermost().isIsolate:
		l.open = l.open[:len(l.open)-1]
	}
}

func (l *layout) endLine() {
	base := l.open[0].level
	l.open, l.ignored = append(l.open[:0], embedding{level: base, direction: base}), 0
}

// readingOrder sorts glyphs as people read them: from left to right, except within a run of Arabic or Hebrew words.
func readingOrder(glyphs []glyph) []glyph {
	reverseFrom(glyphs, 1)
	glyphs = slices.DeleteFunc(glyphs, func(g glyph) bool { return g.from == g.to })
	isRightToLeft := func(g glyph) bool { return g.class == bidi.R || g.class == bidi.AL }
	for from := 0; from < len(glyphs); from++ {
		if !isRightToLeft(glyphs[from]) {
			continue
		}
		last := from
		for i := from; i < len(glyphs) && glyphs[i].class != bidi.L && glyphs[i].class != bidi.B; i++ {
			if isRightToLeft(glyphs[i]) {
				last = i
			}
		}
		slices.Reverse(glyphs[from : last+1])
		from = last
	}
	return glyphs
}

// reverseFrom reverses each run of glyphs that have at least a level, after doing so for the higher levels within it.
func reverseFrom(glyphs []glyph, least level) {
	for from := 0; from < len(glyphs); from++ {
		to := from
		for to < len(glyphs) && glyphs[to].level >= least {
			to++
		}
		if to > from+1 {
			reverseFrom(glyphs[from:to], least+1)
			slices.Reverse(glyphs[from:to])
		}
		from = to
	}
}
