//go:build real && linux

package load

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// secret signs the tokens, joins the nodes, and is the password of all users.
var secret = rand.Text() + rand.Text()

// crowdNode is a process without --dev, and with the default limits for clients.
type crowdNode struct {
	*process.Node
	run   *run
	name  string
	route string // Users connect to this address.
}

func (r *run) writeFile(text string, mode os.FileMode) string {
	path := filepath.Join(r.t.TempDir(), "file")
	r.check(os.WriteFile(path, []byte(text), mode))
	return path
}

// startNode starts a node, in a cgroup if one is named.
func (r *run) startNode(data, cgroup string, settings ...string) *crowdNode {
	n := &crowdNode{run: r, name: fmt.Sprint("n", len(r.nodes)+1)}
	r.check(os.RemoveAll(n.keptDir()))
	r.check(os.Mkdir(n.keptDir(), 0o700))
	mqtts := porttest.Free(r.t)
	settings = append(settings, "node.name="+n.name, "listeners.mqtts.bind="+mqtts,
		"auth.jwt.hmac_secret_file="+r.writeFile(secret, 0o600))
	if listener := tlsListeners[r.via]; listener != "" {
		path := filepath.Join(r.t.TempDir(), "localhost.pem")
		cert, key := certtest.New(r.t).IssueUntil(r.t, path, time.Now().AddDate(0, 3, 0))
		settings = append(settings, listener+".cert_file="+cert, listener+".key_file="+key)
	}
	switch r.mode {
	case "guest":
		settings = append(settings, "auth.guest=read")
	case "password":
		settings = append(settings, "auth.users_file="+r.writeUsersFile())
	}
	args := []string{"--dev=false"}
	for _, s := range settings {
		args = append(args, "--set", s)
	}
	limit := "export GOMEMLIMIT=" + r.goMemory
	if cgroup != "" {
		limit = fmt.Sprintf("echo $$ > %q", filepath.Join(cgroup, "cgroup.procs"))
	}
	script := fmt.Sprintf("#!/bin/sh -e\nunset GOGC GOMEMLIMIT\n%s\nexec %q \"$@\"\n", limit, r.binary)
	n.Node = process.Start(r.t, r.writeFile(script, 0o700), data, args...)
	n.route = cmp.Or(map[string]string{"tcp": n.MQTT, "tls": mqtts}[r.via], n.Web)
	r.nodes = append(r.nodes, n)
	r.background.Go(n.watchAlerts)
	r.await("a level with sync tokens", func() bool { return n.status().Level >= 4 })
	if r.mode == "guest" {
		r.during("the public room", r.newCrowd("", "clean", n).newPhone(0).createPublicRoom)
	}
	if r.keepsProfiles {
		r.background.Go(n.profileCPU)
	}
	return n
}

// tlsListeners names the listener that needs a certificate for each transport.
var tlsListeners = map[string]string{
	"tcp": "", "ws": "", "http": "", "tls": "listeners.mqtts", "wss": "listeners.web", "https": "listeners.web",
}

// writeUsersFile gives all arriving users the same hash, which has the default cost.
func (r *run) writeUsersFile() string {
	path := r.writeFile("", 0o600)
	add := exec.CommandContext(r.ctx, r.binary, "user", "add", "somebody", "--file", path)
	add.Stdin = strings.NewReader(secret + "\n")
	if out, err := add.CombinedOutput(); err != nil {
		r.t.Fatalf("madang user add: %v\n%s", err, out)
	}
	line, err := os.ReadFile(path)
	r.check(err)
	var lines strings.Builder
	for user := range r.users {
		lines.WriteString(strings.Replace(string(line), "somebody", name(user), 1))
	}
	return r.writeFile(lines.String(), 0o600)
}

func (n *crowdNode) status() process.Status { return process.Ops(n.Ops).Status() }

// cpuOf returns the CPU-seconds of a process, or 0 if it has ended. Its clock is more exact than /proc.
func cpuOf(pid int) float64 {
	var used unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|2), &used) // This is the id of clock_getcpuclockid(3).
	return time.Duration(used.Nano()).Seconds()
}

func (n *crowdNode) cpu() float64 { return cpuOf(n.PID()) }

// numberIn returns the number behind the key that begins a line, or NaN.
func numberIn(text []byte, key string) float64 {
	number := math.NaN()
	_, rest, _ := strings.Cut(string(text), "\n"+key)
	_, _ = fmt.Sscan(rest, &number)
	return number
}

func (n *crowdNode) megabytes(key string) float64 { return megabytesOf(n.PID(), key) }

// megabytesOf returns a size from the status of a process: VmRSS, or its peak VmHWM.
func megabytesOf(pid int, key string) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return numberIn(status, key+":") * 1024 / 1e6
}

// liveKB returns the sizes of heap and stacks after two collections, and keeps the heap's profile.
func (n *crowdNode) liveKB(label string) (heap, stacks float64) {
	for range 2 {
		n.keep(label+".prof", n.Get("http://"+n.Ops+"/debug/pprof/heap?gc=1"))
	}
	m := n.Get("http://" + n.Ops + "/metrics")
	return numberIn(m, "go_memstats_heap_alloc_bytes ") / 1e3, numberIn(m, "go_memstats_stack_inuse_bytes ") / 1e3
}

// keptDir returns the directory for the node's profiles and log. The next run of the same kind replaces it.
func (n *crowdNode) keptDir() string {
	r := n.run
	return filepath.Join(r.dir, strings.Join([]string{r.label, r.via, r.mode, n.name}, "-"))
}

func (n *crowdNode) keep(file string, content []byte) {
	if err := os.WriteFile(filepath.Join(n.keptDir(), file), content, 0o600); err != nil {
		n.run.t.Error(err)
	}
}

// fetch returns a page of the listener for operators. It returns nil if the node or the run has ended.
func (n *crowdNode) fetch(path string) []byte {
	request, _ := http.NewRequestWithContext(n.run.ctx, http.MethodGet, "http://"+n.Ops+path, http.NoBody)
	response, err := webtest.Client.Do(request)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return nil
	}
	return body
}

func (n *crowdNode) profileCPU() {
	for seconds := 10; ; seconds += 10 {
		profile := n.fetch("/debug/pprof/profile?seconds=10")
		if profile == nil {
			return
		}
		n.keep(fmt.Sprintf("cpu-%03d.prof", seconds), profile)
	}
}

var alertName = regexp.MustCompile(`"name": ?"(\w+)"`)

func (n *crowdNode) watchAlerts() {
	for clock.Sleep(n.run.ctx, time.Second) {
		for _, found := range alertName.FindAllSubmatch(n.fetch("/cluster/alerts"), -1) {
			n.run.alerts.LoadOrStore(string(found[1]), time.Now())
		}
	}
}

// throttle pauses the node whenever it has used more than its share of cores, as the CPU limit of a container does.
func (n *crowdNode) throttle() {
	const period = 0.1 // The kernel's period has so many seconds.
	r := n.run
	r.background.Go(func() {
		credit, at, used := 0.0, time.Now(), n.cpu()
		for r.cores > 0 && used > 0 && clock.Sleep(r.ctx, 10*time.Millisecond) {
			now, cpu := time.Now(), n.cpu()
			earned, spent := now.Sub(at).Seconds()*r.cores, cpu-used
			credit, at, used = min(credit+earned-spent, period*r.cores), now, cpu
			if credit < 0 {
				_ = unix.Kill(n.PID(), unix.SIGSTOP)
				clock.Sleep(r.ctx, time.Duration(min(-credit/r.cores, period)*float64(time.Second)))
				_ = unix.Kill(n.PID(), unix.SIGCONT)
			}
		}
	})
}
