//go:build real

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// process is a separate madang process. It is the test binary, which runs main under the name madang (TestMain). It
// ends with its test at the latest.
type process struct {
	t        testing.TB
	cmd      *exec.Cmd
	out, err *output
	began    time.Time
	done     chan struct{} // closed when the process has ended and its output is complete
}

// surroundings are the environment and the limits of a process.
type surroundings struct {
	env   []string // key=value, added to the test's environment without its madang variables
	limit int      // maximum number of file descriptors; 0 = that of the test
	out   *os.File // destination of stdout instead of process.out

	prepare func(cmd *exec.Cmd) // called before the start; nil = nothing to do
}

// start starts madang with these arguments.
func (s surroundings) start(t testing.TB, args ...string) *process {
	t.Helper()
	p := &process{t: t, out: newOutput(), err: newOutput(), done: make(chan struct{})}
	p.cmd = exec.Command("madang", args...)
	if s.limit > 0 {
		script := fmt.Sprintf(`ulimit -n %d && exec madang "$@"`, s.limit)
		p.cmd = exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...)
	}
	p.cmd.Env = append(ownEnvironment(), s.env...)
	p.cmd.Stdout, p.cmd.Stderr = p.out, p.err
	if s.out != nil {
		p.cmd.Stdout = s.out
	}
	if s.prepare != nil {
		s.prepare(p.cmd)
	}
	p.began = time.Now()
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = p.cmd.Wait() // the exit code is in ProcessState
		close(p.done)
		p.out.wake()
		p.err.wake()
	}()
	t.Cleanup(p.cleanup)
	return p
}

// ownEnvironment returns the test's environment without variables that would configure a node. It also turns off the
// second that the race detector waits at the end of a process.
func ownEnvironment() []string {
	env := []string{"GORACE=atexit_sleep_ms=0"}
	for _, kv := range os.Environ() {
		if !strings.HasPrefix(kv, "MADANG_") && !strings.HasPrefix(kv, "NOTIFY_") && !strings.HasPrefix(kv, "WATCHDOG_") {
			env = append(env, kv)
		}
	}
	return env
}

// cleanup kills the process if it still runs. It reports data races and panics on its stderr.
func (p *process) cleanup() {
	_ = p.cmd.Process.Kill() // the process may have ended
	<-p.done
	for _, bad := range []string{"DATA RACE", "panic:", "fatal error:", "goroutine "} {
		if strings.Contains(p.err.String(), bad) {
			p.t.Errorf("madang wrote %q", bad)
		}
	}
	if p.t.Failed() {
		text := p.err.String()
		const most = 16 << 10
		p.t.Logf("stderr of madang %d, %d bytes:\n%s", p.cmd.Process.Pid, len(text), text[:min(most, len(text))])
	}
}

func (p *process) signal(sig syscall.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(sig); err != nil {
		p.t.Fatalf("signal %v: %v", sig, err)
	}
}

// wait waits for the end of the process and returns its exit code, or -1 if a signal ended it.
func (p *process) wait() int {
	p.t.Helper()
	select {
	case <-p.done:
	case <-time.After(patience):
		p.t.Fatalf("madang has not ended; stderr:\n%s", p.err)
	}
	return p.cmd.ProcessState.ExitCode()
}

// stop ends the process with SIGTERM, as systemd does, and expects exit code 0.
func (p *process) stop() {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	if code := p.wait(); code != shell.ExitOK {
		p.t.Errorf("exit code %d after SIGTERM; stderr:\n%s", code, p.err)
	}
}

// kill ends the process with SIGKILL.
func (p *process) kill() {
	p.t.Helper()
	p.signal(syscall.SIGKILL)
	p.wait()
}

// says waits until text appears on stderr after the first skip bytes, and returns the whole output.
func (p *process) says(skip int, text string) string {
	p.t.Helper()
	all, err := p.err.until(p.done, func(s string) bool { return strings.Contains(s[min(skip, len(s)):], text) })
	if err != nil {
		p.t.Fatalf("waiting for %q on stderr: %v; it holds:\n%s", text, err, all)
	}
	return all
}

// node is a process that runs serve.
type node struct {
	*process
	banner string
}

// startNode starts a node and waits for its banner.
func startNode(t testing.TB, args ...string) *node {
	t.Helper()
	return surroundings{}.start(t, args...).node()
}

// node waits until the process has printed its banner.
func (p *process) node() *node {
	p.t.Helper()
	if slices.Contains(p.cmd.Args, "log.format=json") {
		return p.nodeWithJSONLog()
	}
	const last = "for operators" // the banner is written at once, and always has this line
	banner, err := p.out.until(p.done, func(s string) bool { return strings.Contains(s, last) })
	if err != nil {
		p.t.Fatalf("no banner: %v; stderr:\n%s", err, p.err)
	}
	return &node{p, banner}
}

// nodeWithJSONLog waits for the line that a JSON log has in place of the banner. The listeners must not have TLS.
func (p *process) nodeWithJSONLog() *node {
	p.t.Helper()
	line := regexp.MustCompile(`"the node listens".*"mqtt":"([^"]+)".*"web":"([^"]+)","ops":"([^"]+)"`)
	log, err := p.err.until(p.done, line.MatchString)
	if err != nil {
		p.t.Fatalf("no addresses: %v; stderr:\n%s", err, log)
	}
	at := line.FindStringSubmatch(log)
	return &node{p, fmt.Sprintf("  MQTT mqtt://%s\n  HTTP API http://%s/api/v1\n  for operators http://%s/readyz?verbose\n", at[1], at[2], at[3])}
}

var bannerURL = regexp.MustCompile(`(?m)^  (\S.*?) +([a-z]+://\S+)$`)

// urls returns the addresses in the banner by their descriptions.
func (n *node) urls() map[string]string {
	all := map[string]string{}
	for _, m := range bannerURL.FindAllStringSubmatch(n.banner, -1) {
		all[m[1]] = m[2]
	}
	return all
}

// url returns one address of the banner, which must exist.
func (n *node) url(what string) string {
	n.t.Helper()
	u := n.urls()[what]
	if u == "" {
		n.t.Fatalf("the banner names no %s:\n%s", what, n.banner)
	}
	return u
}

// at returns the addresses for the test's clients.
func (n *node) at() mqtttest.Addresses {
	n.t.Helper()
	host := func(what string) string {
		_, rest, _ := strings.Cut(n.url(what), "://")
		host, _, _ := strings.Cut(rest, "/")
		return host
	}
	return mqtttest.Addresses{MQTT: host("MQTT"), Web: host("HTTP API")}
}
