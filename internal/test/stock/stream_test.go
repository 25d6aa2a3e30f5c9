//go:build real

package stock

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// streamExport has each kind of attachment and member in the types of the package stream-chat. Like an export, it has
// no read marks.
const streamExport = `{"channel":{"cid":"messaging:team","name":"Team\nchat"},"members":[
{"user":{"id":"ann"}},
{"user_id":"banned","banned":true},
{"user_id":"everywhere","user":{"id":"everywhere","banned":true}},
{"user_id":"shadowed","shadow_banned":true,"is_moderator":true},
{"user_id":"served","banned":true,"ban_expires":"2020-01-01T00:00:00Z"},
{"user_id":"declined","invited":true,"invite_rejected_at":"2025-02-01T09:00:00Z"},
{"user_id":"asked","invited":true}],"messages":[
{"id":"1","type":"regular","created_at":"2025-03-01T10:00:01Z","user":{"id":"ann"},"text":"see example.com",
 "attachments":[{"type":"image","og_scrape_url":"https://example.com","image_url":"https://example.com/preview.png"}],
 "latest_reactions":[{"type":"like","user":{"id":"ann"}},{"type":"party","emoji_code":"🎉","user_id":"ann"}],
 "reaction_counts":{"like":12,"party":1}},
{"id":"2","type":"regular","created_at":"2025-03-01T10:00:02Z","user":{"id":"ann"},"text":"","attachments":[
 {"type":"giphy","thumb_url":"https://x.example/small.gif","giphy":{"original":{"url":"https://x.example/cat.gif"}}},
 {"type":"giphy","thumb_url":"https://x.example/old.gif","title_link":"https://x.example/page"},
 {"type":"image","image_url":"https://x.example/a.jpg"},
 {"type":"file","asset_url":"https://x.example/a.pdf"},
 {"type":"video","asset_url":"https://x.example/a.mp4","thumb_url":"https://x.example/poster.jpg"},
 {"type":"audio","asset_url":"https://x.example/a.mp3"},
 {"type":"voiceRecording","asset_url":"https://x.example/a.aac"},
 {"type":"location","latitude":1,"longitude":2},
 {"type":"order","title":"Order 7"}]},
{"id":"3","type":"regular","created_at":"2025-03-01T10:00:03Z","user":{"id":"ann"},
 "shared_location":{"latitude":37.5,"longitude":127},
 "poll":{"name":"Lunch?","options":[{"id":"a","text":"Soup"}],"vote_counts_by_option":{"a":2}}},
{"id":"4","type":"regular","created_at":"2025-03-01T10:00:04Z","user":{"id":"shadowed"},
 "text":"spam","shadowed":true}]}`

func TestConverterForStream(t *testing.T) {
	t.Parallel()
	expect := func(what string, got []byte, texts ...string) {
		t.Helper()
		for _, text := range texts {
			text, isAbsent := strings.CutPrefix(text, "!")
			if bytes.Contains(got, []byte(text)) == isAbsent {
				t.Errorf("%s: %q must be absent: %v, in %s", what, text, isAbsent, got)
			}
		}
	}
	var report bytes.Buffer
	converter := exec.CommandContext(t.Context(), "python3", "../../../examples/import/stream.py")
	converter.Stdin, converter.Stderr = strings.NewReader(streamExport), &report
	history, err := converter.Output()
	if err != nil {
		t.Fatal(err, report.String())
	}
	expect("the report", report.Bytes(), "link previews: 1", "only counts: 11", "could see: 1",
		"invitation: 2", "title: 1")

	n := startProduction(t, process.Users{
		"ann": "x", "served": "x", "shadowed": "x", "banned": "x", "everywhere": "x", "declined": "x", "asked": "x",
	})
	admin := webtest.Login(t, n.Web, "admin", "x")
	_, result := admin.Send(t, "POST /rooms/team/import", string(history))
	expect("the import", result, `"added":3`)
	_, messages := admin.Send(t, "GET /rooms/team/messages", "")
	expect("the history", messages, "👍", "🎉", "cat.gif", "old.gif", "a.jpg", "a.pdf", "a.mp4", "a.mp3", "a.aac", "Order 7",
		"geo:1,2", "geo:37.5,127", "Soup: 2", "!preview.png", "!poster.jpg", "!spam", "!:like:")
	for user, want := range map[string]string{
		"ann": `"seq"`, "served": `"seq"`, "shadowed": `"muted"`, "banned": `"code"`, "everywhere": `"code"`,
		"declined": `"code"`, "asked": `"code"`,
	} {
		_, answer := webtest.Login(t, n.Web, user, "x").Send(t, "POST /rooms/team/messages", `{"data":"me too"}`)
		expect(user, answer, want)
	}
}
