//go:build real && linux

package services

import (
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// onOwnMachine runs a command with an /etc, /run, /var/lib and /var/log of its own. The directory $1 becomes /etc/$2.
// The users of the proxies have the id 0, since the user namespace has no other.
const onOwnMachine = `
	mkdir -p etc/nginx lib/nginx lib/madang log/nginx run
	cp -a /etc/nginx/modules-enabled etc/nginx
	cp -a "$1/." "etc/$2"
	printf '%s:x:0:0:::\n' root haproxy nobody >etc/passwd
	printf '%s:x:0:\n' root haproxy nogroup >etc/group
	for dir in /var/lib /var/log /run /etc; do mount -n --bind "${dir##*/}" "$dir"; done
	shift 2
	exec "$@"`

// proxies has the command of each proxy that madang init configures.
var proxies = map[string][]string{
	"haproxy": {"/usr/sbin/haproxy", "-db", "-f", "/etc/haproxy/haproxy.cfg"},
	"nginx":   {"/usr/sbin/nginx", "-g", "daemon off; master_process off;"},
}

func needOwnNetwork(t *testing.T) {
	t.Helper()
	links, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range links {
		if l.Flags&net.FlagUp != 0 && l.Flags&net.FlagLoopback == 0 {
			t.Skip("SKIPPED: the proxies listen on all addresses, so the test needs its own network namespace")
		}
	}
}

// TestInitBehindProxy founds a cluster from the unchanged output of madang init, and chats through the real proxy.
func TestInitBehindProxy(t *testing.T) {
	needOwnNetwork(t)
	madang := process.Build(t)
	for proxy, command := range proxies {
		t.Run(proxy, func(t *testing.T) {
			out := t.TempDir()
			start := func(dir, target string, command ...string) (kill func()) {
				args := []string{"--mount", "sh", "-ec", onOwnMachine, "sh", filepath.Join(out, dir), target}
				return startServer(t, func() bool { return true }, "unshare", append(args, command...)...)
			}
			printed := run(t, madang, "init", "--domain=127.0.0.1", "--nodes=127.0.0.2,127.0.0.3,127.0.0.4", "--out="+out,
				"--proxy="+proxy, "--proxy-address=127.0.0.1")
			password := regexp.MustCompile(`password: (\w+)`).FindStringSubmatch(printed)[1]
			run(t, "promtool", "check", "config", filepath.Join(out, "prometheus", "prometheus.yml"))
			var kill func()
			for _, node := range []string{"n3", "n2", "n1"} {
				kill = start(node, "madang", madang, "serve", "--config", "/etc/madang/madang.yaml")
			}
			for _, host := range []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"} {
				sim.Eventually(t, host+" is ready", func() bool {
					resp, err := webtest.Client.Get("http://" + host + ":8081/readyz")
					return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
				})
			}
			start(proxy, proxy, command...)
			chatThroughProxy(t, madang, filepath.Join(out, proxy, "madang.pem"), password, kill)
		})
	}
}

func chatThroughProxy(t *testing.T, madang, certificate, password string, killNode func()) {
	curl := []string{"-fsS", "--noproxy", "*", "--cacert", certificate, "-H", "Origin: https://127.0.0.1", "-H", "Content-Type: application/json"}
	sim.Eventually(t, "the proxy serves the chat page", func() bool {
		page, _ := exec.CommandContext(t.Context(), "curl", append(curl, "https://127.0.0.1/chat/")...).Output()
		return strings.Contains(string(page), "lib/hashed/chat-")
	})
	api := func(path string, args ...string) string {
		return run(t, "curl", append(append(args, curl...), "https://127.0.0.1/api/v1"+path)...)
	}
	login := api("/auth/login", "-d", `{"user":"admin","device":"page","password":"`+password+`"}`)
	token := regexp.MustCompile(`"token":"([^"]+)"`).FindStringSubmatch(login)[1]
	api("/rooms", "-H", "Authorization: Bearer "+token, "-d", `{"room":"lobby","kind":"public"}`)
	if servers := api("/connect"); !strings.Contains(servers, `"wss://127.0.0.1/mqtt"`) || strings.Contains(servers, "127.0.0.2") {
		t.Errorf("/connect must name only the proxy: %s", servers)
	}
	if version := api("/health", "-o", "/dev/null", "-w", "%{http_version}"); version != "2" {
		t.Errorf("the proxy speaks HTTP/%s, want HTTP/2", version)
	}
	client := func(url string, args ...string) []string {
		return append(args, "--url", url, "--cafile", certificate, "-u", "-", "-P", token, "-q", "1")
	}
	urls := []string{"mqtts://127.0.0.1:8883", "wss://127.0.0.1/mqtt"}
	for _, url := range urls {
		run(t, madang, client(url, "pub", "-t", "chat/rooms/lobby/send", "-m", "over "+url)...)
	}
	killNode()
	for _, url := range urls {
		sim.Eventually(t, "both messages arrive over "+url+" without the first node", func() bool {
			args := client(url, "sub", "-t", "$last/2/chat/rooms/lobby/msg/#", "-C", "2", "-W", "5")
			got, _ := exec.CommandContext(t.Context(), madang, args...).Output()
			return strings.Contains(string(got), "over "+urls[0]) && strings.Contains(string(got), "over "+urls[1])
		})
	}
}
