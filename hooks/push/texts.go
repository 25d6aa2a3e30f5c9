package push

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxBody limits the body of a push, in characters.
const maxBody = 200

// generalTexts stand for a message whose text a push does not show.
type generalTexts struct{ message, picture, file string }

var (
	english = generalTexts{message: "New message", picture: "Picture", file: "File"}
	korean  = generalTexts{message: "새 메시지", picture: "사진", file: "파일"}
)

// textsIn returns the general texts for a language. They are English unless the language has its own.
func textsIn(lang string) *generalTexts {
	if lang == "ko" {
		return &korean
	}
	return &english
}

// attachment says what the files of a message are.
type attachment uint8

const (
	noFiles attachment = iota
	onlyPictures
	otherFiles
)

// message is what a push needs of an entry.
type message struct {
	notifies bool
	text     string     // at most maxBody+1 characters; "" = a general text
	files    attachment // that the general text names
	writer   string     // name to show
	mentions []string
	replyTo  uint64
	thread   uint64
	form     []byte // the entry with its newest edit; nil = not read, or too large
}

// parseMessage reads the JSON of a message. The first of meta.push, data.text and files decides what the push shows.
func parseMessage(entry []byte) (m message) {
	switch own := membersOf(entry, "meta")["push"]; string(own) {
	case "false":
		return m
	case "true":
		m.notifies = true
	default:
		if m.text = textOf(own); m.text == "" {
			m.text = textOf(membersOf(entry, "data")["text"])
		}
		m.files = attachmentOf(entry)
		m.notifies = m.text != "" || m.files != noFiles
	}
	var from struct{ User, Name string }
	_ = json.Unmarshal(text.Member(entry, "from"), &from) // the broker wrote both, and they may be absent
	if list := text.Member(entry, "mentions"); list != nil {
		_ = json.Unmarshal(list, &m.mentions)
	}
	m.writer, m.replyTo, m.thread = cmp.Or(from.Name, from.User), numberIn(entry, "reply_to"), numberIn(entry, "thread")
	return m
}

// membersOf returns the members of an object in an entry, or nil if it is no object. A struct would also match "Text",
// which clients do not show.
func membersOf(entry []byte, name string) (all map[string]json.RawMessage) {
	if object := text.Member(entry, name); object == nil || json.Unmarshal(object, &all) != nil {
		return nil
	}
	return all
}

// numberIn returns a seq in an entry, 0 if it has none.
func numberIn(entry []byte, name string) uint64 {
	raw := text.Member(entry, name)
	if raw == nil {
		return 0
	}
	n, _ := strconv.ParseUint(string(raw), 10, 64) // the broker wrote it
	return n
}

// textOf returns the beginning of a JSON string, or "" for other values. It is longer than a body if the string is.
func textOf(raw json.RawMessage) string {
	var s string
	if raw == nil || json.Unmarshal(raw, &s) != nil {
		return ""
	}
	return strings.Clone(text.First(strings.TrimSpace(s), maxBody+1))
}

func attachmentOf(entry []byte) attachment {
	var files []struct{ Type string }
	if list := text.Member(entry, "files"); list == nil || json.Unmarshal(list, &files) != nil || len(files) == 0 {
		return noFiles
	}
	for _, f := range files {
		if !strings.HasPrefix(f.Type, "image/") {
			return otherFiles
		}
	}
	return onlyPictures
}

// describe returns the title and the body of a message's push.
func (m *message) describe(r *storage.Room, content Content, texts *generalTexts) (title, body string) {
	switch {
	case content == ContentNone:
		return texts.message, ""
	case content != ContentText:
		body = texts.message
	case m.text != "":
		body = m.text
	case m.files == onlyPictures:
		body = texts.picture
	case m.files == otherFiles:
		body = texts.file
	default:
		body = texts.message
	}
	title = m.writer
	if r.Kind != command.Direct {
		title = cmp.Or(r.Name, r.Key.Room)
		if m.writer != "" {
			body = m.writer + ": " + body
		}
	}
	if !text.Fits(body, maxBody) {
		body = text.First(body, maxBody-1) + "…"
	}
	return title, body
}
