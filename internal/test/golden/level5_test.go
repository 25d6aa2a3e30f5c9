//go:build real

package golden_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// talkAtLevel5 stores the lasting kinds of data that level 5 adds, and sets the tokens in data. A reminder needs a
// webhook, so only TestLogs has that record.
func talkAtLevel5(t *testing.T, n *process.Node, data *Data) {
	admin, bot := webtest.Login(t, n.Web, "admin", "x"), webtest.Login(t, n.Web, "bot", "x")
	webCall(t, admin, "PUT /rooms/order", `{"name":"Red bike","members":[{"user":"bea","name":"Bea"},{"user":"sam"}]}`)

	webCall(t, admin, "POST /rooms/gone/import", strings.Replace(history, "forum:7", "forum:8", 1))
	webCall(t, admin, "DELETE /rooms/gone", "")

	webCall(t, bot, "PUT /me/devices/relay/keys", `{"keys":{"x25519":"5r1d"}}`)
	webCall(t, bot, "POST /me/devices/relay/keys/packages",
		fmt.Sprintf(`{"packages":["dated"],"expires_at":%d}`, time.Now().AddDate(100, 0, 0).UnixMilli()))

	const account = `{"user":"finn","password":"correct horse"}`
	webCall(t, admin, "POST /users", account)
	data.FormerToken = webtest.Login(t, n.Web, "finn", "correct horse").Token
	webCall(t, admin, "DELETE /users/finn?mode=anonymise", "")
	webCall(t, admin, "POST /users", account)
	data.Token = webtest.Login(t, n.Web, "finn", "correct horse").Token
}

// checkRecordsOfLevel5 looks for the values that talkAtLevel5 stored.
func checkRecordsOfLevel5(t *testing.T, n *process.Node, data *Data) {
	t.Helper()
	expectParts(t, n, []Answer{
		{"sam", "/rooms", `"managed":true`},
		{"sam", "/rooms", `"peer":{"user":"bea","name":"Bea"}`},
		{"admin", "/imports/check?source=forum:8", `"deleted":"erase"`},
	})
	claimed := webCall(t, webtest.Login(t, n.Web, "bot", "x"), "POST /users/bot/keys/claim", `{"device":"relay"}`)
	if !strings.Contains(string(claimed), `"package":"dated"`) {
		t.Errorf("the claim lacks the key package with an expiry: %s", claimed)
	}
	webtest.Caller{Addr: n.Web, Token: data.Token}.Must(t, "GET /whoami", nil)
	_, refusal := webtest.Caller{Addr: n.Web, Token: data.FormerToken}.Ask(t, "GET /whoami", nil)
	if refusal["code"] != "unauthenticated" {
		t.Errorf("the token of the name's former owner gets %v; want unauthenticated", refusal)
	}
}

// encryptedIn returns the paths of the backup and its key in the directory of Data.Encrypted.
func encryptedIn(dir string) (backup, key string) {
	return filepath.Join(dir, "backup"), filepath.Join(dir, "key")
}

// backUpAndRestore lets the release write an encrypted backup of a data directory, prove that backup and restore it.
func backUpAndRestore(t *testing.T, binary, dir string, data *Data) {
	encrypted, restored := t.TempDir(), filepath.Join(t.TempDir(), "data")
	backup, key := encryptedIn(encrypted)
	withKey := "--set=backup.key_file=" + key
	run(t, binary, "backup", "--new-key", key)
	n := process.Start(t, binary, dir, append([]string{withKey, "--set=backup.url=" + backup}, lasting...)...)
	awaitBackup(t, n, binary, backup, withKey)
	post(t, webtest.Login(t, n.Web, "bea", "x"), "order", `{"data":{"text":"in the encrypted log"}}`)
	awaitBackup(t, n, binary, backup, withKey)
	run(t, binary, "verify", backup, withKey)
	n.Stop()
	data.Encrypted = pack(t, encrypted)

	run(t, binary, append(restoreInto(restored), backup, "--at", "latest", withKey)...)
	n = process.Start(t, binary, restored, lasting...)
	post(t, webtest.Login(t, n.Web, "sam", "x"), "order", `{"data":{"text":"after the restore"}}`)
	n.Stop()
	data.Restored = pack(t, restored)
}

// TestEncryptedBackups checks that today's build restores the encrypted backup of each release. It must also open the
// directory that the release has restored from that backup.
func TestEncryptedBackups(t *testing.T) {
	today := process.Build(t)
	for _, r := range release.All {
		if r.Level < 5 {
			continue
		}
		data := readData(t, r)
		check := func(t *testing.T, dir, newestText string) {
			n := process.Start(t, today, dir)
			expectParts(t, n, []Answer{{"sam", "/rooms/order/messages", newestText}})
			checkRecords(t, n, r.Level, &data)
			n.Stop()
			run(t, today, "verify", "--data-dir", dir)
		}
		t.Run(r.Short()+" restored today", func(t *testing.T) {
			backup, key := encryptedIn(unpack(t, data.Encrypted))
			dir, withKey := filepath.Join(t.TempDir(), "data"), "--set=backup.key_file="+key
			run(t, today, "verify", backup, withKey)
			run(t, today, append(restoreInto(dir), backup, "--at", "latest", withKey)...)
			check(t, dir, "in the encrypted log")
		})
		t.Run(r.Short()+" restored by the release", func(t *testing.T) {
			check(t, unpack(t, data.Restored), "after the restore")
		})
	}
}
