//go:build real

package golden_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

// firstSessionEnds is the last day of the stored session in the data of the first release, which has the default expiry.
var firstSessionEnds = time.Date(2027, time.January, 23, 0, 0, 0, 0, time.UTC)

// TestData checks that today's build opens the data of each release and gives the same answers. The last release
// must then open the data that today's build has used: until the level is raised, an operator can go back.
func TestData(t *testing.T) {
	today := process.Build(t)
	for _, r := range release.All {
		commit, level := r.Short(), r.Level
		data := readData(t, r)
		t.Run(commit+" data directory", func(t *testing.T) {
			dir := unpack(t, data.Folder)
			run(t, today, "verify", "--data-dir", dir)
			n := process.Start(t, today, dir, lasting...)
			compareAnswers(t, data.Answers, ask(t, n.Web, data.Answers))
			if level > 1 || time.Now().Before(firstSessionEnds) {
				resume(t, n)
			}
			if level >= 2 {
				resumePlain(t, n)
			}
			if level >= 4 {
				checkSyncToken(t, n, &data)
			}
			checkRecords(t, n, level, &data)
			post(t, webtest.Login(t, n.Web, "ann", "x"), "fruit", `{"data":{"text":"from the new build"}}`)
			n.Stop()
			run(t, today, "verify", "--data-dir", dir)

			last := release.Last.Binary(t)
			run(t, last, "verify", "--data-dir", dir)
			n = process.Start(t, last, dir)
			page := webCall(t, webtest.Login(t, n.Web, "ann", "x"), "GET /rooms/fruit/messages?limit=1", "")
			if !strings.Contains(string(page), "from the new build") {
				t.Errorf("the release does not serve the message of today's build: %s", page)
			}
			n.Stop()
		})
		if level < since.Newest {
			t.Run(commit+" at the newest level", func(t *testing.T) { raise(t, today, level, &data) })
		}
		t.Run(commit+" backup and export", func(t *testing.T) {
			dir := t.TempDir()
			backup := filepath.Join(dir, "backup")
			if err := os.WriteFile(backup, data.Backup, 0o600); err != nil {
				t.Fatal(err)
			}
			if level >= 3 {
				if err := os.Rename(unpack(t, data.BackupFiles), backup+".files"); err != nil {
					t.Fatal(err)
				}
			}
			run(t, today, "verify", backup)
			run(t, today, append(restoreInto(filepath.Join(dir, "data")), backup)...)
			n := process.Start(t, today, filepath.Join(dir, "data"))
			admin := webtest.Login(t, n.Web, "admin", "x")
			webCall(t, admin, "POST /rooms/copy/import", string(data.Export))
			checkRecords(t, n, level, &data)

			i := slices.IndexFunc(data.Answers, func(a Answer) bool { return strings.Contains(a.Path, "view=log") })
			want := withoutSuperseded(messages(t, data.Answers[i].Body))
			for _, room := range []string{"fruit", "copy"} { // restored, imported
				got := messages(t, string(webCall(t, admin, "GET /rooms/"+room+"/messages?after=0&limit=200&view=log", "")))
				got = got[:min(len(got), len(want))] // the restore adds an entry
				for _, entry := range want {
					entry.(map[string]any)["room"] = room
				}
				if difference := missing(room, want, got); difference != "" {
					t.Error(difference)
				}
				export := string(webCall(t, admin, "GET /rooms/"+room+"/export", ""))
				if !strings.Contains(export, `"1:0"`) || !strings.Contains(export, `"apple 10"`) {
					t.Errorf("the admin's export of %s does not contain the superseded texts", room)
				}
				downloads := slices.Clone(data.Downloads)
				for i := range downloads {
					downloads[i].Path = strings.Replace(downloads[i].Path, "/rooms/fruit/", "/rooms/"+room+"/", 1)
				}
				compareDownloads(t, n.Web, downloads)
			}
		})
	}
}

// raise raises the level on the data of an older release. The answers stay the same, and the new commands work.
func raise(t *testing.T, binary string, level int, data *Data) {
	dir := unpack(t, data.Folder)
	n := process.Start(t, binary, dir)
	webCall(t, webtest.Login(t, n.Web, "admin", "x"), "POST /cluster/upgrade", "")
	if level := process.Ops(n.Ops).Status().Level; level != since.Newest {
		t.Fatalf("level %d after the upgrade, want %d", level, since.Newest)
	}
	compareAnswers(t, data.Answers, ask(t, n.Web, data.Answers))
	if level < 3 {
		talkAtLevel2(t, n)
		talkAtLevel3(t, n, new(Data))
	} else {
		checkRecordsOfLevel3(t, n, data)
	}
	if level < 4 {
		talkAtLevel4(t, n, data)
	} else {
		checkSyncToken(t, n, data)
	}
	checkRecordsOfLevel4(t, n, data)
	if level < 5 {
		talkAtLevel5(t, n, data)
	}
	checkRecordsOfLevel5(t, n, data)
	if level < 6 {
		talkAtLevel6(t, n)
	}
	checkRecordsOfLevel6(t, n, data)
	if level < 7 {
		talkAtLevel7(t, n)
	}
	checkRecordsOfLevel7(t, n, data)
	if level < 8 {
		talkAtLevel8(t, n)
	}
	checkRecordsOfLevel8(t, n, data)
	n.Stop()
	run(t, binary, "verify", "--data-dir", dir)
}

// resumePlain continues the stored sessions on plain topics.
func resumePlain(t *testing.T, n *process.Node) {
	t.Helper()
	for filter, o := range plainSessions {
		c := mqtttest.Dial(t, n.Addresses, o)
		if pk := c.Next(); pk.TopicName != "meters/gas" || string(pk.Payload) != "42" {
			t.Errorf("the stored session with %s continues with %q on %s", filter, pk.Payload, pk.TopicName)
		}
		c.Disconnect()
	}
}

// checkRecords looks for the values that TestMake stored with a release of this level.
func checkRecords(t *testing.T, n *process.Node, level int, data *Data) {
	t.Helper()
	checks := []func(*testing.T, *process.Node, *Data){
		2: checkRecordsOfLevel2, 3: checkRecordsOfLevel3, 4: checkRecordsOfLevel4, 5: checkRecordsOfLevel5,
		6: checkRecordsOfLevel6, 7: checkRecordsOfLevel7, 8: checkRecordsOfLevel8,
	}
	for _, check := range checks[2 : level+1] {
		check(t, n, data)
	}
}

// checkRecordsOfLevel2 looks for the values that talkAtLevel2 stored.
func checkRecordsOfLevel2(t *testing.T, n *process.Node, data *Data) {
	t.Helper()
	ann := webtest.Login(t, n.Web, "ann", "x")
	for path, want := range map[string]string{"/rooms/fruit": "autumn", "/me/settings": "dark", "/users/ann/keys": "3p7b"} {
		if got := string(webCall(t, ann, "GET "+path, "")); !strings.Contains(got, want) {
			t.Errorf("GET %s lacks %q: %s", path, want, got)
		}
	}
	ann.Must(t, "POST /auth/renew", map[string]any{"renewal": data.Renewal})
	c := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann"})
	defer c.Disconnect()
	c.Subscribe("meters/gas")
	if pk := c.Next(); !pk.FixedHeader.Retain || string(pk.Payload) != "42" {
		t.Errorf("the retained value is %q", pk.Payload)
	}
}

// messages returns the entries of a page of messages.
func messages(t *testing.T, page string) []any {
	t.Helper()
	var p struct{ Messages []any }
	if err := json.Unmarshal([]byte(page), &p); err != nil || len(p.Messages) == 0 {
		t.Fatalf("no messages: %v: %s", err, page)
	}
	return p.Messages
}

// run runs a command that must succeed.
func run(t *testing.T, binary string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), binary, args...).CombinedOutput(); err != nil {
		t.Fatalf("madang %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// resume continues the stored session of bob's phone, which has read nothing yet.
func resume(t *testing.T, n *process.Node) {
	t.Helper()
	c := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "bob", ClientID: "phone", Keep: true})
	defer c.Disconnect()
	if !c.Connack.SessionPresent {
		t.Fatal("the stored session is gone")
	}
	var first struct{ Data struct{ Text string } }
	if err := json.Unmarshal(c.Next().Payload, &first); err != nil || first.Data.Text != "apple 0" {
		t.Errorf("the stored session continues with %+v, %v; want the first message", first, err)
	}
}
