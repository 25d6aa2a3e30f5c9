//go:build unix && real

package docs_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/tool"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// The commands that restore --readmit prints must bring the restored node to the state of the lost one.
func TestCommandsOfRestoreRepeatWhatItUndid(t *testing.T) {
	t.Parallel()
	tool.Find(t, "curl")
	bin, backup, data := built(t)+"/bin", t.TempDir(), t.TempDir()
	n := process.Start(t, bin+"/madang", t.TempDir(), "--set", "backup.url="+backup)
	admin := webtest.Login(t, n.Web, "admin", "x")
	send := func(requests ...string) {
		for _, request := range requests {
			line, body, _ := strings.Cut(request, "  ")
			if status, answer := admin.Send(t, line, body); status >= 300 {
				t.Fatalf("%s: %d %s", request, status, answer)
			}
		}
	}
	webtest.Login(t, n.Web, "shop/ann", "x").Must(t, "POST /rooms", map[string]any{"room": "r"})
	send(`POST /users  {"user":"auth0|ann"}`, `POST /users  {"user":"bob","password":"x"}`, `POST /rooms  {"room":"gone"}`,
		`POST /rooms  {"room":"r","kind":"public"}`, `POST /rooms/r/messages  {"data":"secret"}`,
		`POST /rooms/r/invite  {"user":"cid"}`)
	sim.Eventually(t, "the first base", func() bool { return strings.Contains(n.Log(), "has a new base") })
	moment := time.Now().Add(50 * time.Millisecond)
	sim.Eventually(t, "the moment is over", func() bool { return time.Since(moment) > 50*time.Millisecond })
	send(`DELETE /users/auth0%7Cann?mode=erase`, `PATCH /users/bob  {"password":"y","disabled":true}`,
		`DELETE /rooms/gone`, `PATCH /rooms/r  {"kind":"private"}`, `DELETE /rooms/r/messages/1`,
		`POST /rooms/r/kick  {"user":"cid"}`, `POST /rooms/r/ban  {"user":"dan"}`,
		`POST /rooms/r/ban  {"user":"eve","seconds":900}`,
		`PUT /cluster/namespaces/shop  {"state":"deleted","confirm":"shop"}`)
	n.Stop()

	printed, err := exec.CommandContext(t.Context(), bin+"/madang", "restore", "--at", moment.Format(time.RFC3339Nano),
		backup, "--readmit", "--dev", "--data-dir", data,
		"--set", "node.name=n1", "--set", "log.level=error").CombinedOutput()
	script, _, _ := strings.Cut(string(printed), "restored the cluster")
	if err != nil || strings.Count(script, "\ncurl ") != 9 || !strings.Contains(script, "knows nothing after") {
		t.Fatalf("%v\n%s", err, printed)
	}
	admin.Addr = process.Start(t, bin+"/madang", data).Web
	shell := exec.CommandContext(t.Context(), "bash", "-ec", `curl() { command curl -sS --fail "$@"; }`+"\n"+script)
	shell.Env = append(os.Environ(),
		"PATH="+bin+":"+os.Getenv("PATH"), "MADANG_SERVER=http://"+admin.Addr, "MADANG_TOKEN="+admin.Token)
	if out, err := shell.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, script, out)
	}
	for _, check := range [][2]string{
		{"/users/auth0%7Cann", "deleted"},
		{"/users/bob", `"disabled":true`},
		{"/rooms/gone", `"status":404`},
		{"/rooms/r", `"private"`},
		{"/rooms/r", `"members":1`},
		{"/rooms/r/messages", `"deleted"`},
		{"/rooms/r/bans", `"dan"`},
		{"/rooms/r/bans", `"eve"`},
		{"/cluster/namespaces", `"delet`},
	} {
		if _, answer := admin.Send(t, "GET "+check[0], ""); !strings.Contains(string(answer), check[1]) {
			t.Errorf("%s lacks %s: %s", check[0], check[1], answer)
		}
	}
}

// The copy gets the configuration of an installed node that still runs, so it must open none of that node's ports.
func TestCopyRunsBesideProduction(t *testing.T) {
	t.Parallel()
	tool.Find(t, "curl")
	dir := t.TempDir()
	local := strings.NewReplacer("/etc/madang", "etc")
	environment := "export PATH=" + built(t) + "/bin:$PATH MADANG_NODE__DATA_DIR=data MADANG_BACKUP__URL=$PWD/backup" +
		" MADANG_BACKUP__KEY_FILE=none MADANG_LIMITS__DISK_RESERVE=0" +
		" MADANG_LISTENERS__WEB__BIND=" + porttest.Free(t) +
		" MADANG_LISTENERS__MQTT__BIND=" + porttest.Free(t) + " MADANG_LISTENERS__MQTTS__BIND=" + porttest.Free(t) +
		" MADANG_LISTENERS__OPS__BIND=" + porttest.Free(t) + "\n"
	run := func(script string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "bash", "-ec", environment+local.Replace(script))
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	serve := func(script string) string {
		_, banner := start(t, dir, "bash", "-ec", environment+"exec "+local.Replace(script))
		return addressIn(t, banner, "HTTP API")
	}

	out, err := run("madang init --domain localhost --dir $PWD/etc")
	password := regexp.MustCompile(`password: (\w+)`).FindStringSubmatch(out)
	if err != nil || password == nil {
		t.Fatalf("%v\n%s", err, out)
	}
	serve("madang serve --config /etc/madang/madang.yaml")
	sim.Eventually(t, "the first base", func() bool {
		_, err := run("madang restore --list --config /etc/madang/madang.yaml")
		return err == nil
	})
	line := func(command string) string {
		return found(t, "operate/restore.md", "(?m)^(madang "+command+" .* drill)$")
	}
	if out, err := run(line("restore")); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	web := serve(line("serve"))
	sim.Eventually(t, "the admin logs in to the copy without TLS", func() bool {
		_, err := run("echo " + password[1] + " | madang room list --server http://" + web + " --user admin --password-stdin")
		return err == nil
	})
	if answer, err := run("curl -sS " + web + "/api/v1/connect"); err != nil || !strings.Contains(answer, "ws://"+web) {
		t.Errorf("the copy does not send clients to itself: %v\n%s", err, answer)
	}
}
