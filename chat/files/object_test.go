package files

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/storage/command"
)

var names = map[string]string{
	"고양이 사진.jpg":                     "고양이 사진.jpg",
	"\u1112\u1161\u11ab.txt":         "한.txt",
	"../../etc/passwd":               "passwd",
	`C:\Users\ann\cat.png`:           "cat.png",
	"a\r\nb\x00.txt":                 "ab.txt",
	"cat\u202egpj.exe":               "catgpj.exe",
	"\u200fa\u2066b\xff ":            "ab",
	".profile":                       ".profile",
	"":                               "file",
	"..":                             "file",
	"dir/":                           "file",
	"\u3164":                         "file",
	strings.Repeat("가", 99) + ".pdf": strings.Repeat("가", 83) + ".pdf",
}

func TestNamesAreCleaned(t *testing.T) {
	for sent, want := range names {
		if got := cleanName(sent); got != want {
			t.Errorf("%q becomes %q, want %q", sent, got, want)
		}
	}
}

func FuzzName(f *testing.F) {
	for sent := range names {
		f.Add(sent)
	}
	f.Fuzz(func(t *testing.T, sent string) {
		name := cleanName(sent)
		isBad := func(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) || r == '/' || r == '\\' }
		if name == "" || len(name) > maxName || !utf8.ValidString(name) || strings.ContainsFunc(name, isBad) {
			t.Errorf("%q becomes %q", sent, name)
		}
	})
}

func TestObjectIsThatOfMessages(t *testing.T) {
	for _, info := range []command.FileInfo{
		{},
		{ID: "i", Name: "n", Content: command.Content{Type: "t", Size: 1}, Width: 2, Height: 3, Duration: 4.5, Blurhash: "b", Thumb: &command.Content{}},
	} {
		if got, err := json.Marshal(objectOf(&info)); err != nil || string(got) != string(info.AppendJSON(nil)) {
			t.Errorf("%s, but messages have %s", got, info.AppendJSON(nil))
		}
	}
}
