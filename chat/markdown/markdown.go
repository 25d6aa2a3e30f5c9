// Package markdown turns the text of a message into plain text, for pushes and mails.
package markdown

import (
	"cmp"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// These are the marks that the chat page formats (web/ui/markdown.ts). A library for CommonMark would also change 2*3*4,
// __init__ and faces, which the page leaves as typed.
var (
	quoteMark = regexp.MustCompile(`(?m)^ *>+ +`)
	heading   = regexp.MustCompile(`(?m)^ {0,3}#{1,6}[ \t]+(.*[\pL\x{fffc}])`)
	// separator matches a rule, or the line below the header of a table.
	separator = regexp.MustCompile(`(?m)^ *(?:-{3,}|_{3,}|\* \* \*|\|(?: *:?-+:? *\|)+) *(?:\n|$)`)
	// verbatim matches a block of code, a span of code, a link with its label, an address, a Windows path or a shrug,
	// or an escaped mark. A label has no opening bracket, because each one would start another scan to the line's end.
	verbatim = regexp.MustCompile("(?s)```(?:[\\w+#.-]* *\\n)?(.+?)(?:```|$)|`([^`\\n]+)`|" +
		`\[([^\[\]\n]+)\]\(((?:https?://|mailto:)(?:[^\s()]|\([^\s()]*\))+)\)|(https?://\S*[^\s*~])|` +
		`((?:\b[A-Za-z]:|\\|¯)\\(?:\S*[^\s*~])?)|\\([*_~\x60|#>])`)
	emphases = []emphasis{newEmphasis("**"), newEmphasis("~~"), newEmphasis("*"), newEmphasis("_")}
)

// placeholder stands for a verbatim part while the emphases are removed.
const placeholder = "\ufffc"

// Preview returns a text without the marks for headings, rules, quotes, code, links and emphasis.
// Lists keep theirs.
func Preview(s string) string { return removeMarks(s, false) }

// Plain is like Preview, but keeps rules, the marks of quotes and the addresses of links.
func Plain(s string) string { return removeMarks(s, true) }

func removeMarks(s string, isComplete bool) string {
	mayHaveMarks := strings.ContainsAny(s, "*_~`[>#|") || strings.Contains(s, "---")
	if !mayHaveMarks || strings.Contains(s, placeholder) {
		return s
	}
	var parts []string
	plain := verbatim.ReplaceAllStringFunc(s, func(match string) string {
		groups := verbatim.FindStringSubmatch(match)
		part := strings.TrimSpace(cmp.Or(groups[1:]...))
		if address := groups[4]; isComplete && address != "" && address != part {
			part += " <" + address + ">"
		}
		parts = append(parts, part)
		return placeholder
	})
	plain = heading.ReplaceAllString(plain, "$1")
	if !isComplete {
		plain = quoteMark.ReplaceAllString(separator.ReplaceAllString(plain, ""), "")
	}
	for _, e := range emphases {
		plain = e.remove(plain)
	}
	var out strings.Builder
	for i, between := range strings.Split(plain, placeholder) {
		out.WriteString(between)
		if i < len(parts) {
			out.WriteString(parts[i])
		}
	}
	return cmp.Or(strings.TrimSpace(out.String()), s)
}

// emphasis is a pair of marks around words.
type emphasis struct {
	mark    string
	pattern *regexp.Regexp
}

func newEmphasis(mark string) emphasis {
	m, c := regexp.QuoteMeta(mark), regexp.QuoteMeta(mark[:1])
	inner := `[^\s` + c + `](?:[^` + c + `\n]*[^\s` + c + `])?`
	if len(mark) == 2 { // it may contain a single mark
		inner = `\S(?:.*?\S)??`
	}
	return emphasis{mark, regexp.MustCompile(m + inner + m)}
}

func (e emphasis) remove(s string) string {
	var out strings.Builder
	done := 0
	for _, at := range e.pattern.FindAllStringIndex(s, -1) {
		words := s[at[0]+len(e.mark) : at[1]-len(e.mark)]
		before, after := ' ', ' '
		if at[0] > 0 {
			before, _ = utf8.DecodeLastRuneInString(s[:at[0]])
		}
		if at[1] < len(s) {
			after, _ = utf8.DecodeRuneInString(s[at[1]:])
		}
		if e.isMeant(before, after) && strings.ContainsFunc(words, isWordLike) {
			out.WriteString(s[done:at[0]] + words)
			done = at[1]
		}
	}
	return out.String() + s[done:]
}

// isMeant reports whether the characters around a pair of marks let them be an emphasis.
func (e emphasis) isMeant(before, after rune) bool {
	if e.mark == "_" {
		return (unicode.IsSpace(before) || strings.ContainsRune(`(["'`, before)) && after != '_' && !isWordLike(after)
	}
	isInWord := before < utf8.RuneSelf && isWordLike(before)
	return !isInWord && !strings.ContainsRune(`)]/\`+e.mark, before)
}

func isWordLike(r rune) bool { return unicode.In(r, unicode.L, unicode.N, unicode.So) }
