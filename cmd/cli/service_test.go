//go:build real && linux

package cli

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const systemdDir = "../../deploy/systemd/"

// unit holds the directives of a systemd unit and its drop-ins. An empty value resets a directive (systemd.syntax(7)).
type unit map[string][]string

func readUnit(t testing.TB, files ...string) unit {
	t.Helper()
	u := unit{}
	for _, name := range files {
		text, err := os.ReadFile(systemdDir + name)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
			switch {
			case !ok || strings.HasPrefix(key, "#"):
			case value == "":
				u[key] = nil
			default:
				u[key] = append(u[key], strings.Fields(value)...)
			}
		}
	}
	return u
}

// last returns the value of a directive that is set once.
func (u unit) last(key string) string {
	if v := u[key]; len(v) > 0 {
		return v[len(v)-1]
	}
	return ""
}

func (u unit) duration(t testing.TB, key string) time.Duration {
	t.Helper()
	v := u.last(key)
	if _, err := strconv.Atoi(v); err == nil {
		v += "s"
	}
	d, err := time.ParseDuration(strings.Replace(v, "min", "m", 1))
	if err != nil {
		t.Fatalf("%s: %v", key, err)
	}
	return d
}

// supervisor starts a service by the rules of its unit, as systemd.service(5) and systemd.unit(5) describe them. It
// adds up the pauses between starts instead of waiting.
type supervisor struct {
	t      *testing.T
	unit   unit
	start  func() *process
	now    time.Duration
	starts []time.Duration // starts that count for the limit
	why    string          // reason why the service is not started again
}

// run starts the service, as often as the unit allows, until a node serves. It calls failed with the number of each
// failed start. It returns nil if systemd would give up.
func (s *supervisor) run(failed func(n int)) *node {
	s.t.Helper()
	for n := 1; s.allowed(); n++ {
		p := s.start()
		if _, err := p.out.until(p.done, func(text string) bool { return strings.Contains(text, "for operators") }); err == nil {
			return p.node()
		}
		p.wait()
		failed(n)
		if !s.restarts(p.cmd.ProcessState) {
			return nil
		}
	}
	return nil
}

// allowed applies StartLimitIntervalSec and StartLimitBurst.
func (s *supervisor) allowed() bool {
	s.t.Helper()
	if interval := s.unit.duration(s.t, "StartLimitIntervalSec"); interval > 0 {
		burst, err := strconv.Atoi(s.unit.last("StartLimitBurst"))
		if err != nil {
			s.t.Fatal(err)
		}
		s.starts = slices.DeleteFunc(s.starts, func(at time.Duration) bool { return at <= s.now-interval })
		if len(s.starts) >= burst {
			s.why = fmt.Sprintf("start limit hit: %d starts", len(s.starts))
			return false
		}
	}
	s.starts = append(s.starts, s.now)
	return true
}

// restarts applies Restart and RestartPreventExitStatus, and adds RestartSec.
func (s *supervisor) restarts(state *os.ProcessState) bool {
	s.t.Helper()
	if got := s.unit.last("Restart"); got != "on-failure" {
		s.t.Fatalf("Restart=%s", got)
	}
	clean := []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE}
	status := state.Sys().(syscall.WaitStatus)
	if state.Success() || status.Signaled() && slices.Contains(clean, status.Signal()) ||
		slices.Contains(s.unit["RestartPreventExitStatus"], strconv.Itoa(state.ExitCode())) {
		s.why = "it is not restarted after " + state.String()
		return false
	}
	s.now += s.unit.duration(s.t, "RestartSec")
	return true
}

// TestServiceRecovers checks that the unit restarts a failed node until the fault is gone, however long that takes.
func TestServiceRecovers(t *testing.T) {
	t.Parallel()
	const faulty = 12 // failed starts; the fault lasts for a minute
	u := readUnit(t, "madang.service")
	t.Run("panic", func(t *testing.T) {
		args := nodeArgs(t.TempDir(), "--dev")
		panics := surroundings{env: []string{panicOnQuit + "=1"}}
		s := &supervisor{t: t, unit: u, start: func() *process { return panics.start(t, args...) }}
		for range faulty {
			n := s.run(func(int) {})
			if n == nil {
				t.Fatal(s.why)
			}
			n.signal(syscall.SIGQUIT)
			if code := n.wait(); code != shell.ExitUsage {
				t.Fatalf("exit code %d", code)
			}
			n.err.forget()
			if !s.restarts(n.cmd.ProcessState) {
				t.Fatal(s.why)
			}
		}
		s.run(func(int) {}).stop()
	})
	t.Run("busy port", func(t *testing.T) {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		args := nodeArgs(t.TempDir(), "--dev", "--set", "listeners.mqtt.bind="+ln.Addr().String())
		s := &supervisor{t: t, unit: u, start: func() *process { return surroundings{}.start(t, args...) }}
		n := s.run(func(n int) {
			if n == faulty {
				ln.Close()
			}
		})
		if n == nil {
			t.Fatal(s.why)
		}
		n.stop()
	})
	t.Run("full disk", func(t *testing.T) {
		dir := smallDisk(t, 512)
		args := nodeArgs(dir+"/data", "--dev", "--set", "limits.disk_free=0")
		s := &supervisor{t: t, unit: u, start: func() *process { return surroundings{}.start(t, args...) }}
		n := s.run(func(int) {})
		mqtttest.Dial(t, n.at(), mqtttest.Options{User: "alice"}).Say("r", "before")
		n.stop()
		full := disktest.Fill(t, dir, 0)
		n = s.run(func(n int) {
			if n == faulty {
				if err := os.Remove(full); err != nil {
					t.Error(err)
				}
			}
		})
		if n == nil {
			t.Fatal(s.why)
		}
		if got := history(t, n, "r"); len(got) != 1 {
			t.Errorf("the room holds %d messages", len(got))
		}
		n.stop()
	})
}

// TestServiceWithWrongOptions checks that the unit does not restart a node with a refused configuration. It does
// restart one with an invalid option, but slowly, since a panic has the same exit code.
func TestServiceWithWrongOptions(t *testing.T) {
	t.Parallel()
	u := readUnit(t, "madang.service")
	for _, tt := range []struct {
		arg      string
		code     int
		restarts bool
	}{{"--nope", shell.ExitUsage, true}, {"--set=limits.mesage=1", shell.ExitConfig, false}} {
		p := surroundings{}.start(t, "serve", tt.arg)
		if code := p.wait(); code != tt.code {
			t.Errorf("%s: exit code %d", tt.arg, code)
		}
		s := &supervisor{t: t, unit: u}
		if s.restarts(p.cmd.ProcessState) != tt.restarts {
			t.Errorf("%s: restarted: %t", tt.arg, !tt.restarts)
		}
		if tt.restarts && s.now < 5*time.Second {
			t.Errorf("%s: restarted after %v", tt.arg, s.now)
		}
	}
}

// TestNodeWithoutPlaceIsNotRestarted checks that a node that the cluster refuses ends with code 78, since a restart
// would not help.
func TestNodeWithoutPlaceIsNotRestarted(t *testing.T) {
	t.Parallel()
	c := startCrowd(t)
	victim := (c.leader() + 1) % 3
	other := c.nodes[(victim+1)%3]
	sim.Eventually(t, "the last node has joined", func() bool { return len(c.status(other).Nodes) == 3 && c.status(c.nodes[victim]).Applied > 0 })
	c.nodes[victim].stop()

	empty := surroundings{}.start(t, append(slices.Clone(c.args[victim]), "--data-dir", t.TempDir())...)
	if code := empty.wait(); code != shell.ExitConfig || !strings.Contains(empty.err.String(), "remove it first") {
		t.Errorf("with an empty disk: exit code %d\n%s", code, empty.err)
	}

	removed := startNode(t, c.args[victim]...)
	sim.Eventually(t, "it is back", func() bool { return c.status(removed).Leader != "" })
	command(t, "x\n", shell.ExitOK, "cluster", "remove", fmt.Sprint("n", victim), "--server", "http://"+other.at().Web, "--user", "admin", "--password-stdin")
	if code := removed.wait(); code != shell.ExitConfig || !strings.Contains(removed.err.String(), "was removed from the cluster") {
		t.Errorf("after its removal: exit code %d\n%s", code, removed.err)
	}
	for i, n := range c.nodes {
		if i != victim {
			n.stop()
		}
	}
}

// TestServiceOnLowPort checks that low-ports.conf lets the service open a port below 1024. The capability alone is not
// enough, since the unit has PrivateUsers=yes.
func TestServiceOnLowPort(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: root can start a process with the user and the capabilities of a service")
	}
	dir, program := openDir(t)
	for _, tt := range []struct {
		name  string
		files []string
		works bool
	}{
		{"unit", []string{"madang.service"}, false},
		{"drop-in", []string{"madang.service", "drop-ins/low-ports.conf"}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			u := readUnit(t, tt.files...)
			data := dir + "/" + tt.name
			if err := os.Mkdir(data, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.Chown(data, strangerID, strangerID); err != nil {
				t.Fatal(err)
			}
			p := surroundings{prepare: func(cmd *exec.Cmd) {
				cmd.Path = program
				attr := &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: strangerID, Gid: strangerID}}
				if slices.Contains(u["AmbientCapabilities"], "CAP_NET_BIND_SERVICE") && slices.Contains(u["CapabilityBoundingSet"], "CAP_NET_BIND_SERVICE") {
					attr.AmbientCaps = []uintptr{capNetBindService}
				}
				if u.last("PrivateUsers") == "yes" {
					attr.Cloneflags = syscall.CLONE_NEWUSER
					same := []syscall.SysProcIDMap{{ContainerID: 0, HostID: 0, Size: 1}, {ContainerID: strangerID, HostID: strangerID, Size: 1}}
					attr.UidMappings, attr.GidMappings, attr.GidMappingsEnableSetgroups = same, same, true
				}
				cmd.SysProcAttr = attr
			}}.start(t, nodeArgs(data, "--dev", "--set", "listeners.mqtt.bind=127.89.0.1:443")...)
			if tt.works {
				p.node().stop()
				return
			}
			if code := p.wait(); code != shell.ExitFailure || !strings.Contains(p.err.String(), "low-ports.conf") {
				t.Errorf("exit code %d\n%s", code, p.err)
			}
		})
	}
}

const (
	strangerID        = 65534 // a user and group that own no files
	capNetBindService = 10    // capability.h
)

// openDir creates a directory that every user can enter, with a copy of the program in it. Only root can enter the
// directories of the tests.
func openDir(t *testing.T) (dir, program string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "madang")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	program = filepath.Join(dir, "madang")
	if out, err := exec.CommandContext(t.Context(), "cp", self, program).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir, program
}

// TestReloadIsDoneWhenReady checks that the new configuration is in effect when systemd gets READY=1. With
// notify-reload.conf, systemctl reload waits for that.
func TestReloadIsDoneWhenReady(t *testing.T) {
	t.Parallel()
	s := newSystemd(t)
	file := writeConfig(t, "limits: {message: 1KiB}\n")
	p := surroundings{env: s.env()}.start(t, nodeArgs(t.TempDir(), "--dev", "--config", file)...)
	s.until("READY=1")
	rewrite(t, file, "limits: {message: 2KiB}\n")
	asked := monotonic(t)
	p.signal(syscall.SIGHUP)
	reloading := s.until("RELOADING=1")
	stamp, _ := strings.CutPrefix(reloading[len(reloading)-1], "MONOTONIC_USEC=")
	if at, err := strconv.ParseInt(stamp, 10, 64); err != nil || at < asked {
		t.Errorf("systemd would ignore %q: the reload was asked for at %d", reloading, asked)
	}
	s.until("READY=1")
	if got := p.node().limit("limits.message"); got != 2<<10 {
		t.Errorf("READY=1 comes before the reload is done: limits.message is %v", got)
	}
	p.stop()
}

// TestFewDescriptorsLowerTheLimit checks that the metric of limits.connections shows the limit in effect, and that the
// log gives the reason if it is lower than configured.
func TestFewDescriptorsLowerTheLimit(t *testing.T) {
	t.Parallel()
	const files = 300
	n := surroundings{limit: files}.start(t, nodeArgs(t.TempDir(), "--dev")...).node()
	n.says(0, "the limit of open files allows fewer connections than limits.connections")
	if got := n.limit("limits.connections"); got < 1 || got >= files {
		t.Errorf("the metric says %v connections, with %d open files", got, files)
	}
	n.stop()
}

// TestCheckWarnsOfCertificates checks that config --check accepts an expired certificate, as a node does, and warns of
// it.
func TestCheckWarnsOfCertificates(t *testing.T) {
	ca, dir := certtest.New(t), t.TempDir()
	for _, tt := range []struct {
		end  time.Duration
		want string
	}{{-time.Minute, "has expired"}, {10 * time.Minute, "expires soon"}, {time.Hour, ""}} {
		cert, key := ca.IssueUntil(t, filepath.Join(dir, "server.pem"), time.Now().Add(tt.end))
		_, errOut := command(t, "", shell.ExitOK, "config", "--check", "--dev", "--set", "listeners.mqtts.bind=127.0.0.1:0",
			"--set", "listeners.mqtts.cert_file="+cert, "--set", "listeners.mqtts.key_file="+key)
		if !strings.Contains(errOut, tt.want) || (errOut == "") != (tt.want == "") {
			t.Errorf("valid for %v more: %q", tt.end, errOut)
		}
	}
}

// TestCheckWarnsOfMisreadLines checks that config --check names a line that YAML reads otherwise than it was meant.
func TestCheckWarnsOfMisreadLines(t *testing.T) {
	file := filepath.Join(t.TempDir(), "madang.yaml")
	for value, warns := range map[string]bool{`“chat”`: true, `${DATA}`: true, `"chat"`: false} {
		if err := os.WriteFile(file, []byte("node:\n  data_dir: "+value+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, errOut := command(t, "", shell.ExitOK, "config", "--check", "--dev", "--config", file)
		if strings.HasPrefix(errOut, "madang: warning: "+file+":2: ") != warns || (errOut != "") != warns {
			t.Errorf("%s: %q", value, errOut)
		}
	}
}

// limit returns the value of a limit in the node's metrics.
func (n *node) limit(key string) float64 {
	n.t.Helper()
	return n.metric(`madang_limit{limit="` + key + `"}`)
}

// metric returns the value of a metric, given by its name and labels.
func (n *node) metric(name string) float64 {
	n.t.Helper()
	return webtest.Metric(n.t, strings.TrimSuffix(n.url("for operators"), "/readyz?verbose"), name)
}
