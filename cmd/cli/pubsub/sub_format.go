package pubsub

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/eclipse/paho.golang/paho"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

const formatHelp = `-F replaces these sequences, as mosquitto_sub does:
  %t topic           %p payload          %x %X payload in hex   %l payload length
  %q QoS             %r retain flag      %m packet id           %P user properties
  %A topic alias     %C content type     %D correlation data    %E message expiry
  %F payload format  %R response topic   %S subscription id
  %j the message as JSON; %J embeds a JSON payload instead of quoting it
  %I ISO 8601 time   %U Unix time        @N nanoseconds         @Y @m @d ... as in strftime
  %% @@ \\ the character itself          \0 \a \e \n \r \t \v control characters
Widths count bytes: %10t aligns right, %-10t aligns left, %05l pads with zeros, %10.10t also truncates.`

// formatToken matches a sequence or a run of plain text. The groups are the flags, width, maximum width and verb of a
// sequence that starts with %.
var formatToken = regexp.MustCompile(`(?s)%([-0]*)(\d{0,4})(?:\.(\d{1,4}))?(.?)|[@\\].?|[^%@\\]+`)

var formatEscapes = map[string]string{
	`%%`: "%", `@@`: "@", `\\`: `\`, `\0`: "\x00", `\a`: "\a", `\e`: "\x1b", `\n`: "\n", `\r`: "\r", `\t`: "\t", `\v`: "\v",
}

// messageFormat is a parsed argument of -F.
type messageFormat []formatPart

// formatPart is plain text, a field of the message, or a field of the time.
type formatPart struct {
	text            string
	verb, timeVerb  byte
	width, maxWidth int // 0 = none
	left, zeros     bool
}

func parseFormat(text string) (messageFormat, error) {
	if text == "" {
		return nil, shell.Usagef("-F must not be empty")
	}
	var format messageFormat
	for _, match := range formatToken.FindAllStringSubmatch(text, -1) {
		var part formatPart
		switch token, flags, verb := match[0], match[1], match[4]; {
		case !strings.ContainsAny(token[:1], `%@\`):
			part.text = token
		case formatEscapes[token] != "":
			part.text = formatEscapes[token]
		case token[0] == '@' && len(token) == 2 && formatTime(token[1], time.Time{}) != "":
			part.timeVerb = token[1]
		case strings.ContainsAny(verb, "ACDEFIJPRSUXjlmpqrtx"):
			part.verb = verb[0]
			part.left = strings.Contains(flags, "-")
			part.zeros = strings.Contains(flags, "0") && strings.ContainsAny(verb, "AEFSXlmpx")
			if strings.ContainsAny(verb, "ACEFIRSXlmptx") {
				part.width, _ = strconv.Atoi(match[2]) // 0 without digits
			}
			if strings.ContainsAny(verb, "CIRt") {
				part.maxWidth, _ = strconv.Atoi(match[3])
			}
		default:
			return nil, shell.Usagef("-F: %s is not a valid sequence", token)
		}
		format = append(format, part)
	}
	return format, nil
}

// render returns the line for a message, without the line end. It fails if %J meets a payload that is not JSON.
func (f messageFormat) render(m *paho.Publish, now time.Time) ([]byte, error) {
	var line []byte
	for _, part := range f {
		text := part.text
		switch {
		case part.verb == 'j' || part.verb == 'J':
			var err error
			if text, err = formatJSON(m, now, part.verb == 'J'); err != nil {
				return nil, err
			}
		case part.verb != 0:
			text = part.fit(formatField(part.verb, m, now))
		case part.timeVerb != 0:
			text = formatTime(part.timeVerb, now)
		}
		line = append(line, text...)
	}
	return line, nil
}

// fit truncates and pads text to the widths of the part.
func (p formatPart) fit(text string) string {
	if p.maxWidth > 0 {
		text = text[:min(len(text), p.maxWidth)]
	}
	missing := max(0, p.width-len(text))
	switch {
	case p.left:
		return text + strings.Repeat(" ", missing)
	case p.zeros:
		return strings.Repeat("0", missing) + text
	}
	return strings.Repeat(" ", missing) + text
}

// formatField returns the text for a sequence that starts with %. An absent property is empty.
func formatField(verb byte, m *paho.Publish, now time.Time) string {
	switch verb {
	case 't':
		return m.Topic
	case 'p':
		return string(m.Payload)
	case 'x':
		return fmt.Sprintf("%x", m.Payload)
	case 'X':
		return fmt.Sprintf("%X", m.Payload)
	case 'l':
		return strconv.Itoa(len(m.Payload))
	case 'q':
		return fmt.Sprint(m.QoS)
	case 'r':
		return strconv.Itoa(bit(m.Retain))
	case 'm':
		return fmt.Sprint(m.PacketID)
	case 'A':
		return formatOptional(m.Properties.TopicAlias)
	case 'C':
		return m.Properties.ContentType
	case 'D':
		return string(m.Properties.CorrelationData)
	case 'E':
		return formatOptional(m.Properties.MessageExpiry)
	case 'F':
		return formatOptional(m.Properties.PayloadFormat)
	case 'R':
		return m.Properties.ResponseTopic
	case 'S':
		return formatOptional(m.Properties.SubscriptionIdentifier)
	case 'P':
		var pairs []string
		for _, u := range m.Properties.User {
			pairs = append(pairs, u.Key+":"+u.Value)
		}
		return strings.Join(pairs, " ")
	case 'I':
		return now.Format("2006-01-02T15:04:05-0700")
	case 'U':
		return fmt.Sprintf("%d.%09d", now.Unix(), now.Nanosecond())
	}
	return ""
}

func formatOptional[T any](value *T) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(*value)
}

// bit returns 1 for true and 0 for false.
func bit(set bool) int {
	if set {
		return 1
	}
	return 0
}
