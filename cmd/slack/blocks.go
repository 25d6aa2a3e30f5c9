package slack

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// This file turns the cards of apps into Markdown: blocks (https://api.slack.com/block-kit), and the older attachments.

// attachment is a card of an app, a quoted message or the preview of a link.
type attachment struct {
	Pretext    string  `json:"pretext"`
	Author     string  `json:"author_name"`
	AuthorLink address `json:"author_link"`
	Title      string  `json:"title"`
	TitleLink  address `json:"title_link"`
	Text       string  `json:"text"`
	ImageURL   address `json:"image_url"`
	Footer     string  `json:"footer"`
	Fallback   string  `json:"fallback"`
	FromURL    string  `json:"from_url"`
	IsShare    bool    `json:"is_share"`
	Blocks     []block `json:"blocks"`
	Actions    []block `json:"actions"`
	Fields     []struct {
		Title string    `json:"title"`
		Value blockText `json:"value"`
	} `json:"fields"`
}

// block is a part of a layout or of rich text. Its type decides which fields it has.
type block struct {
	Type      string      `json:"type"`
	Text      blockText   `json:"text"`
	Title     blockText   `json:"title"`
	Fields    []blockText `json:"fields"`
	Elements  []block     `json:"elements"`
	Accessory *block      `json:"accessory"`
	Rows      [][]block   `json:"rows"`
	URL       address     `json:"url"`
	TitleURL  address     `json:"title_url"`
	ImageURL  address     `json:"image_url"`
	AltText   string      `json:"alt_text"`

	Style     style  `json:"style"`
	Indent    int    `json:"indent"`
	Offset    int    `json:"offset"`
	Border    int    `json:"border"`
	Name      string `json:"name"`
	Unicode   string `json:"unicode"`
	SkinTone  int    `json:"skin_tone"`
	UserID    string `json:"user_id"`
	ChannelID string `json:"channel_id"`
	GroupID   string `json:"usergroup_id"`
	Range     string `json:"range"`
	Fallback  string `json:"fallback"`
	Value     string `json:"value"`
}

// address is a URL in a card or block. Slack escapes the ampersand in some of them.
type address string

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *address) UnmarshalText(b []byte) error {
	*a = address(strings.ReplaceAll(string(b), "&amp;", "&"))
	return nil
}

// blockText is a string, a number, or an object with the field text.
type blockText string

// UnmarshalJSON leaves the text empty for other values, since apps put anything into their fields.
func (t *blockText) UnmarshalJSON(b []byte) error {
	var object struct {
		Text string `json:"text"`
	}
	var number json.Number
	if json.Unmarshal(b, &object.Text) != nil && json.Unmarshal(b, &object) != nil {
		_ = json.Unmarshal(b, &number)
	}
	*t = blockText(cmp.Or(object.Text, string(number)))
	return nil
}

// layout converts the text and the cards of one message.
type layout struct {
	*Converter

	source   string // the field text of the message
	mentions []string
}

// textOf returns a message as Slack shows it, and the users whom it mentions.
func (c *Converter) textOf(m *message) (converted string, mentions []string) {
	l := &layout{Converter: c, source: m.Text}
	converted = l.blocks(m.Blocks)
	isRichText := slices.ContainsFunc(m.Blocks, func(b block) bool { return b.Type == "rich_text" })
	if converted == "" {
		converted = l.markup(m.Text)
	} else if !isRichText && !strings.Contains(converted, m.Text) {
		c.Dropped["summaries of cards, which Slack shows only in notifications"]++
	}
	for i := range m.Attachments {
		converted = joinLines(converted, l.attachment(&m.Attachments[i]))
	}
	return endBlocks(converted), l.mentions
}

func (l *layout) markup(s string) string { return l.convertMarks(s, &l.mentions) }

func (l *layout) attachment(a *attachment) string {
	if a.FromURL != "" && !a.IsShare {
		l.Dropped["link previews"]++
		return ""
	}
	lines := []string{
		l.markup(a.Pretext), link(string(a.AuthorLink), a.Author), link(string(a.TitleLink), l.markup(a.Title)),
	}
	body := []string{l.markup(a.Text)}
	for _, f := range a.Fields {
		title, value := l.markup(f.Title), l.markup(string(f.Value))
		if title != "" && value != "" {
			title += ": "
		}
		body = append(body, title+value)
	}
	content := joinLines(append(body, l.blocks(a.Blocks))...)
	if content == "" && a.Pretext == "" && a.Title == "" {
		content = l.markup(a.Fallback)
	}
	return joinLines(append(lines, content, withoutToken(a.ImageURL), l.blocks(a.Actions), l.markup(a.Footer))...)
}

// withoutToken removes the token that an export adds to the addresses of Slack's files. It opens all of these files.
func withoutToken(a address) string {
	if base, query, _ := strings.Cut(string(a), "?"); strings.Contains(query, "t=xox") {
		return base
	}
	return string(a)
}

func (l *layout) blocks(all []block) string {
	var lines []string
	for i := range all {
		lines = append(lines, l.block(&all[i]))
	}
	return joinLines(lines...)
}

func (l *layout) block(b *block) string {
	switch b.Type {
	case "divider":
		return ""
	case "rich_text":
		return l.richText(b.Elements)
	case "markdown", "raw_text":
		return string(b.Text)
	case "image", "video":
		address := withoutToken(cmp.Or(b.TitleURL, b.ImageURL))
		if address == "" {
			l.Dropped["pictures and videos of cards"]++
		}
		return link(address, cmp.Or(string(b.Title), b.AltText))
	case "button", "select":
		if b.URL == "" {
			l.Dropped["controls and unknown parts of cards"]++
			return ""
		}
		return link(string(b.URL), l.markup(string(b.Text)))
	}
	lines := []string{l.markup(string(b.Title)), l.markup(string(b.Text))}
	for _, field := range b.Fields {
		lines = append(lines, l.markup(string(field)))
	}
	for _, row := range b.Rows {
		cells := make([]string, len(row))
		for i := range row {
			cells[i] = l.block(&row[i])
		}
		lines = append(lines, strings.Join(cells, " | "))
	}
	lines = append(lines, l.blocks(b.Elements))
	if b.Accessory != nil {
		lines = append(lines, l.block(b.Accessory))
	}
	converted := joinLines(lines...)
	if converted == "" && b.Elements == nil && b.Accessory == nil {
		l.Dropped["controls and unknown parts of cards"]++
	}
	return converted
}
