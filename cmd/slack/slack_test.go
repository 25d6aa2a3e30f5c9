package slack

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf8"
)

// converted returns the notes and the lines of all rooms.
func converted(t testing.TB, export fs.FS, o Options) (string, error) {
	var out strings.Builder
	o.Note, o.Progress = func(line string) { out.WriteString(line + "\n") }, func(int, int) {}
	c, err := Convert(t.Context(), export, o)
	if err != nil {
		return "", err
	}
	defer c.Close()
	for _, r := range c.Rooms {
		out.WriteString("# " + r.ID + "\n")
		if err := c.WriteHistory(&out, r, func(int) {}); err != nil {
			return "", err
		}
	}
	return out.String(), nil
}

func TestFolderAndZipGiveTheSameLines(t *testing.T) {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	if err := archive.AddFS(os.DirFS("testdata")); err != nil || archive.Close() != nil {
		t.Fatal(err)
	}
	whole, cut := filepath.Join(t.TempDir(), "whole.zip"), filepath.Join(t.TempDir(), "cut.zip")
	_, _ = os.WriteFile(whole, packed.Bytes(), 0o600), os.WriteFile(cut, packed.Bytes()[:1000], 0o600)
	want, _ := os.ReadFile("testdata/lines.txt")
	for _, name := range []string{"testdata/export", whole} {
		export, err := Open(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := converted(t, export, Options{}); got != string(want) {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
		export.Close()
	}
	for name, why := range map[string]string{cut: "not a complete zip", t.TempDir(): "has no users.json"} {
		if _, err := Open(name); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%v, want %s", err, why)
		}
	}
}

func withDay(day string) fs.FS {
	return fstest.MapFS{"channels.json": {Data: []byte(`[{"id":"C","name":"일"}]`)}, "\u110b\u1175\u11af/2023-11-14.json": {Data: []byte(day)}}
}

func TestDamagedAndUnusualDays(t *testing.T) {
	const hello = `{"ts":"1700000000.1","text":"hello"}`
	for day, want := range map[string]string{
		"": "must be a JSON array", "<html>": "must be a JSON array", "[" + hello: "2023-11-14.json is damaged", "[" + hello + ",{": "is damaged", "[][]": "text follows",
		`[{"text":"` + strings.Repeat("x", maxItemBytes) + `"}]`: "more than 16 MiB",
		"\ufeff[" + hello + "," + hello + ",null,7]\r\n":         `"none"}}` + "\n" + `{"message":{"id":1700000000100000,"ts":1700000000100,"user":"slack-app","text":"hello"}}` + "\n" + `{"end"`,
		`[{"ts":1700000000,"text":"가나다라마바사"}]`:                   `"text":"가나다"`,
	} {
		got, err := converted(t, withDay(day), Options{MaxMessage: 21})
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%.80s: want %s in %s", day, want, got)
		}
	}
}

var markup = map[string]string{
	"&gt; theirs\nmine\n• a\n  b\nmine":                           "> theirs\n\nmine\n- a\n  b\n\nmine",
	"mine\n&gt;&gt;&gt; a\nb":                                     "mine\n> a\n> b",
	"```- a\nb```":                                                "```\n- a\nb\n```",
	"Done:tada: user:cat:read a:b: c":                             "Done🎉 user:cat:read a:b: c",
	"*bold* _slanted_ ~gone~":                                     "**bold** _slanted_ ~~gone~~",
	"2*3*4, a * b * c, 1~2~3 at 10:100:5":                         "2*3*4, a * b * c, 1~2~3 at 10:100:5",
	"&lt;b&gt; &amp;lt;":                                          "<b> &lt;",
	"&gt;quoted *a* &gt; b\n• item":                               "> quoted **a** > b\n- item",
	"run```a *b* :tada: <http://x.io|x.io>```now":                 "run\n```\na *b* :tada: x.io\n```\nnow",
	"`*a* &lt;`":                                                  "`*a* <`",
	"<https://x.io/?a=*1*&amp;b> *<https://x.io|X>*":              "https://x.io/?a=*1*&b **[X](https://x.io)**",
	"<mailto:a@x.io|a@x.io> <!here> <!subteam^S1|@ops> <#C9|old>": "a@x.io @here @ops #old",
	"<@U1|Ann Lee>:smile::v::skin-tone-2: :ours:":                 "@Ann\u00a0Lee😄✌🏻 :ours:",
}

func emptyConverter() *Converter {
	return &Converter{users: map[string]*User{}, taken: map[string]bool{}, Dropped: map[string]int{}}
}

func TestMarkup(t *testing.T) {
	for written, want := range markup {
		if got, _ := emptyConverter().markdown(written); got != want {
			t.Errorf("%q became %q, want %q", written, got, want)
		}
	}
}

func FuzzMarkup(f *testing.F) {
	for written := range markup {
		f.Add(written)
	}
	f.Fuzz(func(t *testing.T, written string) {
		if got, _ := emptyConverter().markdown(written); utf8.ValidString(written) && !utf8.ValidString(got) {
			t.Errorf("%q became %q", written, got)
		}
	})
}

func FuzzDay(f *testing.F) {
	day, _ := os.ReadFile("testdata/export/general/2023-11-15.json")
	f.Add(string(day))
	f.Fuzz(func(t *testing.T, day string) {
		if got, err := converted(t, withDay(day), Options{MaxMessage: 100}); err == nil && !strings.HasSuffix(got, "\n{\"end\":{}}\n") {
			t.Errorf("the lines have no end: %s", got)
		}
	})
}
