package slack

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func mustConvert(t *testing.T, files map[string]string) *Converter {
	t.Helper()
	export := fstest.MapFS{}
	for name, content := range files {
		export[name] = &fstest.MapFile{Data: []byte(content)}
	}
	c, err := Convert(t.Context(), export, Options{Note: func(string) {}, Progress: func(int, int) {}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func TestZipWithBackslashes(t *testing.T) {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for name, content := range map[string]string{
		`x\users.json`: "[]", `x\channels.json`: `[{"id":"C","name":"a"}]`,
		`x\a\2023-11-14.json`: `[{"ts":"1700000000.1","text":"hello"}]`,
	} {
		file, _ := archive.Create(name)
		_, _ = file.Write([]byte(content))
	}
	name := filepath.Join(t.TempDir(), "export.zip")
	if err := errors.Join(archive.Close(), os.WriteFile(name, packed.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	export, err := Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer export.Close()
	if got, err := converted(t, export, Options{}); !strings.Contains(got, `"text":"hello"`) {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestAllThatIsLeftOutIsCounted(t *testing.T) {
	const day = `[{"ts":"1700000000.1","text":"hello"}]`
	c := mustConvert(t, map[string]string{
		"users.json": `[{"id":"U1","name":"ann"}]`,
		"channels.json": `[{"id":"C","name":"a","topic":{"value":"` + strings.Repeat("x", maxTopicBytes+1) + `"},
			"purpose":{"value":"y"},"pins":[{"id":"F1"}]}]`,
		"a/2023-11-14.json": `[{"ts":"1700000000.1","user":"U1","text":"Summary","edited":{"user":"U1"},
			"bot_profile":{"name":"Polls"},"reactions":[{"name":"tada","users":["U1"],"count":3}],
			"attachments":[{"from_url":"https://x.io"}],
			"blocks":[{"type":"section","text":{"text":"Vote"},"accessory":{"type":"static_select"}},{"type":"divider"},
				{"type":"actions","elements":[{"type":"button","text":{"text":"Yes"}}]}]}]`,
		"a/old/2023-11-14.json": day, `a\2023-11-15.json`: day, "unlisted/2023-11-14.json": day,
		"FC:F1:Plan/2023-11-14.json": day, "canvases.json": `[{},{}]`, "__uploads/F1/1.json": day,
	})
	want := map[string]int{
		"canvases": 2, "comments on canvases": 1, "controls and unknown parts of cards": 2, "edit marks": 1,
		"ends of long topics": 1, "link previews": 1, "messages in unread day files": 3,
		"names of apps that wrote as a user": 1, "pins of files": 1, "purposes of channels that also have a topic": 1,
		"reactions of unlisted or deleted users": 2, "summaries of cards, which Slack shows only in notifications": 1,
	}
	if !maps.Equal(c.Dropped, want) {
		t.Errorf("dropped: %v", c.Dropped)
	}
	if !slices.Equal(c.Unread, []string{"a/old/2023-11-14.json", `a\2023-11-15.json`, "unlisted/2023-11-14.json"}) {
		t.Errorf("unread: %q", c.Unread)
	}
}

func TestCardsAndRichTextBecomeMarkdown(t *testing.T) {
	rich := func(parts string) string {
		return `"text":"<!subteam^S1|@ops>","blocks":[{"type":"rich_text","elements":[` + parts + `]}]`
	}
	section := func(pieces string) string { return `{"type":"rich_text_section","elements":[` + pieces + `]}` }
	const word = `{"type":"text","text":"a"}`
	for _, c := range []struct{ fields, want string }{
		{
			`"text":"Summary","blocks":[{"type":"header","text":{"text":"Head"}},
			{"type":"section","fields":[{"text":"*b*"}],"accessory":{"type":"button","text":{"text":"Go"},"url":"https://x.io"}},
			{"type":"context","elements":[{"type":"mrkdwn","text":"small"}]},
			{"type":"image","alt_text":"Plot","image_url":"https://x.io/p?t=xoxe-1"},
			{"type":"table","rows":[[{"type":"raw_text","text":"1"},{"type":"raw_text","text":"2"}]]}]`,
			"Head\n**b**\n[Go](https://x.io)\nsmall\n[Plot](https://x.io/p)\n1 | 2",
		},
		{
			`"text":"&gt; q","attachments":[{"title":"Order","title_link":"https://x.io?a&amp;b","footer":"Shop",
			"fields":[{"title":"Sum","value":7},{"value":"paid"}]},{"fallback":"only"}]`,
			"> q\n\n[Order](https://x.io?a&b)\nSum: 7\npaid\nShop\nonly",
		},
		{
			rich(section(word + `,{"type":"emoji","name":"wave","unicode":"1f44b-1f3fc"},{"type":"emoji","name":"ours"},
			{"type":"text","text":" :tada: &lt; "},{"type":"usergroup","usergroup_id":"S1"},{"type":"user","user_id":"U1"}`)),
			"a👋🏼:ours: :tada: &lt; @ops@slack-u1",
		},
		{
			rich(section(`{"type":"text","text":"a ","style":{"bold":true}},
			{"type":"link","url":"https://x.io","text":"b","style":{"bold":true}},
			{"type":"text","text":" c\nd","style":{"code":true}}`)),
			"**a [b](https://x.io)** `c`\n`d`",
		},
		{
			rich(`{"type":"rich_text_quote","elements":[` + word + `]},` + section(word) +
				`,{"type":"rich_text_list","style":"ordered","elements":[` + section(word) + `]},
			{"type":"rich_text_list","style":"bullet","indent":1,"elements":[` + section(word) + `]},` + section(word) +
				`,{"type":"rich_text_preformatted","elements":[{"type":"link","url":"https://x.io"}]}`),
			"> a\n\na\n1. a\n    - a\n\na\n```\nhttps://x.io\n```",
		},
	} {
		var m message
		if err := json.Unmarshal([]byte("{"+c.fields+"}"), &m); err != nil {
			t.Fatal(err)
		}
		if got, _ := emptyConverter().textOf(&m); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
