//go:build real

package golden_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/golden"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// questions are asked of a new release, and stored with its answers. The answers do not depend on the time.
var questions = []Answer{
	{User: "ann", Path: "/rooms"},
	{User: "ann", Path: "/rooms/fruit"},
	{User: "ann", Path: "/rooms/fruit/members"},
	{User: "ann", Path: "/rooms/fruit/messages?after=0&limit=200&view=log"},
	{User: "ann", Path: "/rooms/fruit/messages?before=200&limit=50"},
	{User: "ann", Path: "/rooms/fruit/messages?thread=10"},
	{User: "ann", Path: "/rooms/fruit/state/topic"},
	{User: "ann", Path: "/rooms/fruit/audit"},
	{User: "ann", Path: "/search?q=apple"},
	{User: "ann", Path: "/me/inbox"},
	{User: "ann", Path: "/me/contacts"},
	{User: "bob", Path: "/me/contacts"},
	{User: "ann", Path: "/me/blocks"},
	{User: "admin", Path: "/broadcast"},
	{User: "admin", Path: "/users/carl"},
	{User: "ann", Path: "/me/settings"},
	{User: "ann", Path: "/users/ann/keys"},
	{User: "ann", Path: "/rooms/fruit/files"},
	{User: "ann", Path: "/me/files"},
	{User: "ann", Path: "/users/ann"},
	{User: "bob", Path: "/rooms"},
	{User: "bob", Path: "/rooms/fruit/threads"},
	{User: "bob", Path: "/rooms/attic/messages"},
	{User: "bob", Path: "/me/settings"},
	{User: "bob", Path: "/me/invitations"},
	{User: "ann", Path: "/rooms/cellar/invitations"},
	{User: "ann", Path: "/rooms/attic"},
	{User: "admin", Path: "/namespace"},
	{User: "admin", Path: "/imports"},
	{User: "admin", Path: "/rooms/old/messages"},
	{User: "sam", Path: "/rooms"},
	{User: "sam", Path: "/rooms/order"},
	{User: "host", Path: "/rooms/stage"},
	{User: "host", Path: "/rooms/stage/members"},
	{User: "host", Path: "/rooms/stage/messages?after=0&view=log"},
	{User: "host", Path: "/rooms/arena"},
	{User: "host", Path: "/rooms/arena/messages?after=0&view=log"},
	{User: "acme/buyer", Path: "/namespace"},
	{User: "acme/admin", Path: "/rooms/deal"},
	{User: "acme/admin", Path: "/namespace/retention"},
}

// lasting are the settings that keep sessions, logins and plain messages for as long as tests open them.
var lasting = []string{
	"--set", "limits.session_expiry=36500d", "--set", "auth.renewal_ttl=36500d", "--set", "limits.plain_log_age=36500d",
	"--set", "auth.login_ttl=36500d",
}

// TestMake writes data.gob.gz of a release; scripts/golden.sh runs it with the binary of the release.
func TestMake(t *testing.T) {
	binary, to := os.Getenv("MADANG_GOLDEN_BINARY"), os.Getenv("MADANG_GOLDEN")
	if binary == "" || to == "" {
		t.Skip("only scripts/golden.sh runs this")
	}
	dir := t.TempDir()
	settings := append([]string{"--set", "cluster.snapshot_threshold=50", "--set", "cluster.trailing_logs=20"}, lasting...)
	provider := oidctest.Start(t)
	for _, setting := range provider.Settings() {
		settings = append(settings, "--set", setting)
	}
	n := process.Start(t, binary, dir, settings...)
	webCall(t, webtest.Login(t, n.Web, "admin", "x"), "POST /cluster/upgrade", "")
	talk(t, n)
	data := Data{Renewal: talkAtLevel2(t, n)}
	talkAtLevel3(t, n, &data)
	talkAtLevel4(t, n, &data)
	talkAtLevel5(t, n, &data)
	talkAtLevel6(t, n)
	talkAtLevel7(t, n)
	talkAtLevel8(t, n)
	ssoUser := signOn(t, n, provider)
	sim.Eventually(t, "a snapshot", func() bool {
		snapshots, err := os.ReadDir(filepath.Join(dir, "raft", "snapshots"))
		return err == nil && len(snapshots) > 0
	})
	n.Stop()

	continuous, series := t.TempDir(), t.TempDir()
	n = process.Start(t, binary, dir, append(settings, "--set", "backup.url="+continuous)...)
	awaitBackup(t, n, binary, continuous) // the base has the data so far, and the log gets the rest
	ann := webtest.Login(t, n.Web, "ann", "x")
	for i := range 20 {
		post(t, ann, "fruit", fmt.Sprintf(`{"data":{"text":"after the restart %d"}}`, i))
	}
	data.Moment = time.Now()
	data.SyncToken = syncRooms(t, n, "0").Next
	post(t, ann, "cellar", `{"data":{"text":"`+lastText+`"}}`)
	data.Answers = ask(t, n.Web, append(questions, Answer{User: "admin", Path: "/users/" + ssoUser}))
	backup := filepath.Join(t.TempDir(), "backup")
	admin := webtest.Login(t, n.Web, "admin", "x")
	run(t, binary, "backup", backup, "--server", "http://"+n.Web, "--token", admin.Token)
	run(t, binary, "backup", series, "--keep", "2", "--server", "http://"+n.Web, "--token", admin.Token)
	data.Export = webCall(t, admin, "GET /rooms/fruit/export", "")
	awaitBackup(t, n, binary, continuous)
	n.Kill()
	if out, err := exec.CommandContext(t.Context(), binary, "verify", "--data-dir", dir).CombinedOutput(); err != nil {
		t.Fatalf("verify: %v\n%s", err, out)
	}
	var err error
	if data.Backup, err = os.ReadFile(backup); err != nil {
		t.Fatal(err)
	}
	data.Folder, data.BackupFiles = pack(t, dir), pack(t, backup+".files")
	data.Continuous, data.Series = pack(t, continuous), pack(t, series)
	backUpAndRestore(t, binary, dir, &data)
	if err := golden.Write(filepath.Join(to, "data.gob.gz"), data); err != nil {
		t.Fatal(err)
	}
}

func pack(t *testing.T, dir string) []golden.File {
	t.Helper()
	files, err := golden.Pack(dir)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// talk stores some data of every kind that level 1 has.
func talk(t *testing.T, n *process.Node) {
	admin, ann, bob := webtest.Login(t, n.Web, "admin", "x"), webtest.Login(t, n.Web, "ann", "x"), webtest.Login(t, n.Web, "bob", "x")
	ann.Must(t, "POST /rooms", map[string]any{"room": "fruit", "kind": "public", "name": "Fruit"})
	ann.Must(t, "POST /rooms", map[string]any{"room": "cellar", "kind": "private"})
	bob.Must(t, "POST /rooms/{room}/join", map[string]any{"room": "fruit"})

	reader := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "bob", ClientID: "phone", Keep: true})
	reader.Subscribe("chat/rooms/fruit/msg/#")
	reader.Disconnect()

	for i := range 120 {
		post(t, []webtest.Caller{ann, bob}[i%2], "fruit", fmt.Sprintf(`{"cid":"c%d","data":{"text":"apple %d"}}`, i, i))
	}
	post(t, ann, "cellar", `{"data":{"text":"nobody else reads this"}}`)
	post(t, ann, "fruit", `{"reply_to":10,"thread":10,"mentions":["bob"],"data":{"text":"a reply"}}`)
	post(t, ann, "fruit", `{"collapse_key":"score","data":{"text":"1:0"}}`)
	post(t, ann, "fruit", `{"collapse_key":"score","data":{"text":"2:0"}}`)
	post(t, ann, "fruit", `{"type":"edit","target":12,"data":{"text":"apple, edited"}}`)
	post(t, bob, "fruit", `{"type":"reaction","target":12,"data":{"emoji":"+1"}}`)
	post(t, ann, "fruit", `{"type":"delete","target":14,"data":{}}`)
	webCall(t, ann, "PUT /rooms/fruit/state/topic", `{"data":{"text":"fruit"}}`)
	bob.Must(t, "POST /rooms/{room}/read", map[string]any{"room": "fruit", "seq": 50})
	ann.Must(t, "POST /rooms/{room}/pin", map[string]any{"room": "fruit", "seq": 20, "on": true})
	ann.Must(t, "POST /rooms/{room}/mute", map[string]any{"room": "fruit", "user": "carl", "reason": "noise"})
	ann.Must(t, "PUT /me/contacts/{user}", map[string]any{"user": "bob"})
	ann.Must(t, "PUT /me/blocks/{user}", map[string]any{"user": "dora"})
	admin.Must(t, "POST /users", map[string]any{"user": "carl", "password": "correct horse", "name": "Carl"})
	admin.Must(t, "POST /users", map[string]any{"user": "emil", "password": "correct horse"})
	emil := webtest.Login(t, n.Web, "emil", "correct horse")
	emil.Must(t, "POST /rooms/{room}/join", map[string]any{"room": "fruit"})
	post(t, emil, "fruit", `{"data":{"text":"I was never here"}}`)
	admin.Must(t, "DELETE /users/{user}", map[string]any{"user": "emil", "mode": "anonymise"})
	webCall(t, admin, "POST /broadcast", `{"data":{"text":"to everybody"}}`)
}

// plainSessions are stored sessions on plain topics, by their filter. Each has one message waiting.
var plainSessions = map[string]mqtttest.Options{
	"meters/+":                {User: "ann", ClientID: "display", Keep: true},
	"$share/billing/meters/+": {User: "ann", ClientID: "worker", Keep: true},
}

// talkAtLevel2 stores some data of every kind that level 2 adds. It returns a renewal secret.
func talkAtLevel2(t *testing.T, n *process.Node) string {
	ann := webtest.Login(t, n.Web, "ann", "x")
	webCall(t, ann, "PATCH /rooms/fruit", `{"attributes":{"season":"autumn"}}`)
	webCall(t, ann, "PATCH /me/settings", `{"settings":{"theme":"dark","muted":["cellar"]}}`)
	webCall(t, ann, "PATCH /me/settings", `{"settings":{"muted":null}}`)
	webCall(t, ann, "PUT /me/devices/tablet/keys", `{"keys":{"x25519":"3p7b"}}`)

	for filter, o := range plainSessions {
		c := mqtttest.Dial(t, n.Addresses, o)
		c.Subscribe(filter)
		c.Disconnect()
	}
	meter := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "bob"})
	defer meter.Disconnect()
	reading := mqtttest.Message("meters/gas", "42", 1)
	reading.FixedHeader.Retain = true
	meter.Publish(reading)

	login := ann.Must(t, "POST /auth/login", map[string]any{"user": "carl", "password": "correct horse", "device": "tablet"})
	renewal, _ := login["renewal"].(string)
	if renewal == "" {
		t.Fatalf("no renewal secret: %v", login)
	}
	return renewal
}

func post(t *testing.T, by webtest.Caller, room, body string) {
	t.Helper()
	webCall(t, by, "POST /rooms/"+room+"/messages", body)
}
