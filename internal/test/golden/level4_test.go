//go:build real

package golden_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// lastText is the last message of the data. It is in the room cellar, and follows Data.Moment and Data.SyncToken.
const lastText = "the last message"

const history = `{"madang":"history","version":1,"source":"forum:7","room":{"kind":"private","name":"Old times"}}
{"message":{"id":1,"ts":1700000000000,"user":"dora","text":"Lunch?"}}
{"message":{"id":2,"ts":1700000060000,"user":"bot","text":"Yes"}}
{"member":{"user":"dora"}}
{"end":{}}
`

// talkAtLevel4 stores some data of every lasting kind that level 4 adds, and sets data.Link. The record of a room
// that is being deleted lasts only for a moment, so only TestLogs has it.
func talkAtLevel4(t *testing.T, n *process.Node, data *Data) {
	admin, bot := webtest.Login(t, n.Web, "admin", "x"), webtest.Login(t, n.Web, "bot", "x")
	webCall(t, admin, "PATCH /namespace", `{"allowed_words":["durian cake"],"stream_writers":["bot"]}`)
	webCall(t, admin, "POST /rooms/old/import", history)
	data.Link, _ = admin.Must(t, "POST /users/{user}/password-link", map[string]any{"user": "mia"})["token"].(string)
	webCall(t, bot, "PUT /me/devices/server/keys", `{"keys":{"x25519":"9q2c"}}`)
	webCall(t, bot, "POST /me/devices/server/keys/packages", `{"packages":["one"],"last_resort":"spare"}`)

	webCall(t, bot, "POST /rooms", `{"room":"river","kind":"public"}`)
	post(t, bot, "river", `{"cid":"quiet","silent":true,"data":{"text":"a silent message"}}`)
	ended := bot.Must(t, "POST /rooms/{room}/streams", map[string]any{"room": "river"})["seq"]
	webCall(t, bot, fmt.Sprintf("POST /rooms/river/streams/%v/end", ended), `{"text":"a whole stream"}`)
	webCall(t, bot, "POST /rooms/river/streams", `{"cid":"open"}`)

	for name, state := range map[string]string{"shop": `"moved","urls":["https://shop.example"]`, "club": `"deleted"`} {
		webCall(t, webtest.Login(t, n.Web, name+"/ann", "x"), "POST /rooms", `{"room":"hall","kind":"public"}`)
		webCall(t, admin, "PUT /cluster/namespaces/"+name, fmt.Sprintf(`{"confirm":%q,"state":%s}`, name, state))
	}
	sim.Eventually(t, "the records of club are deleted", func() bool {
		return strings.Contains(string(webCall(t, admin, "GET /cluster/namespaces", "")), `"data":"deleted"`)
	})
}

// checkRecordsOfLevel4 looks for the values that talkAtLevel4 stored.
func checkRecordsOfLevel4(t *testing.T, n *process.Node, data *Data) {
	t.Helper()
	bot := webtest.Login(t, n.Web, "bot", "x")
	expect := func(line, body, want string) {
		t.Helper()
		if got := string(webCall(t, bot, line, body)); !strings.Contains(got, want) {
			t.Errorf("%s lacks %s: %s", line, want, got)
		}
	}
	expect("POST /users/bot/keys/claim", `{"device":"server"}`, `"package":"one"`)
	expect("POST /users/bot/keys/claim", `{"device":"server"}`, `"package":"spare"`)
	expect("POST /rooms/river/messages", `{"cid":"quiet","silent":true,"data":{"text":"a silent message"}}`,
		`"duplicate":true`)

	// The leader ends an old stream by itself, so this call may be refused. Both need the record of the open stream.
	open := bot.Must(t, "POST /rooms/{room}/streams", map[string]any{"room": "river", "cid": "open"})["seq"]
	bot.Send(t, fmt.Sprintf("POST /rooms/river/streams/%v/end", open), `{"text":"half","interrupted":true}`)
	expectParts(t, n, []Answer{
		{"bot", "/rooms/river/messages", `"end":"interrupted"`},
		{"bot", "/rooms/river/messages", "a whole stream"},
		{"bot", "/rooms/river/messages", `"silent":true`},
		{"admin", "/namespace", `"allowed_words":["durian cake"]`},
		{"admin", "/namespace", `"stream_writers":["bot"]`},
		{"admin", "/imports", "forum:7"},
		{"admin", "/rooms/old/messages", `"ts":1700000000000`},
		{"admin", "/cluster/namespaces", `"namespace":"shop","state":"moved","urls":["https://shop.example"]`},
		{"admin", "/cluster/namespaces", `"namespace":"club","state":"deleted","data":"deleted"`},
	})

	// A link lasts for a week. A node without its record answers not_found, both before and after that time.
	_, link := webtest.Caller{Addr: n.Web}.Ask(t, "POST /auth/password-link", map[string]any{"token": data.Link})
	if link["login"] != "mia" && link["code"] != "token_expired" {
		t.Errorf("the password link: %v", link)
	}
}

// roomUpdate is a packet of chat/me/changes.
type roomUpdate struct {
	Reset bool
	Rooms []struct{ Room string }
	Next  string
}

// syncRooms returns the rooms of ann that have changed since a sync token.
func syncRooms(t *testing.T, n *process.Node, token string) (update roomUpdate) {
	t.Helper()
	c := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann"})
	defer c.Disconnect()
	c.Subscribe("$since/" + token + "/chat/me/changes")
	if payload := c.Next().Payload; json.Unmarshal(payload, &update) != nil || update.Next == "" {
		t.Fatalf("the update has no sync token: %s", payload)
	}
	return update
}

// checkSyncToken checks that the token of the release gets only the room of the last message.
func checkSyncToken(t *testing.T, n *process.Node, data *Data) {
	t.Helper()
	if got := syncRooms(t, n, data.SyncToken); got.Reset || len(got.Rooms) != 1 || got.Rooms[0].Room != "cellar" {
		t.Errorf("the sync token of the release gets %+v; want only the room cellar", got)
	}
}

// restoreInto returns the arguments of a restore. The backup follows them.
func restoreInto(dir string) []string {
	return []string{"restore", "--data-dir", dir, "--set", "node.name=n1", "--set", "limits.disk_reserve=0"}
}

// awaitBackup waits until a restore of the continuous backup has all files, and all entries that the node has applied.
func awaitBackup(t *testing.T, n *process.Node, binary, backup string, flags ...string) {
	t.Helper()
	applied := process.Ops(n.Ops).Status().Applied
	sim.Eventually(t, "the continuous backup has caught up", func() bool {
		args := append(restoreInto(filepath.Join(t.TempDir(), "data")), backup, "--at", "latest")
		out, err := exec.CommandContext(t.Context(), binary, append(args, flags...)...).Output()
		_, last, _ := strings.Cut(string(out), "up to entry ")
		var restored uint64
		_, _ = fmt.Sscanf(last, "%d", &restored) // a failed restore prints no entry
		return err == nil && restored >= applied
	})
}

// TestIncrementalBackups checks that today's build restores the continuous backup of each release, and its backup with
// --keep. The restored node has the messages, the files and the other records.
func TestIncrementalBackups(t *testing.T) {
	today := process.Build(t)
	for _, r := range release.All {
		if r.Level < 4 {
			continue
		}
		data := readData(t, r)
		continuous := unpack(t, data.Continuous)
		kept, err := filepath.Glob(filepath.Join(unpack(t, data.Series), "*.backup"))
		if err != nil || len(kept) != 1 {
			t.Fatalf("the backups of --keep: %v, %v", kept, err)
		}
		run(t, today, "verify", kept[0])
		for name, source := range map[string][]string{
			"kept":   kept,
			"latest": {continuous, "--at", "latest"},
			"moment": {continuous, "--at", data.Moment.Format(time.RFC3339Nano)},
		} {
			t.Run(r.Short()+" "+name, func(t *testing.T) {
				dir := filepath.Join(t.TempDir(), "data")
				run(t, today, append(restoreInto(dir), source...)...)
				n := process.Start(t, today, dir)
				expectParts(t, n, []Answer{{"ann", "/rooms/fruit/messages", "after the restart 19"}})
				cellar := ask(t, n.Web, []Answer{{User: "ann", Path: "/rooms/cellar/messages"}})[0].Body
				if want := name != "moment"; strings.Contains(cellar, lastText) != want {
					t.Errorf("the last message must be restored: %t; cellar has %s", want, cellar)
				}
				if !syncRooms(t, n, data.SyncToken).Reset {
					t.Error("a sync token from before the restore must get the whole list")
				}
				checkRecords(t, n, r.Level, &data)
				n.Stop()
				run(t, today, "verify", "--data-dir", dir)
			})
		}
	}
}
