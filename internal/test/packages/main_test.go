//go:build real && linux

package packages

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
)

// debianRoot is a directory with an installed Debian. The tests change only a copy.
var debianRoot = os.Getenv("MADANG_TEST_DEBIAN")

func TestMain(m *testing.M) {
	if debianRoot == "" {
		fmt.Println("SKIPPED: make test-packages runs these tests")
		return
	}
	m.Run()
}

// shell runs scripts in the root of the repository, with a temporary directory in $WORK.
type shell struct {
	t    *testing.T
	work string
}

func newShell(t *testing.T) shell {
	t.Helper()
	links, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range links {
		if l.Flags&net.FlagUp != 0 && l.Flags&net.FlagLoopback == 0 {
			t.Fatalf("the servers of this test would listen on %s: run make test-packages", l.Name)
		}
	}
	s := shell{t, t.TempDir()}
	s.run("ip link set lo up")
	return s
}

func (s shell) command(script string, args ...string) *exec.Cmd {
	cmd := exec.Command("sh", append([]string{"-ec", `PATH=$PWD/bin/kubernetes/bin:$PATH:/usr/sbin; ` + script, "sh"}, args...)...)
	cmd.Dir, cmd.Env = "../../..", append(os.Environ(), "WORK="+s.work)
	return cmd
}

// run returns the output of a script that must succeed.
func (s shell) run(script string, args ...string) string {
	s.t.Helper()
	out, err := s.command(script, args...).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s %q: %v\n%s", script, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// await repeats a script until it succeeds.
func (s shell) await(script string) {
	s.t.Helper()
	sim.Eventually(s.t, script, func() bool { return s.command(script).Run() == nil })
}

// start runs a server, and returns its process id. The end of the test sends it the signal, and waits for it.
func (s shell) start(stop syscall.Signal, line string) int {
	s.t.Helper()
	cmd, output := s.command("exec "+line), new(process.Output)
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = cmd.Process.Signal(stop)
		_ = cmd.Wait()
		if text := output.String(); s.t.Failed() {
			s.t.Logf("%s wrote:\n%s", line, text[max(0, len(text)-3000):])
		}
	})
	return cmd.Process.Pid
}

// passwordIn returns the password in the output of madang init.
func passwordIn(t *testing.T, output string) string {
	t.Helper()
	m := regexp.MustCompile(`password: (\w+)`).FindStringSubmatch(output)
	if m == nil {
		t.Fatalf("madang init printed no password:\n%s", output)
	}
	return m[1]
}
