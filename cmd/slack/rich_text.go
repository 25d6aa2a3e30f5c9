package slack

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// This file turns rich text into Markdown. Slack's editor has written it since 2019. Unlike the field text, it says
// which characters are marks or emoji.

const maxIndent = 8 // levels of a list

// style is the look of a piece of text, or the kind of a list.
type style struct {
	Bold, Strike, Italic, Code bool

	isOrdered bool
}

// UnmarshalJSON reads an object for a piece of text, and a string for a list.
func (s *style) UnmarshalJSON(b []byte) error {
	type fields style
	_ = json.Unmarshal(b, (*fields)(s)) // other values have no look
	s.isOrdered = string(b) == `"ordered"`
	return nil
}

// styleMarks has the marks of Markdown from the outermost to the innermost, in the order of style.has.
var styleMarks = [...]string{"**", "~~", "*", "`"}

func (s style) has(level int) bool { return [...]bool{s.Bold, s.Strike, s.Italic, s.Code}[level] }

func (l *layout) richText(parts []block) string {
	var lines []string
	for i := range parts {
		var converted string
		switch part := &parts[i]; part.Type {
		case "rich_text_list":
			converted = l.list(part)
		case "rich_text_quote":
			converted = withPrefix("> ", strings.TrimRight(l.styled(part.Elements, 0), "\n"))
		case "rich_text_preformatted":
			code, fence := strings.Trim(l.pieces(part.Elements, true), "\n"), "```"
			for strings.Contains(code, fence) {
				fence += fence
			}
			converted = fence + "\n" + code + "\n" + fence
		default:
			converted = l.styled(part.Elements, 0)
		}
		lines = append(lines, strings.TrimSuffix(converted, "\n"))
	}
	return strings.Trim(strings.Join(lines, "\n"), "\n")
}

func (l *layout) list(b *block) string {
	indent := strings.Repeat("    ", min(max(b.Indent, 0), maxIndent))
	if b.Border > 0 {
		indent = "> " + indent
	}
	var items []string
	for i := range b.Elements {
		mark := "- "
		if b.Style.isOrdered {
			mark = fmt.Sprint(b.Offset+i+1, ". ")
		}
		item := strings.TrimRight(l.styled(b.Elements[i].Elements, 0), "\n")
		items = append(items, mark+strings.ReplaceAll(item, "\n", "\n"+strings.Repeat(" ", len(mark))))
	}
	return withPrefix(indent, strings.Join(items, "\n"))
}

// styled converts pieces of text, with the marks from a level of styleMarks on. Neighbours of one style share their
// marks, since **a****b** is not bold in Markdown.
func (l *layout) styled(pieces []block, level int) string {
	var out strings.Builder
	for len(pieces) > 0 {
		isMarked, n := pieces[0].Style.has(level), 1
		for n < len(pieces) && pieces[n].Style.has(level) == isMarked {
			n++
		}
		var run string
		if level == len(styleMarks)-1 {
			run = l.pieces(pieces[:n], isMarked)
		} else {
			run = l.styled(pieces[:n], level+1)
		}
		if isMarked {
			run = withMark(styleMarks[level], run)
		}
		out.WriteString(run)
		pieces = pieces[n:]
	}
	return out.String()
}

// withMark puts a mark around the words of each line. Markdown ignores a mark that has a space on its inner side.
func withMark(mark, s string) string {
	var out strings.Builder
	for line := range strings.Lines(s) {
		switch words := strings.TrimSpace(line); {
		case words == "":
			out.WriteString(line)
		case mark == "`" && strings.Contains(words, mark):
			out.WriteString(strings.Replace(line, words, "`` "+words+" ``", 1))
		default:
			out.WriteString(strings.Replace(line, words, mark+words+mark, 1))
		}
	}
	return out.String()
}

func (l *layout) pieces(all []block, isCode bool) string {
	var out strings.Builder
	for i := range all {
		out.WriteString(l.piece(&all[i], isCode))
	}
	return out.String()
}

func (l *layout) piece(b *block, isCode bool) string {
	switch b.Type {
	case "text":
		return string(b.Text)
	case "emoji":
		return emojiOfPiece(b)
	case "user":
		return l.mention("@" + b.UserID)
	case "channel":
		return l.mention("#" + b.ChannelID)
	case "usergroup":
		return l.mention("!subteam^" + b.GroupID)
	case "broadcast":
		return "@" + b.Range
	}
	label := cmp.Or(string(b.Text), b.Fallback, b.Value)
	switch {
	case label == "" && b.URL == "":
		l.Dropped["unknown parts of rich text"]++
	case isCode:
		return cmp.Or(label, string(b.URL))
	}
	return link(string(b.URL), label)
}

// mention converts a reference to a user, a channel or a group. Only the field text of the message has its label.
func (l *layout) mention(target string) string {
	_, rest, _ := strings.Cut(l.source, "<"+target+"|")
	label, _, _ := strings.Cut(rest, ">")
	return l.reference(target+"|"+entities.Replace(label), &l.mentions)
}

func emojiOfPiece(b *block) string {
	var points []rune
	for digits := range strings.SplitSeq(b.Unicode, "-") {
		point, err := strconv.ParseUint(digits, 16, 21)
		switch {
		case err == nil:
			points = append(points, rune(point))
		case b.SkinTone > 1:
			return emojiOf(fmt.Sprint(b.Name, "::skin-tone-", b.SkinTone))
		default:
			return emojiOf(b.Name)
		}
	}
	return string(points)
}
