package slack

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/kyokomi/emoji/v2"

	"github.com/madang-chat/madang/hooks/envelope"
)

// This file turns Slack's markup (https://api.slack.com/reference/surfaces/formatting) into Markdown.

var (
	// marks matches code, references, emoji, bold and struck text. \B keeps the stars of 2*3*4.
	marks = regexp.MustCompile("(?s:```.+?```)|`[^`\n]+`|<[^<>\n]+>|\\B:[\\w+'-]+:(?::skin-tone-[2-6]:)?|" +
		`\B\*[^\s*](?:[^*\n]*[^\s*])?\*\B|\B~[^\s~](?:[^~\n]*[^\s~])?~\B`)
	references = regexp.MustCompile(`<[^<>\n]+>`)
	lineStarts = regexp.MustCompile(`(?m)^(?:&gt; ?|• )`)
	entities   = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")
)

// markdown returns a text and the users whom it mentions.
func (c *Converter) markdown(s string) (converted string, mentions []string) {
	if !strings.ContainsAny(s, "`<:*~&•") {
		return s, nil
	}
	return entities.Replace(c.replaceMarks(s, &mentions)), mentions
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
		if u.Deleted == "" && !slices.Contains(*mentions, u.ID) && len(*mentions) < envelope.MaxMentions {
			*mentions = append(*mentions, u.ID)
		}
		return "@" + strings.ReplaceAll(cmp.Or(u.Name, u.ID), " ", "\u00a0") // as the chat page writes it
	case target[0] == '#':
		if room := c.rooms[target[1:]]; room != nil && room.settings.Kind == "public" {
			label = room.listed.Name
		}
		return "#" + cmp.Or(label, target[1:])
	case target[0] == '!':
		return cmp.Or(label, "@"+target[1:])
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
