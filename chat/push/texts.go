package push

import (
	"cmp"
	"encoding/json"
	"hash/maphash"
	"strconv"
	"strings"
	"sync"

	"github.com/madang-chat/madang/chat/markdown"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxBody limits the body of a push, in characters.
const maxBody = 200

// maxSource limits the text of which a body is made, in characters. Its links may have long addresses.
const maxSource = 4 * maxBody

// generalTexts stand for what a push does not show, or has no name for.
type generalTexts struct{ message, picture, file, visitor, invitation, contact string }

var (
	english = generalTexts{"New message", "Picture", "File", "Visitor", "Invitation to a room", "Contact request"}
	korean  = generalTexts{"새 메시지", "사진", "파일", "방문자", "대화방 초대", "친구 요청"}
)

// voiceTexts names a voice note in each language of the pages.
var voiceTexts = map[string]string{
	"ar": "رسالة صوتية", "de": "Sprachnachricht", "en": "Voice message", "es": "Mensaje de voz", "fr": "Message vocal",
	"ja": "ボイスメッセージ", "ko": "음성 메시지", "pt": "Mensagem de voz", "zh": "语音消息",
}

// nameOf returns the name to show for a user. It is "" for a service without a display name.
func (t *generalTexts) nameOf(user, name string) string {
	switch {
	case name != "":
		return name
	case strings.HasPrefix(user, command.VisitorPrefix):
		return t.visitor
	case topic.IsService(user):
		return ""
	}
	return user
}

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
	voiceNote // the message has the type voice, and its first file is audio
	otherFiles
)

// message is what a push needs of an entry.
type message struct {
	notifies bool
	text     string          // of data, in Markdown; at most maxSource characters
	plain    func() string   // returns text without its marks; nil if there is no text
	own      json.RawMessage // meta.push, if it is a text or has texts by language
	files    attachment      // that the general text names
	writer   struct{ User, Name string }
	mentions []string
	replyTo  uint64
	thread   uint64
	form     []byte // the entry with its newest edit; nil = not read, too large, or hidden by own
}

// parseMessage reads the JSON of a message. The first of meta.push, data.text and files decides what the push shows.
func parseMessage(entry []byte) (m message) {
	switch own := membersOf(entry, "meta")["push"]; string(own) {
	case "false":
		return m
	case "true":
		m.notifies = true
	default:
		if ownText(own, "") != "" {
			m.own = own
		} else {
			m.text, m.files = textOf(membersOf(entry, "data")["text"]), attachmentOf(entry)
		}
		if source := m.text; source != "" {
			m.plain = sync.OnceValue(func() string { return markdown.Preview(source) })
		}
		m.notifies = m.own != nil || m.text != "" || m.files != noFiles
	}
	_ = json.Unmarshal(text.Member(entry, "from"), &m.writer) // the broker wrote both, and they may be absent
	if list := text.Member(entry, "mentions"); list != nil {
		_ = json.Unmarshal(list, &m.mentions)
	}
	m.replyTo, m.thread = numberIn(entry, "reply_to"), numberIn(entry, "thread")
	return m
}

// ownText returns the text of meta.push. Of texts by language it returns that for lang, or else the English one.
func ownText(own json.RawMessage, lang string) string {
	var byLang map[string]json.RawMessage
	if len(own) > 0 && own[0] == '{' && json.Unmarshal(own, &byLang) == nil {
		return cmp.Or(textOf(byLang[lang]), textOf(byLang["en"]))
	}
	return textOf(own)
}

var textSeed = maphash.MakeSeed()

// version returns a number above 0 that changes with the text of the push, and with the mentions.
func (m *message) version() uint64 {
	return maphash.Comparable(textSeed, [...]string{m.text, string(m.own), strings.Join(m.mentions, " ")}) | 1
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

// textOf returns the beginning of a JSON string, or "" for other values.
func textOf(raw json.RawMessage) string {
	var s string
	if raw == nil || json.Unmarshal(raw, &s) != nil {
		return ""
	}
	return strings.Clone(text.First(strings.TrimSpace(s), maxSource))
}

func attachmentOf(entry []byte) attachment {
	var files []struct{ Type string }
	if list := text.Member(entry, "files"); list == nil || json.Unmarshal(list, &files) != nil || len(files) == 0 {
		return noFiles
	}
	if string(text.Member(entry, "type")) == `"voice"` && strings.HasPrefix(files[0].Type, "audio/") {
		return voiceNote
	}
	for _, f := range files {
		if !strings.HasPrefix(f.Type, "image/") {
			return otherFiles
		}
	}
	return onlyPictures
}

// describe returns the title and the body of a message's push.
func (m *message) describe(r *storage.Room, content Content, lang string) (title, body string) {
	texts := textsIn(lang)
	switch {
	case content == ContentNone:
		return texts.message, ""
	case content != ContentText:
		body = texts.message
	default:
		body = m.preview(lang)
	}
	writer := texts.nameOf(m.writer.User, m.writer.Name)
	switch isTalk := strings.HasPrefix(r.Key.Room, access.TalkPrefix) && r.Owner == command.SupportUser; {
	case r.Kind == command.Direct || isTalk || r.PeerOf(m.writer.User) != "":
		title = cmp.Or(writer, texts.message)
	case writer != "":
		body = writer + ": " + body
		fallthrough
	default:
		title = cmp.Or(r.Name, r.Key.Room)
	}
	return title, shortened(body)
}

// preview returns the text of a message, or a general text in its place.
func (m *message) preview(lang string) string {
	switch {
	case m.own != nil:
		return ownText(m.own, lang)
	case m.text != "":
		return m.plain()
	case m.files == onlyPictures:
		return textsIn(lang).picture
	case m.files == voiceNote:
		return cmp.Or(voiceTexts[lang], voiceTexts["en"])
	case m.files == otherFiles:
		return textsIn(lang).file
	}
	return textsIn(lang).message
}

func shortened(body string) string {
	if text.Fits(body, maxBody) {
		return body
	}
	return text.First(body, maxBody-1) + "…"
}
