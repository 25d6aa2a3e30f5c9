//go:build real

package upgrade_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

// mustDo contains the steps of the changelog that concern the files of init: by key, the text before and after.
var mustDo = map[string][2]string{
	"backup.key_file":        {"  # key_file: ", "  key_file: "},
	"auth.backend_only":      {"backend_only: [chat]", `backend_only: ["*"]`},
	"webhooks[0].namespaces": {"    events: [user.unread]\n", "    events: [user.unread]\n    namespaces: [chat]\n"},
}

var (
	faultyKey  = regexp.MustCompile(`(?m)^madang: \S+ (\S+): `)
	firstAdmin = regexp.MustCompile(`user: +(\S+)\s+password: (\S+)`)
)

// TestFilesOfInit upgrades a node that runs with the files of the last release's init. config --check must name
// exactly the steps that the files need, and after them the admin and the guests keep their access.
func TestFilesOfInit(t *testing.T) {
	old, now := release.Last.Binary(t), process.Build(t)
	const app = "--app http://localhost:3000"
	for name, tt := range map[string]struct {
		flags string
		steps []string
	}{
		"plain": {"", nil},
		"proxy": {"--domain localhost --proxy nginx", nil},
		// init has always written a key. The step concerns an operator who has taken it out.
		"backup":       {"--backup " + t.TempDir(), nil},
		"plain backup": {"--backup " + t.TempDir(), []string{"backup.key_file"}},
		"app":          {app, []string{"auth.backend_only"}},
		"live":         {app + " --live", []string{"auth.backend_only"}},
		"all": {
			app + " --live --domain localhost --proxy haproxy --webhook http://" + porttest.Free(t),
			[]string{"auth.backend_only", "webhooks[0].namespaces"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, data := t.TempDir(), t.TempDir()
			file := filepath.Join(dir, "madang.yaml")
			printed, code := runMadang(t, old, append([]string{"init", "--dir", dir}, strings.Fields(tt.flags)...)...)
			login := firstAdmin.FindStringSubmatch(printed)
			if code != 0 || login == nil {
				t.Fatalf("init exits with %d:\n%s", code, printed)
			}
			if slices.Contains(tt.steps, "backup.key_file") {
				replaceIn(t, file, `  key_file: "`+dir+`/backup.age"`, `  # key_file: "`+dir+`/backup.age"`)
			}
			// The test's node has free ports on loopback, without TLS.
			flags := []string{
				"--dev=false", "--config", file, "--set", "listeners.mqtts.bind=off",
				"--set", "listeners.web.cert_file=", "--set", "listeners.web.key_file=",
			}
			n := process.Start(t, old, data, flags...)
			awaitLevel(t, n, release.Last.Level)
			admin := webtest.Login(t, n.Web, login[1], login[2])
			// Only the backend of the first room has decided about guests.
			admin.Must(t, "PUT /rooms/stream", map[string]any{"kind": "public", "guest": "read"})
			admin.Must(t, "PUT /rooms/undecided", map[string]any{"kind": "public"})
			admin.Must(t, "POST /rooms", map[string]any{"room": "lobby", "kind": "public"})
			rooms := []string{"stream", "undecided", "lobby"}
			for _, room := range rooms {
				admin.Must(t, "POST /rooms/"+room+"/messages", map[string]any{"data": "before the upgrade"})
			}
			guest, isLive := webtest.Caller{}, strings.Contains(tt.flags, "--live")
			if isLive {
				guest.Token, _ = webtest.Caller{Addr: n.Web}.Must(t, "POST /auth/guest", nil)["token"].(string)
			}
			expectAccess := func(when string) {
				t.Helper()
				admin.Addr, guest.Addr = n.Web, n.Web
				for _, room := range rooms {
					for who, mayRead := range map[webtest.Caller]bool{admin: true, guest: isLive} {
						status, body := who.Send(t, "GET /rooms/"+room+"/messages", "")
						if reads := status == http.StatusOK && strings.Contains(string(body), "before the"); reads != mayRead {
							t.Errorf("%s, room %s, as admin %v: %d %s", when, room, who == admin, status, body)
						}
					}
				}
			}
			expectAccess("before the upgrade")

			followCheck(t, now, file, tt.steps)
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

// followCheck expects that config --check names the keys of the steps, does the steps, and expects silence.
func followCheck(t *testing.T, binary, file string, steps []string) {
	t.Helper()
	printed, code := runMadang(t, binary, "config", "--check", "--config", file)
	var named []string
	for _, match := range faultyKey.FindAllStringSubmatch(printed, -1) {
		named = append(named, match[1])
	}
	slices.Sort(named)
	if !slices.Equal(named, steps) || (code == 0) != (len(steps) == 0) {
		t.Fatalf("config --check exits with %d, and must name %q:\n%s", code, steps, printed)
	}
	for _, key := range steps {
		replaceIn(t, file, mustDo[key][0], mustDo[key][1])
	}
	if printed, code := runMadang(t, binary, "config", "--check", "--config", file); code != 0 || printed != "" {
		t.Fatalf("after the steps, config --check exits with %d:\n%s", code, printed)
	}
}

func replaceIn(t *testing.T, file, before, after string) {
	t.Helper()
	content, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(content), before, after, 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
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
