//go:build real && linux

package services

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
)

// computer is the operator's own machine. It has the network of the test, with a bridge to the nodes, and runs MinIO.
const computer = "10.0.0.254"

var nodeHosts = []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}

const hostsFile = `127.0.0.1 localhost
10.0.0.1 n1.example.com chat.example.com
10.0.0.2 n2.example.com chat.example.com
10.0.0.3 n3.example.com chat.example.com
10.0.0.254 s3.example.com`

// site has machines in namespaces. The scripts in testdata/machine stand in for ssh, apt-get and systemctl.
type site struct {
	t        *testing.T
	dir      string
	env      []string
	boots    int
	powerOff map[string]func()
}

func startSite(t *testing.T) *site {
	needOwnNetwork(t)
	scripts, err := filepath.Abs("testdata/machine")
	if err != nil {
		t.Fatal(err)
	}
	s := &site{t: t, dir: t.TempDir(), powerOff: map[string]func(){}}
	s.env = []string{"-C", s.dir, "SITE=" + s.dir, "PATH=" + scripts + ":" + os.Getenv("PATH")}
	s.prepare(`ip link add name site address 02:00:00:00:00:fe up type bridge; ip address add %s/24 dev site`, computer)
	t.Cleanup(func() { _ = exec.Command("ip", "link", "delete", "site").Run() })
	s.prepare(`echo '%s' >hosts; %s init --domain s3.example.com --dir s3
		mkdir certs; cp s3/tls/fullchain.pem certs/public.crt; cp s3/tls/privkey.pem certs/private.key`,
		hostsFile, process.Build(t))
	s.boot(computer)
	for _, host := range nodeHosts {
		s.bootNode(host)
	}
	makeBucket := func() bool {
		_, err := s.try(computer, "curl -fsS -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u '"+weedKey+":"+weedSecret+
			"' -H x-amz-content-sha256:UNSIGNED-PAYLOAD https://s3.example.com/backups")
		return err == nil
	}
	startServer(t, makeBucket, "env", "MINIO_ROOT_USER="+weedKey, "MINIO_ROOT_PASSWORD="+weedSecret, "MINIO_UPDATE=off",
		"MINIO_BROWSER=off", find(t, "minio"), "server", "--address", computer+":443", "--certs-dir", s.dir+"/certs", "data")
	return s
}

func (s *site) with(args ...string) []string { return slices.Concat(s.env, args) }

// prepare runs a script outside the machines.
func (s *site) prepare(format string, args ...any) {
	s.t.Helper()
	run(s.t, "env", s.with("sh", "-ec", fmt.Sprintf(format, args...))...)
}

// boot starts an empty machine. unshare has further flags for that program.
func (s *site) boot(host string, unshare ...string) {
	s.prepare("rm -rf %[1]s; mkdir %[1]s", host)
	hasBooted := func() bool {
		_, err := os.Stat(filepath.Join(s.dir, host, "booted"))
		return err == nil
	}
	script := fmt.Sprintf("echo $$ >%s/pid; exec unshare --mount %s boot %[1]s", host, strings.Join(unshare, " "))
	s.powerOff[host] = startServer(s.t, hasBooted, "env", s.with("sh", "-ec", script)...)
}

// bootNode starts an empty machine with its own network. All its processes end when it is powered off.
func (s *site) bootNode(host string) {
	s.boot(host, "--net", "--pid", "--kill-child", "--mount-proc")
	s.boots++
	link := fmt.Sprint("node", s.boots)
	s.prepare("ip link add name %s master site up type veth peer name eth0 netns $(cat %s/pid)", link, host)
	s.on(host, "ip address add "+host+"/24 dev eth0; ip link set eth0 up")
	kill := s.powerOff[host]
	unplug := func() { _ = exec.Command("ip", "link", "delete", link).Run() }
	s.powerOff[host] = func() { unplug(); kill() }
	s.t.Cleanup(func() {
		unplug()
		if log, _ := os.ReadFile(filepath.Join(s.dir, host, "node.log")); s.t.Failed() {
			s.t.Logf("the log of %s ends with:\n%s", host, log[max(0, len(log)-2000):])
		}
	})
}

// try runs a shell command on a machine, and returns all its output.
func (s *site) try(host, command string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*sim.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "env", s.with("ssh", host, command)...)
	cmd.WaitDelay = sim.Patience
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// on is try for a command that must succeed.
func (s *site) on(host, command string) string {
	s.t.Helper()
	out, err := s.try(host, command)
	if err != nil {
		s.t.Fatalf("%s: %s: %v\n%s", host, command, err, out)
	}
	return out
}

// await repeats a command until it succeeds.
func (s *site) await(host, command string) {
	s.t.Helper()
	sim.EventuallyWithBackoff(s.t, host+": "+command, func() bool {
		_, err := s.try(host, command)
		return err == nil
	})
}
