package push

import (
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/markdown"
	"github.com/madang-chat/madang/internal/lru"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func entryWith(members string) []byte {
	return []byte(`{"room":"club","seq":1,"from":{"user":"ann","name":"Ann"},` + members + `}`)
}

func TestBodies(t *testing.T) {
	const (
		picture = `{"id":"a","type":"image/png"}`
		flag    = "🇰🇷"
	)
	direct := &storage.Room{}
	direct.Kind = command.Direct
	for members, want := range map[string]string{ // "" = no push
		`"data":{"text":" hi\n"}`:                                 "hi",
		`"data":{ "size": 1, "text" : "<b>&" }`:                   "<b>&",
		`"data":{"Text":"hi"}`:                                    "",
		`"data":{"text":7}`:                                       "",
		`"data":{"text":" "}`:                                     "",
		`"data":{"x":1,"meta":{"push":true}}`:                     "",
		`"encoding":"base64","data":"aGk="`:                       "",
		`"meta":{"push":false},"data":{"text":"hi"}`:              "",
		`"meta":{"push":true},"data":{"text":"hi"}`:               "New message",
		`"meta":{"push":"Your turn"},"data":{"move":"e4"}`:        "Your turn",
		`"meta":{"push":{"ko":"차례","en":"Turn"}},"data":{"x":1}`:  "Turn",
		`"meta":{"push":{"x":1}},"data":{"text":"**hi**"}`:        "hi",
		`"meta":{"push":"**as it is**"},"data":{"text":"hi"}`:     "**as it is**",
		`"meta":{"push":null},"data":{"text":"hi"}`:               "hi",
		`"files":[` + picture + `]`:                               "Picture",
		`"files":[` + picture + `,{"type":"application/pdf"}]`:    "File",
		`"type":"voice","files":[{"type":"audio/wav"}]`:           "Voice message",
		`"type":"text","files":[{"type":"audio/wav"}]`:            "File",
		`"type":"voice","files":[` + picture + `]`:                "Picture",
		`"files":[` + picture + `],"data":{"text":"look"}`:        "look",
		`"meta":{"push":false},"files":[` + picture + `]`:         "",
		`"data":{"text":"` + strings.Repeat(flag, maxBody) + `"}`: strings.Repeat(flag, maxBody),
		`"data":{"text":"` + strings.Repeat(flag, 201) + `"}`:     strings.Repeat(flag, maxBody-1) + "…",
	} {
		m, got := parseMessage(entryWith(members)), ""
		if m.notifies {
			_, got = m.describe(direct, ContentText, "")
		}
		if got != want {
			t.Errorf("%s has the body %q, want %q", members, got, want)
		}
	}
}

func TestTitles(t *testing.T) {
	m := parseMessage(entryWith(`"files":[{"type":"image/png"}]`))
	for _, c := range []struct {
		kind       command.RoomKind
		name, lang string
		content    Content
		want       string
	}{
		{command.Direct, "", "", ContentText, "Ann|Picture"},
		{command.Direct, "", "ko", ContentSender, "Ann|새 메시지"},
		{command.Direct, "", "kok", ContentNone, "New message|"},
		{command.Public, "", "ko", ContentText, "club|Ann: 사진"},
		{command.Private, "Chess", "de", ContentSender, "Chess|Ann: New message"},
		{command.Private, "Chess", "ko", ContentNone, "새 메시지|"},
	} {
		r := &storage.Room{Key: storage.RoomKey{Room: "club"}}
		r.Kind, r.Name = c.kind, c.name
		if title, body := m.describe(r, c.content, c.lang); title+"|"+body != c.want {
			t.Errorf("%+v: got %s|%s", c, title, body)
		}
	}
}

func TestVoiceNotesAreNamedInTheUsersLanguage(t *testing.T) {
	m := parseMessage(entryWith(`"type":"voice","files":[{"type":"audio/wav"}],"data":{"waveform":[0,100]}`))
	for lang, want := range map[string]string{"de": "Sprachnachricht", "ko": "음성 메시지", "nl": "Voice message"} {
		if got := m.preview(lang); got != want {
			t.Errorf("%s: got %q, want %q", lang, got, want)
		}
	}
}

func TestPushesShowNoInternalIDs(t *testing.T) {
	for _, c := range []struct{ room, owner, from, lang, want string }{
		{"desk", command.SupportUser, `"user":"svc~support"`, "ko", "desk|기다립니다"},
		{"news", "ann", `"user":"svc~cms","name":"Newsroom"`, "", "news|Newsroom: Waiting"},
		{"talk.k3", command.SupportUser, `"user":"visitor.k3"`, "de", "Visitor|Waiting"},
		{"talk.k3", command.SupportUser, `"user":"visitor.k3","name":"Ann"`, "", "Ann|Waiting"},
		{"talk.k3", command.SupportUser, `"user":"svc~support"`, "", "New message|Waiting"},
		{"talk.shop", "ann", `"user":"ann"`, "", "talk.shop|ann: Waiting"},
	} {
		r := &storage.Room{Key: storage.RoomKey{Room: c.room}}
		r.Kind, r.Owner = command.Private, c.owner
		m := parseMessage([]byte(`{"seq":1,"from":{` + c.from + `},"meta":{"push":{"en":"Waiting","ko":"기다립니다"}},"data":{}}`))
		if title, body := m.describe(r, ContentText, c.lang); title+"|"+body != c.want {
			t.Errorf("%+v: got %s|%s", c, title, body)
		}
	}
}

// The texts are those of the chat page's tests.
func TestMarkdownIsRemoved(t *testing.T) {
	for text, want := range map[string]string{
		"**bold** *slanted* _too_ ~~gone~~ `a*b* <i>`":         "bold slanted too gone a*b* <i>",
		"이건 **중요**합니다\n둘째 줄":                                   "이건 중요합니다\n둘째 줄",
		"***both*** &amp; <b>":                                 "both &amp; <b>",
		"look:\n```js\nif (a) {\n  **b**\n}\n```\ndone":        "look:\nif (a) {\n  **b**\n}\ndone",
		"```no language\nhere```":                              "no language\nhere",
		"- one\n* **two**":                                     "- one\n* two",
		"> said\n\nanswer":                                     "said\n\nanswer",
		"**Done**, see [the plan](https://example.com/Go_(1))": "Done, see the plan",
		"**https://example.com/__a__/_b_**":                    "https://example.com/__a__/_b_",
		"**👍** and **a *b* c**":                                "👍 and a b c",
	} {
		if got := markdown.Preview(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
	for _, text := range []string{
		"2*3*4", "2 * 3 * 4", "2**3**4", "snake_case_name", "__init__", "<b>x</b>", "# 1", `¯\_(ツ)_/¯ ¯\_(ツ)_/¯`, ">_<", "^_^ ^_^", "-_- -_-",
		"*^^*", "1~2, 3~4", "좋아~~ 그래~~", `C:\*\_x`, "src/*/a/*.go", "[x]: y", "[a](javascript:alert(1))", "`", "```", "> ",
	} {
		if got := markdown.Preview(text); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

// Whatever an entry contains, its body is valid text within the limit.
func FuzzParseMessage(f *testing.F) {
	f.Add(entryWith(`"reply_to":1,"mentions":["bob"],"meta":{"push":"x"},"files":[{"type":"image/png"}]`))
	f.Add(entryWith(`"data":{"text":"\ud83d` + strings.Repeat("e\u0301", 300) + `"}`))
	f.Add(entryWith(`"data":{"text":"> ***a*** [b](https://c.example) ~~d~~ _e_"}`))
	f.Fuzz(func(t *testing.T, entry []byte) {
		m := parseMessage(entry)
		if _, body := m.describe(&storage.Room{}, ContentText, ""); body == "" || !utf8.ValidString(body) || !text.Fits(body, maxBody) {
			t.Errorf("the body is %q", body)
		}
	})
}

func TestPushOfAManagedRoomNamesThePeer(t *testing.T) {
	r := &storage.Room{Key: storage.RoomKey{Room: "order"}}
	r.Kind, r.Name, r.IsManaged, r.Pair = command.Private, "Red bike", true, []string{"bea", "sam"}
	for writer, want := range map[string]string{"bea": "bea|hi", "svc~shop": "Red bike|hi"} {
		m := parseMessage(entryWith(`"data":{"text":"hi"}`))
		m.writer.User, m.writer.Name = writer, ""
		if title, body := m.describe(r, ContentText, ""); title+"|"+body != want {
			t.Errorf("%s: got %s|%s, want %s", writer, title, body, want)
		}
	}
}

func TestRecipientsShareOnePlainText(t *testing.T) {
	s, conversions := &Sender{plainTexts: lru.New[string, func() string](keptPlainTexts)}, 0
	for range 3 {
		m := parseMessage(entryWith(`"data":{"text":"**hi**"}`))
		convert := m.plain
		m.plain = sync.OnceValue(func() string {
			conversions++
			return convert()
		})
		s.sharePlainText(&m)
		if got := m.preview(""); got != "hi" || conversions != 1 {
			t.Fatalf("%q after %d conversions", got, conversions)
		}
	}
}
