//go:build unix && real

package docs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
)

// needs lists what a tutorial requires of a node without --dev. The page must tell the reader about it.
var needs = map[string]struct {
	users    process.Users
	settings []string
	acl      string // content of auth.acl_file
	hasLobby bool
}{
	"../README.md":     {users: process.Users{"alice": "x"}, settings: []string{"auth.guest=read"}, hasLobby: true},
	"start/guide.md":   {users: process.Users{"ann": "x", "bob": "x"}},
	"start/import.md":  {users: process.Users{"u4": "x"}, settings: []string{"files.enabled=true"}},
	"start/migrate.md": {users: process.Users{"till": "x"}, hasLobby: true},
	"build/auth.md": {
		users: process.Users{"ann": "x", "bob": "x"}, hasLobby: true,
		settings: []string{"auth.register=open", "listeners.web.pages=true"},
	},
	"build/http.md": {
		users: process.Users{"cat": "x", "dan": "x"}, settings: []string{"auth.guest=read", "rooms.guest=read"},
		acl: "user cat\ntopic write hall/lamp/set\n",
	},
}

// isTutorial reports whether the commands of a page must also work without --dev.
func isTutorial(file string) bool {
	if file == "build/testing.md" || file == "build/issuer.md" { // their commands use no running node
		return false
	}
	return file == "../README.md" || strings.HasPrefix(file, "start/") || strings.HasPrefix(file, "build/")
}

// followInProduction runs the commands and programs of a page on a node without --dev.
func followInProduction(t *testing.T, file string) {
	root, page := built(t), needs[file]
	binary := filepath.Join(root, "bin", "madang")
	args := process.Production(t, binary, page.users, page.settings...)
	if page.acl != "" {
		acl := filepath.Join(t.TempDir(), "acl")
		if err := os.WriteFile(acl, []byte(page.acl), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, "--set", "auth.acl_file="+acl)
	}
	n := process.Start(t, binary, t.TempDir(), args...)
	if page.hasLobby {
		n.CreateLobby()
	}
	followAt(t, root, file, n.MQTT, n.Web)
}
