package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// The YAML library reports what its parser expected, often at another line than the mistake. This file finds the usual
// mistakes in the lines themselves. It only explains: it never decides whether a file is accepted.

// lineMistake is a way to write a line wrong. The pattern sees the line without its comment.
type lineMistake struct {
	pattern *regexp.Regexp
	advice  string // a template for Regexp.Expand
	// YAML accepts the line with another meaning, so the advice is also a warning in a file without errors.
	misread bool
}

// lineMistakes is ordered from the certain to the likely. In a pattern, KEY stands for a level of any key, and VALUE for
// all that precedes a value.
var lineMistakes = sync.OnceValue(func() (all []lineMistake) {
	words := []string{webhooksKey, "providers", supportKey}
	for _, k := range slices.Concat(table, webhookTable, providerTable, deskTable) {
		words = append(words, strings.Split(k.Name, ".")...)
	}
	key := `^ *(?:- +)?(` + strings.Join(slices.Compact(sorted(words)), "|") + `)`
	expand := strings.NewReplacer("KEY", key, "VALUE", `^ *(?:- +|(?:- +)?\w+: +)`)
	for _, m := range []struct {
		pattern, advice string
		misread         bool
	}{
		{`^ *\t\s*\S`, "the line is indented with a tab; indent with spaces", false},
		{`^ *(?:- +)?(?:\w+:)? *[\x{a0}\x{2000}-\x{200b}\x{202f}\x{3000}\x{feff}]`, "the line has a special space, as text from web pages does; type the spaces again", true},
		{"^ *```", "the line is a fence of Markdown, copied with the example; remove it", false},
		{`^ *(//|;|/\*)`, "a comment begins with #, not with $1", false},
		{`^\[(\w+)[\w.]*\]$`, "the file is YAML, not INI or TOML; write `$1:` and indent its keys below it", false},
		{`KEY *=`, "write `$1: value`, with a colon instead of =", false},
		{`KEY *[：;]`, "write `$1:`, with a plain colon", false},
		{`KEY:[^\s:]`, "a space must follow the colon: `$1: value`", true},
		{`KEY::`, "write `$1: value`, with one colon and a space after it", false},
		{`KEY(?: +[^\s:].*)?$`, "a colon is missing after $1", false},
		{`^ *[-–—•*][^\s-]|^ *[–—•*] `, "an element of a list begins with a hyphen and a space: `- value`", true},
		{`(?:VALUE|[\[,] *)[“”„‘’]`, `the value has typographic quotes, which would become part of it; use " or none`, true},
		{`VALUE"[^"]*\\[^"\\nt]`, `a backslash in double quotes begins an escape; use single quotes`, true},
		{`VALUE(?:"[^"]*|'[^']*)$`, "the quote is not closed", false},
		{`VALUE(\[[0-9a-fA-F:.]*\]:\d+)$`, `an IPv6 address needs quotes: "$1"`, false},
		{`VALUE\[[^\]]*[^\],\s]$`, "the list is not closed; end it with ]", false},
		{`VALUE(?:\[(?:[^"']*, *)?)?([*@%])(\W|$)`, `a value that begins with $1 needs quotes`, false},
		{`VALUE["']?(\$\{\w+|\$[A-Z_]{2}|\{\{|~/)`, "variables and ~ are not expanded; write the value, or set the key by its MADANG_ variable", true},
		{`VALUE[^"'].* //( |$)`, "a comment begins with #, not with //", true},
		{`VALUE[^"'\[{].*;$`, "the semicolon would become part of the value; remove it", true},
		{`VALUE(?:"[^"]*"|'[^']*') *[,;]$`, "nothing may follow the closing quote; a list is written [a, b]", false},
		{`^ *(\w+): +(\w+):( |$)`, "each key needs a line of its own; indent `$2:` below `$1:`", false},
		{`^ *(\w+): +- `, "a list begins on the line below `$1:`, or is written [a, b]", false},
	} {
		all = append(all, lineMistake{regexp.MustCompile(expand.Replace(m.pattern)), m.advice, m.misread})
	}
	return all
})

var comment = regexp.MustCompile(`^([^"']*?)\s#.*|\s#[^"']*$|^#.*`)

// withoutComment returns a line without its comment and the spaces at its end. A comment that has quotes and follows a
// quote stays, since it may be part of a quoted value.
func withoutComment(line string) string {
	return strings.TrimRight(comment.ReplaceAllString(line, "$1"), " \t\r")
}

// mistakeIn returns the advice for a line, "" if it has none of the known mistakes.
func mistakeIn(line string) (advice string, misread bool) {
	switch {
	case !utf8.ValidString(line):
		return "the line is not UTF-8; save the file as UTF-8", false
	case strings.ContainsFunc(line, func(r rune) bool { return unicode.IsControl(r) && r != '\t' && r != '\r' }):
		return "the line has a control character; remove it, and save the file as UTF-8", false
	}
	line = withoutComment(line)
	for _, m := range lineMistakes() {
		if at := m.pattern.FindStringSubmatchIndex(line); at != nil {
			return string(m.pattern.ExpandString(nil, m.advice, line, at)), m.misread
		}
	}
	return "", false
}

// firstMistake returns the number of the first line that can be the cause of a syntax error, and the advice for it. It
// returns 0 if it finds none.
func firstMistake(lines []string) (number int, advice string) {
	var indents indentation
	var likely int // a line that YAML may accept
	for i, line := range lines {
		found, misread := mistakeIn(line)
		switch {
		case found == "":
			if found = indents.check(i+1, withoutComment(line)); found == "" {
				continue
			}
			if likely > 0 { // the indentation follows from that line
				return likely, advice
			}
			return i + 1, found
		case !misread:
			return i + 1, found
		case likely == 0:
			likely, advice = i+1, found
		}
	}
	return likely, advice
}

// indentation follows the columns of the keys and list elements that enclose a line.
type indentation struct {
	open     []keyLine // from the outermost
	hasValue bool      // the last of them has its value on the same line
}

type keyLine struct {
	column, number int
	onlyElements   bool // the column has hyphens of a list, and no key
}

var keyAndValue = regexp.MustCompile(`^( *)(?:(- +)(?:\w+:(?: +|$))?|\w+:(?: +|$))(.*)`)

// check returns advice if the indentation of a line fits none of the lines above it.
func (in *indentation) check(number int, line string) string {
	m := keyAndValue.FindStringSubmatch(line)
	if m == nil {
		return ""
	}
	column, last := len(m[1]), len(in.open)-1
	same := slices.IndexFunc(in.open, func(k keyLine) bool { return k.column == column })
	switch {
	case last < 0:
	case m[2] == "" && same >= 0 && in.open[same].onlyElements:
		return fmt.Sprintf("the key stands below the hyphen of line %d; indent it like the text after that hyphen", in.open[same].number)
	case m[2] != "" && same == last && last > 0 && in.hasValue && in.open[last-1].number == in.open[last].number:
		return fmt.Sprintf("the hyphen must stand below that of line %d", in.open[last].number)
	case column > in.open[last].column && in.hasValue:
		above := in.open[last]
		return fmt.Sprintf("the line is indented more than line %d, which has a value and so no keys below it; indent it by %d spaces", above.number, above.column)
	case column < in.open[last].column && same < 0:
		above := in.open[max(slices.IndexFunc(in.open, func(k keyLine) bool { return k.column > column }), 0)]
		return fmt.Sprintf("the line begins in column %d, and line %d in column %d; the keys of a section must begin in the same one", column+1, above.number, above.column+1)
	}
	onlyElements := m[2] != "" && (same < 0 || in.open[same].onlyElements)
	in.open = append(slices.DeleteFunc(in.open, func(k keyLine) bool { return k.column >= column }), keyLine{column, number, onlyElements})
	if m[2] != "" {
		in.open = append(in.open, keyLine{column + len(m[2]), number, false})
	}
	in.hasValue = m[3] != "" && !strings.ContainsAny(m[3][:1], "[{|>")
	return ""
}
