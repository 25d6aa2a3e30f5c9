//go:build unix && real

package docs_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/tool"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/internal/version"
)

// found returns the text of the first group of a pattern in a file.
func found(t *testing.T, file, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(read(t, file))
	if m == nil {
		t.Fatalf("%s has nothing like %s", file, pattern)
	}
	return m[1]
}

// followInstallation runs the commands for an empty server. A directory replaces the server's root, an address on
// loopback its name, and the test's user the user madang. The test starts the command of the unit in place of systemd.
func followInstallation(t *testing.T, file string) {
	const host = "127.88.79.1"
	root, server := built(t), t.TempDir()
	local := strings.NewReplacer(
		"make -s install", "make -s install DESTDIR="+server, "madang init", "madang init --dir "+server+"/etc/madang",
		"--admin alice", "--admin alice | tee "+server+"/printed",
		"read -rs PASSWORD", "PASSWORD=$(sed -n 's/.*password: //p' "+server+"/printed)",
		// The test has no /etc/madang, so it gives the flags. TestSixTasksOfAnOperator logs in without them.
		"madang login", "sed -n 's/.*password: //p' "+server+"/printed | madang login --user alice "+
			"--server https://"+host+":8443 --cafile "+server+"/etc/madang/tls/fullchain.pem",
		"/etc/", server+"/etc/", "/usr/", server+"/usr/", "chat.example.com", host, "127.0.0.1", host,
	)
	env := []string{
		"PATH=" + server + "/usr/bin:" + os.Getenv("PATH"), "MADANG_NODE__DATA_DIR=" + server + "/var/lib/madang", "no_proxy=" + host,
		"MADANG_LISTENERS__MQTTS__BIND=" + host + ":8883", "MADANG_LISTENERS__WEB__BIND=" + host + ":8443",
		"MADANG_LISTENERS__OPS__BIND=" + host + ":8081", "XDG_CONFIG_HOME=" + server,
		"MAKEFLAGS=", "MAKELEVEL=", // the reader's make does not run inside another, which would pass on its flags
	}
	shell, out := start(t, root, "env", append(env, "bash")...)
	for _, block := range commands(t, file) {
		for _, c := range block {
			if !strings.HasPrefix(c.text, "systemctl enable --now madang ") {
				ask(t, shell, out, nil, file, c, local.Replace(c.text))
				continue
			}
			serve := local.Replace(found(t, server+"/usr/lib/systemd/system/madang.service", `(?m)^ExecStart=(.*)$`))
			_, banner := start(t, server, "env", append(env, strings.Fields(serve)...)...)
			next(t, banner, "banner", func(l string) bool { return strings.Contains(l, "/readyz") })
			sim.Eventually(t, "the node is ready, for which systemctl waits", func() bool {
				status, _ := webtest.Get(t, "http://"+host+":8081/readyz")
				return status == http.StatusOK
			})
		}
	}
}

// TestGoInstall installs the program from a local git URL, and gets the chat page from it. Git reads a repository
// with the files of this tree in place of the module's path. The other modules come from the module cache.
func TestGoInstall(t *testing.T) {
	if !scale.IsFull() {
		t.Skip("it compiles the whole module a second time; make test-full runs it")
	}
	t.Parallel()
	tool.Find(t, "git")
	root, dir := built(t), t.TempDir()
	const install = "go install github.com/madang-chat/madang/cmd/madang@latest"
	// The fixed tag and -trimpath let the build cache reuse packages, although the module cache is new. The module's
	// own packages are compiled a second time, so they are not optimised.
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", `
		git init -q --bare repository
		git() { command git --git-dir=repository --work-tree="$TREE" -c user.name=test -c user.email=test@example.com "$@"; }
		git add -A && git commit -q -m tree && git tag "v$RELEASE"
		export GOPROXY="file://$(cd "$TREE" && go env GOMODCACHE)/cache/download" PATH="$(cd "$TREE" && go env GOROOT)/bin:$PATH"
		export GOMODCACHE="$PWD/modules" GOBIN="$PWD/bin" GOTOOLCHAIN=local
		`+install)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(),
		"GOFLAGS=-trimpath -modcacherw -ldflags=-w '-gcflags=github.com/madang-chat/...=-N -l -dwarf=false'",
		"RELEASE="+version.Release,
		"TREE="+root, "CGO_ENABLED=0", "GOPRIVATE=github.com/madang-chat", "GONOPROXY=github.com/madang-chat", "GOSUMDB=off",
		"GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_ALLOW_PROTOCOL=file", "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://"+dir+"/repository.insteadOf", "GIT_CONFIG_VALUE_0=https://github.com/madang-chat/madang")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", install, err, out)
	}
	expectChat(t, filepath.Join(dir, "bin", "madang"), version.Release+"\n")
}

// TestGoInstallFromClone runs the go install of the guide.
func TestGoInstallFromClone(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	runScript(t, built(t), found(t, "start/guide.md", `(?m)^(.*go install .*)$`), "GOBIN="+dir)
	expectChat(t, filepath.Join(dir, "madang"), version.Release)
}

// TestModuleBesideClone runs the commands of go.md that build a program with hooks.
func TestModuleBesideClone(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	lines := found(t, "build/go.md", "(?s)```sh\n(.*?)```")
	runScript(t, dir, strings.ReplaceAll(lines, "../madang", `"$TREE"`), "TREE="+built(t))
	expectChat(t, filepath.Join(dir, "mybroker"), version.Release+"+unknown")
}

// runScript runs shell commands in dir, and fails the test at their first error.
func runScript(t *testing.T, dir, text string, env ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", text)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", text, err, out)
	}
}

// expectChat starts a program as the guide does. It checks the beginning of its version, its chat page and a message.
func expectChat(t *testing.T, program, version string) {
	t.Helper()
	args := strings.Fields(found(t, "start/guide.md", `(?m)^madang (serve .*)$`) + freePorts)
	_, banner := start(t, filepath.Dir(program), program, args...)
	next(t, banner, "the version", func(l string) bool { return strings.HasPrefix(l+"\n", "madang "+version) })
	page := get(t, "http://"+addressIn(t, banner, "chat page")+"/chat/")
	if !strings.Contains(string(page), "/lib/hashed/chat-") {
		t.Errorf("the chat page has no script:\n%s", page)
	}
	// The example with hooks asks its own users for a password, and leaves this name to --dev.
	eve := mqtttest.Dial(t, mqtttest.Addresses{MQTT: addressIn(t, banner, "MQTT")}, mqtttest.Options{User: "eve"})
	eve.Subscribe("chat/rooms/lobby/msg/#")
	eve.Say("lobby", "hello")
	if got := string(eve.Next().Payload); !strings.Contains(got, `"text":"hello"`) {
		t.Errorf("the room delivers %s", got)
	}
}
