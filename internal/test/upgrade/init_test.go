//go:build real

package upgrade_test

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

var firstAdmin = regexp.MustCompile(`user: +(\S+)\s+password: (\S+)`)

// TestFilesOfInit upgrades a node that runs with the files of the last release's init. config --check must accept
// them, and the admin and the guests keep their access.
func TestFilesOfInit(t *testing.T) {
	old, now := release.Last.Binary(t), process.Build(t)
	const app = "--app http://localhost:3000"
	for name, options := range map[string]string{
		"plain":  "",
		"proxy":  "--domain localhost --proxy nginx",
		"backup": "--backup " + t.TempDir(),
		"app":    app,
		"live":   app + " --live",
		"all":    app + " --live --domain localhost --proxy haproxy --webhook http://" + porttest.Free(t),
	} {
		t.Run(name, func(t *testing.T) {
			dir, data := t.TempDir(), t.TempDir()
			file := filepath.Join(dir, "madang.yaml")
			printed, code := runMadang(t, old, append([]string{"init", "--dir", dir}, strings.Fields(options)...)...)
			login := firstAdmin.FindStringSubmatch(printed)
			if code != 0 || login == nil {
				t.Fatalf("init exits with %d:\n%s", code, printed)
			}
			// The test's node has free ports on loopback, without TLS.
			flags := []string{
				"--dev=false", "--config", file, "--set", "listeners.mqtts.bind=off",
				"--set", "listeners.web.cert_file=", "--set", "listeners.web.key_file=",
			}
			n := process.Start(t, old, data, flags...)
			awaitLevel(t, n, release.Last.Level)
			admin := webtest.Login(t, n.Web, login[1], login[2])
			admin.Must(t, "PUT /rooms/stream", map[string]any{"kind": "public", "guest": "read"})
			admin.Must(t, "PUT /rooms/undecided", map[string]any{"kind": "public"})
			admin.Must(t, "POST /rooms", map[string]any{"room": "lobby", "kind": "public", "guest": "read"})
			rooms := []string{"stream", "undecided", "lobby"}
			for _, room := range rooms {
				admin.Must(t, "POST /rooms/"+room+"/messages", map[string]any{"data": "before the upgrade"})
			}
			guest, isLive := webtest.Caller{}, strings.Contains(options, "--live")
			if isLive {
				guest.Token, _ = webtest.Caller{Addr: n.Web}.Must(t, "POST /auth/guest", nil)["token"].(string)
			}
			expectAccess := func(when string) {
				t.Helper()
				admin.Addr, guest.Addr = n.Web, n.Web
				for _, room := range rooms {
					for who, mayRead := range map[*webtest.Caller]bool{&admin: true, &guest: isLive} {
						status, body := who.Send(t, "GET /rooms/"+room+"/messages", "")
						if reads := status == http.StatusOK && strings.Contains(string(body), "before the"); reads != mayRead {
							t.Errorf("%s, room %s, as admin %v: %d %s", when, room, who == &admin, status, body)
						}
					}
				}
			}
			expectAccess("before the upgrade")

			if printed, code := runMadang(t, now, "config", "--check", "--config", file); code != 0 || printed != "" {
				t.Fatalf("config --check exits with %d:\n%s", code, printed)
			}
			n.Stop()
			n = process.Start(t, now, data, flags...)
			expectAccess("after the restart")
			webtest.Login(t, n.Web, login[1], login[2]).Must(t, "POST /cluster/upgrade", nil)
			awaitLevel(t, n, since.Newest)
			n.Stop()
			n = process.Start(t, now, data, flags...)
			expectAccess("at the new cluster level")
		})
	}
}

func runMadang(t *testing.T, binary string, args ...string) (output string, code int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, args...)
	printed, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(printed), cmd.ProcessState.ExitCode()
}

func awaitLevel(t *testing.T, n *process.Node, level int) {
	t.Helper()
	sim.Eventually(t, "the cluster level rises", func() bool { return process.Ops(n.Ops).Status().Level == level })
}
