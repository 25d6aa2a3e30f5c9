package process

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/webtest"
)

// Users maps user names to passwords.
type Users map[string]string

// Production returns the arguments with which Start or StartCluster runs nodes without --dev, as an operator would.
// Only these users and the admin, whose password is x, can log in. Each setting has the form key=value.
func Production(t testing.TB, binary string, users Users, settings ...string) []string {
	t.Helper()
	dir := t.TempDir()
	file, secret := filepath.Join(dir, "users"), filepath.Join(dir, "cluster.secret")
	if err := os.WriteFile(secret, []byte(rand.Text()+rand.Text()), 0o600); err != nil {
		t.Fatal(err)
	}
	add := func(user, password string) {
		cmd := exec.CommandContext(t.Context(), binary, "user", "add", user, "--file", file)
		cmd.Stdin = strings.NewReader(password + "\n")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("add the user %s: %v\n%s", user, err, out)
		}
	}
	add("admin", "x")
	for user, password := range users {
		add(user, password)
	}
	args := []string{
		"--dev=false", "--set", "auth.users_file=" + file, "--set", "auth.admins=admin",
		"--set", "cluster.secret_file=" + secret,
	}
	for _, setting := range settings {
		args = append(args, "--set", setting)
	}
	return args
}

// CreateLobby lets the admin create the public room lobby, which guests can read if the node admits them.
func (n *Node) CreateLobby() {
	n.t.Helper()
	admin := webtest.Login(n.t, n.Web, "admin", "x")
	admin.Must(n.t, "POST /rooms", map[string]any{"room": "lobby", "kind": "public"})
	admin.Must(n.t, "PATCH /rooms/lobby", map[string]any{"guest": "read"})
}
