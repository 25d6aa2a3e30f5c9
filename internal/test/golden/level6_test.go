//go:build real

package golden_test

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// talkAtLevel6 stores the lasting kinds of data that level 6 adds. A correction of the time needs a wrong clock, so
// only TestLogs has that record.
func talkAtLevel6(t *testing.T, n *process.Node) {
	admin, troll := webtest.Login(t, n.Web, "admin", "x"), webtest.Login(t, n.Web, "troll", "x")
	const settings = `"kind":"public","guest":"read","max_length":200,"no_files":true`
	webCall(t, admin, "PUT /rooms/stage", `{`+settings+`,"members":[{"user":"host","role":"operator"}]}`)
	post(t, webtest.Login(t, n.Web, "fan", "x"), "stage", `{"data":{"text":"hello from the audience"}}`)
	post(t, troll, "stage", `{"data":{"text":"spam"}}`)
	webCall(t, admin, "POST /rooms/stage/ban", `{"user":"troll","delete_messages":3600}`)
	webCall(t, admin, "PUT /rooms/stage",
		`{"slow_mode":5,"frozen":true,"members":[{"user":"host"},{"user":"helper","unread":true}]}`)
}

// checkRecordsOfLevel6 looks for the values that talkAtLevel6 stored.
func checkRecordsOfLevel6(t *testing.T, n *process.Node, _ *Data) {
	t.Helper()
	expectParts(t, n, []Answer{
		{"fan", "/rooms/stage", `"managed":true`},
		{"fan", "/rooms/stage", `"max_length":200`},
		{"fan", "/rooms/stage", `"no_files":true`},
		{"fan", "/rooms/stage", `"frozen":true`},
		{"fan", "/rooms/stage/messages", `hello from the audience`},
		{"fan", "/rooms/stage/messages?after=0&view=log", `"type":"delete"`},
		{"host", "/rooms/stage/bans", `"user":"troll"`},
		{"helper", "/rooms", `"unread":1`},
	})
}
