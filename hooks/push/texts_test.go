package push

import (
	"strings"
	"testing"
	"unicode/utf8"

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
		`"meta":{"push":null},"data":{"text":"hi"}`:               "hi",
		`"files":[` + picture + `]`:                               "Picture",
		`"files":[` + picture + `,{"type":"application/pdf"}]`:    "File",
		`"files":[` + picture + `],"data":{"text":"look"}`:        "look",
		`"meta":{"push":false},"files":[` + picture + `]`:         "",
		`"data":{"text":"` + strings.Repeat(flag, maxBody) + `"}`: strings.Repeat(flag, maxBody),
		`"data":{"text":"` + strings.Repeat(flag, 201) + `"}`:     strings.Repeat(flag, maxBody-1) + "…",
	} {
		m, got := parseMessage(entryWith(members)), ""
		if m.notifies {
			_, got = m.describe(direct, ContentText, &english)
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
		if title, body := m.describe(r, c.content, textsIn(c.lang)); title+"|"+body != c.want {
			t.Errorf("%+v: got %s|%s", c, title, body)
		}
	}
}

// Whatever an entry contains, its body is valid text within the limit.
func FuzzParseMessage(f *testing.F) {
	f.Add(entryWith(`"reply_to":1,"mentions":["bob"],"meta":{"push":"x"},"files":[{"type":"image/png"}]`))
	f.Add(entryWith(`"data":{"text":"\ud83d` + strings.Repeat("e\u0301", 300) + `"}`))
	f.Fuzz(func(t *testing.T, entry []byte) {
		m := parseMessage(entry)
		if _, body := m.describe(&storage.Room{}, ContentText, &english); body == "" || !utf8.ValidString(body) || !text.Fits(body, maxBody) {
			t.Errorf("the body is %q", body)
		}
	})
}
