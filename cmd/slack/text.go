package slack

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/kyokomi/emoji/v2"

	"github.com/madang-chat/madang/protocol/envelope"
)

// This file turns Slack's markup (https://api.slack.com/reference/surfaces/formatting) into Markdown.

var (
	// marks matches code, references, emoji, bold and struck text. \B keeps the stars of 2*3*4. An emoji directly
	// after a word must end the word, and must not be a number as in 10:100:5.
	marks = regexp.MustCompile("(?s:```.+?```)|`[^`\n]+`|<[^<>\n]+>|\\B:[\\w+'-]+:(?::skin-tone-[2-6]:)?|" +
		`:(?:[a-z][\w+'-]+|[+-]1):(?::skin-tone-[2-6]:)?\B|` +
		`\B\*[^\s*](?:[^*\n]*[^\s*])?\*\B|\B~[^\s~](?:[^~\n]*[^\s~])?~\B`)
	references = regexp.MustCompile(`<[^<>\n]+>`)
	lineStarts = regexp.MustCompile(`(?m)^(?:&gt; ?|• )`)
	listItem   = regexp.MustCompile(`^ *(?:[-*+]|\d{1,9}[.)]) `)
	entities   = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")
)

// markdown returns a text and the users whom it mentions.
func (c *Converter) markdown(s string) (converted string, mentions []string) {
	converted = endBlocks(c.convertMarks(s, &mentions))
	return converted, mentions
}

func (c *Converter) convertMarks(s string, mentions *[]string) string {
	if !strings.ContainsAny(s, "`<:*~&•") {
		return s
	}
	s = c.replaceMarks(s, mentions)
	if at := strings.Index("\n"+s, "\n> &gt;&gt;"); at >= 0 { // three marks quote the rest of the text
		s = s[:at] + withPrefix("> ", strings.TrimLeft(s[at+len("> &gt;&gt;"):], " \n"))
	}
	return entities.Replace(s)
}

func withPrefix(prefix, lines string) string {
	return prefix + strings.ReplaceAll(lines, "\n", "\n"+prefix)
}

// endBlocks puts an empty line after each quote and list. In Slack they end with their line, but in Markdown the next
// line would continue them.
func endBlocks(s string) string {
	if !strings.Contains(s, "\n") {
		return s
	}
	var out strings.Builder
	var fence string // that has opened the current block of code
	var isInQuote, isInList bool
	for line := range strings.Lines(s) {
		switch ticks := line[:len(line)-len(strings.TrimLeft(line, "`"))]; {
		case fence != "":
			if strings.TrimSpace(line) == fence {
				fence = ""
			}
		case len(ticks) >= 3:
			fence, isInQuote, isInList = ticks, false, false
		case line[0] == '>':
			isInQuote, isInList = true, false
		case listItem.MatchString(line):
			isInQuote, isInList = false, true
		case isInList && line[0] == ' ':
		default:
			if (isInQuote || isInList) && strings.TrimSpace(line) != "" {
				out.WriteByte('\n')
			}
			isInQuote, isInList = false, false
		}
		out.WriteString(line)
	}
	return out.String()
}

func (c *Converter) replaceMarks(s string, mentions *[]string) string {
	var out strings.Builder
	end := 0
	copyUpTo := func(at int) {
		plain := s[end:at]
		if strings.ContainsAny(plain, "&•") {
			before := min(end, 1) // the character before shows whether a line starts
			plain = lineStarts.ReplaceAllStringFunc(s[end-before:at], func(mark string) string {
				if mark[0] == '&' {
					return "> "
				}
				return "- "
			})[before:]
		}
		out.WriteString(plain)
	}
	for _, at := range marks.FindAllStringIndex(s, -1) {
		copyUpTo(at[0])
		end = at[1]
		switch mark, inner := s[at[0]:end], s[at[0]+1:end-1]; {
		case strings.HasPrefix(mark, "```"): // fences need lines of their own
			if at[0] > 0 && s[at[0]-1] != '\n' {
				out.WriteByte('\n')
			}
			if out.WriteString("```\n" + strings.Trim(inCode(mark[3:len(mark)-3]), "\n") + "\n```"); end < len(s) && s[end] != '\n' {
				out.WriteByte('\n')
			}
		case mark[0] == '`':
			out.WriteString(inCode(mark))
		case mark[0] == '<':
			out.WriteString(c.reference(inner, mentions))
		case mark[0] == ':':
			out.WriteString(emojiOf(inner))
		default:
			double := mark[:1] + mark[:1]
			out.WriteString(double + c.replaceMarks(inner, mentions) + double)
		}
	}
	copyUpTo(len(s))
	return out.String()
}

// inCode restores the addresses that Slack has marked as links.
func inCode(s string) string {
	return references.ReplaceAllStringFunc(s, func(r string) string {
		target, label, _ := strings.Cut(r[1:len(r)-1], "|")
		return cmp.Or(label, target)
	})
}

// reference converts the text between angle brackets.
func (c *Converter) reference(r string, mentions *[]string) string {
	target, label, _ := strings.Cut(r, "|")
	switch {
	case len(target) < 2:
		return r
	case target[0] == '@':
		u := c.user(target[1:], label)
		switch {
		case u.Deleted != "" || slices.Contains(*mentions, u.ID):
		case len(*mentions) < envelope.MaxMentions:
			*mentions = append(*mentions, u.ID)
		default:
			c.Dropped["mentions above the limit of a message"]++
		}
		return "@" + strings.ReplaceAll(cmp.Or(u.Name, u.ID), " ", "\u00a0") // as the chat page writes it
	case target[0] == '#':
		if room := c.rooms[target[1:]]; room != nil && room.settings.Kind == "public" {
			label = room.listed.Name
		}
		return "#" + cmp.Or(label, target[1:])
	case target[0] == '!':
		return cmp.Or(label, "@"+target[1:])
	}
	return link(target, label)
}

// link returns the Markdown of a link. Each part may be empty.
func link(target, label string) string {
	switch {
	case target == "":
		return label
	case label == "" || label == target:
		return target
	case strings.HasSuffix(target, ":"+label): // mailto: and tel:
		return label
	case strings.ContainsAny(label+target, "[]()"):
		return label + " " + target
	}
	return "[" + label + "](" + target + ")"
}

// emojiOf returns the emoji of a name such as +1::skin-tone-3. An emoji of the workspace stays its name between colons.
func emojiOf(name string) string {
	base, tone, hasTone := strings.Cut(name, "::")
	if base == "simple_smile" { // only Slack has this name
		base = "slightly_smiling_face"
	}
	found := emoji.CodeMap()[":"+base+":"]
	if found == "" {
		return ":" + name + ":"
	}
	if !hasTone {
		return found
	}
	first := string([]rune(found)[0])
	return first + emoji.CodeMap()[":"+tone+":"] + strings.TrimPrefix(found[len(first):], "\ufe0f")
}
