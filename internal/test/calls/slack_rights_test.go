//go:build real && linux

package calls

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// exportFiles has the contents of an export by path.
type exportFiles map[string]string

func (w *workspace) writeExport(export exportFiles) (dir string) {
	files := fstest.MapFS{}
	for name, content := range export {
		files[name] = &fstest.MapFile{Data: []byte(content)}
	}
	dir = w.t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		w.t.Fatal(err)
	}
	return dir
}

// importFiles imports an export, checks the report, and returns the file of links.
func (w *workspace) importFiles(export exportFiles, flags string, texts ...string) string {
	w.t.Helper()
	dir, links := w.writeExport(export), filepath.Join(w.t.TempDir(), "links.csv")
	w.run(w.command(append(strings.Fields(flags), dir, "--links", links)...), texts...)
	content, _ := os.ReadFile(links)
	return string(content)
}

func (e exportFiles) say(room, user, text string) {
	day := len(e)
	e[fmt.Sprintf("%s/2023-11-%02d.json", room, day)] = fmt.Sprintf(`[{"user":%q,"ts":%d,"text":%q}]`, user, 1e9+day, text)
}

func TestSlackImportHandsOutNoAccount(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	w.expect("lee", "GET /whoami", "", "lee")
	w.expect("slack-u2", "GET /whoami", "", "slack-u2")
	export := exportFiles{
		"users.json": `[{"id":"U1","name":"ann","profile":{"real_name":"Ann Lee","email":"ann@example.com"}},
			{"id":"U2","name":"lee"},{"id":"U3","name":"admin"},
			{"id":"U4","name":"customer","is_restricted":true}]`,
		"groups.json": `[{"id":"G1","name":"board","members":["U2"]}]`,
	}
	w.importFiles(export, "--dry-run --merge-users", "user lee exists, and gets the rooms of U2")
	links := w.importFiles(export, "", "--map U2=lee", "guest customer gets no link")
	expectTexts(t, "the links", links, "\nann,Ann Lee,ann@example.com,http://",
		"\nslack-u2-2,", "\nslack-u3,", "!\nlee,", "!\nadmin,", "!customer")
	w.expect("admin", "GET /rooms/board/members", "", `"user":"slack-u2-2"`, `"total":1`)

	w.expect("ann", "GET /whoami", "", "ann")
	links = w.importFiles(export, "--link-guests", "user ann gets no link")
	expectTexts(t, "the links", links, "!\nann,", "\ncustomer,")
}

func TestSlackImportGivesNoTextMoreReaders(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	channel := func(members string) string { return `[{"id":"C1","name":"hiring","members":[` + members + `]}]` }
	export := exportFiles{
		"users.json":    `[{"id":"U1","name":"ann"},{"id":"U2","name":"bob"},{"id":"U3","name":"cyd"}]`,
		"channels.json": channel(`"U1","U2"`),
	}
	w.importFiles(export, "")
	export["groups.json"] = channel(`"U1"`)
	export.say("hiring", "U1", "private words")
	w.importFiles(export, "", "private in Slack and public here", "imported: 0")
	w.expect("admin", "PATCH /rooms/hiring", `{"kind":"private"}`, "private")
	w.importFiles(export, "", "cannot read it in Slack: bob", "imported: 0")
	w.expect("admin", "POST /rooms/hiring/kick", `{"user":"bob"}`, `!"code"`)
	w.importFiles(export, "", "imported: 1")

	w.expect("ann", "POST /rooms/hiring/messages", `{"data":{"text":"only here"}}`, `"seq"`)
	export["groups.json"] = channel(`"U1","U3"`)
	w.importFiles(export, "", "cyd was not added")
	w.expect("admin", "GET /rooms/hiring/members", "", "ann", "!cyd")
	w.importFiles(export, "--widen-access")
	w.expect("cyd", "GET /rooms/hiring/messages", "", "private words")
}

func TestSlackImportBringsNothingBack(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	export := exportFiles{
		"users.json":    `[{"id":"U1","name":"ann"},{"id":"U2","name":"bob"},{"id":"U3","name":"cyd"}]`,
		"channels.json": `[{"id":"C1","name":"general","members":["U1","U2","U3"]},{"id":"C2","name":"old"}]`,
	}
	w.expect("cyd", "GET /whoami", "", "cyd")
	w.importFiles(export, "--merge-users")
	for _, path := range []string{"/users/bob?mode=erase", "/users/cyd?mode=anonymise", "/rooms/old"} {
		w.expect("admin", "DELETE "+path, "", `!"code"`)
	}
	sim.EventuallyWithBackoff(t, "another person has the name bob", func() bool {
		_, answer := w.admin.Send(t, "POST /users", `{"user":"bob"}`)
		return !strings.Contains(string(answer), `"code"`)
	})
	export["users.json"] = strings.Replace(export["users.json"], "cyd", "cynthia", 1)
	export.say("general", "U2", "erased words")
	export.say("general", "U3", "kept words for <@U2>")
	links := w.importFiles(export, "--merge-users", "room old is left out", "1 messages of erased users", "imported: 1")
	expectTexts(t, "the links", links, "ann,", "!bob,", "!cynthia")
	w.expect("ann", "GET /rooms/general/messages", "", "kept words", "!erased words", "!bob", "!cynthia")
	w.expect("admin", "GET /rooms/old", "", code("not_found"))

	expectTexts(t, "the links", w.importFiles(export, "--include-deleted"), "\nslack-u2,", "\ncynthia,")
	w.expect("admin", "GET /rooms/old", "", "public")
}

func TestSlackImportChecksTheLimitsOfATenantFirst(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	export := exportFiles{
		"users.json": `[{"id":"U1","name":"ann"},{"id":"U2","name":"bob"},
			{"id":"U3","name":"gone","deleted":true},{"id":"U4","name":"left","deleted":true}]`,
		"channels.json":        `[{"id":"C1","name":"team","members":["U1","U3"]}]`,
		"dms.json":             `[{"id":"D1","members":["U1","U3"]}]`,
		"team/2023-10-01.json": `[{"user":"U3","ts":"1000000000.000100","text":"mine","files":[{"id":"F1","name":"a.txt"}]}]`,
		"__uploads/F1/a.txt":   "8 bytes.",
	}
	export.say("D1", "U3", "goodbye")
	dir := w.writeExport(export)
	w.expect("admin", "PUT /namespaces/acme", `{}`, `"created":true`)
	w.admin = webtest.Login(t, w.Web, "acme/admin", "x")
	for limits, want := range map[string]string{
		`{"max_users":2,"max_file_bytes":8}`: "needs 2 more users, and max_users leaves 1",
		`{"max_users":3,"max_file_bytes":7}`: "have 8 bytes, and max_file_bytes leaves 7",
	} {
		w.expect("admin", "PUT /namespaces/acme", limits, "max_users")
		for _, flag := range []string{"--dry-run", "--dry-run=false"} {
			out, _ := w.command(dir, flag).CombinedOutput()
			expectTexts(t, flag, string(out), want, "Nothing was imported")
		}
		w.expect("admin", "GET /namespaces/acme/usage", "", `"users":1,"rooms":0`)
	}
	w.expect("admin", "PUT /namespaces/acme", `{"max_users":3,"max_file_bytes":8}`, "max_users")
	for range 2 {
		w.run(w.command(dir), "imported")
	}
	w.expect("admin", "GET /namespaces/acme/usage", "", `"users":3,"rooms":2,"messages":2`)
	w.expect("acme/ann", "GET /rooms/dm~ann~gone/messages", "", "goodbye")
	w.expect("acme/admin", "PATCH /users/gone", `{"disabled":false}`, code("limit"), "max_users")
}
