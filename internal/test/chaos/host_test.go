//go:build real && linux

package chaos

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
)

// host is a machine with one node.
type host struct {
	process.Ops
	w      *world
	number int
	name   string
	dir    string
	disk   string // file that contains its file system, "" = it uses the file system of the test
	more   []string

	proc *exec.Cmd
	out  *process.Output // of stderr
	done chan struct{}
}

// build builds the binary of the node once.
var build = sync.OnceValues(func() (string, error) {
	if file := os.Getenv(inside); file != "" {
		return file, nil
	}
	return process.Binary(context.Background(), "-tags", "stepclock")
})

// clients returns the host's address in the network for clients, peers the one in the network for nodes.
func (h *host) clients() string {
	if h.w.apart {
		return fmt.Sprint(clientNet, h.number)
	}
	return fmt.Sprint(loopNet, h.number)
}

func (h *host) peers() string {
	if h.w.apart {
		return fmt.Sprint(peerNet, h.number)
	}
	return fmt.Sprint(loopNet, h.number)
}

// args returns the arguments of the node.
func (h *host) args(founders int) []string {
	var seeds []string
	for _, o := range h.w.hosts[:founders] {
		seeds = append(seeds, o.peers()+":7946")
	}
	args := []string{"serve", "--dev", "--data-dir", filepath.Join(h.dir, "data")}
	for _, kv := range append([]string{
		"node.name=" + h.name, "auth.trust_network=true", "listeners.mqtt.bind=" + h.clients() + ":1883",
		"listeners.web.bind=" + h.clients() + ":8080", "listeners.ops.bind=" + string(h.Ops),
		"cluster.bind=" + h.peers() + ":7946", fmt.Sprint("cluster.bootstrap_expect=", founders), "cluster.join=" + strings.Join(seeds, ","),
		"limits.disk_reserve=16MiB", "limits.disk_free=0",
	}, h.more...) {
		args = append(args, "--set", kv)
	}
	return args
}

// founders is the number of nodes that found the cluster of a world.
const founders = 3

// start starts the node.
func (h *host) start() {
	h.w.t.Helper()
	file, err := build()
	h.w.must(err)
	h.proc = exec.Command(file, h.args(founders)...)
	if h.w.apart { // ip netns exec would create its own mounts, which keep the disks of other hosts in use
		h.proc = exec.Command("nsenter", append([]string{"--net=/run/netns/" + h.w.ns(h.number), file}, h.args(founders)...)...)
	}
	h.proc.Env = append(os.Environ(), "MADANG_CLOCK="+h.clock())
	h.out, h.done = new(process.Output), make(chan struct{})
	h.proc.Stderr = h.out
	h.w.must(h.proc.Start())
	proc, done := h.proc, h.done
	go func() {
		_ = proc.Wait() // the exit code is in ProcessState
		close(done)
	}()
}

// clock returns the path of the file that contains the offset of the host's clock.
func (h *host) clock() string { return filepath.Join(h.w.base, h.name+".clock") }

// stepClock sets the offset of the host's wall clock, and returns when the node has applied it.
func (h *host) stepClock(off time.Duration) {
	h.w.t.Helper()
	next, text := h.clock()+".next", fmt.Append(nil, int64(off))
	h.w.must(os.WriteFile(next, text, 0o600))
	h.w.must(os.Rename(next, h.clock()))
	sim.Eventually(h.w.t, h.name+" has the clock so", func() bool {
		seen, err := os.ReadFile(h.clock() + ".seen")
		return err == nil && bytes.Equal(seen, text)
	})
}

// signal sends a signal to the node. If the node has ended, it has no effect.
func (h *host) signal(s syscall.Signal) { _ = h.proc.Process.Signal(s) }

// ended waits until the node ends and returns its exit code.
func (h *host) ended() int {
	h.w.t.Helper()
	select {
	case <-h.done:
	case <-time.After(30 * time.Second):
		h.w.t.Fatalf("%s has not ended; it wrote\n%s", h.name, h.out)
	}
	return h.proc.ProcessState.ExitCode()
}

func (h *host) kill() {
	if h.proc == nil {
		return
	}
	h.signal(syscall.SIGCONT)
	h.signal(syscall.SIGKILL)
	<-h.done
	for _, bad := range []string{"DATA RACE", "panic:", "fatal error:"} {
		if strings.Contains(h.out.String(), bad) {
			h.w.t.Errorf("%s wrote\n%s", h.name, h.out)
		}
	}
	if h.w.t.Failed() {
		text := h.out.String()
		h.w.t.Logf("%s wrote, in the end:\n%s", h.name, text[max(0, len(text)-3000):])
	}
}

// term stops the node as systemd does.
func (h *host) term() {
	h.w.t.Helper()
	h.signal(syscall.SIGTERM)
	code := h.ended()
	if how, ok := h.proc.ProcessState.Sys().(syscall.WaitStatus); ok && how.Signal() == syscall.SIGTERM && h.out.String() == "" {
		return // the signal came before the process had a handler for it
	}
	if code != 0 {
		h.w.t.Errorf("%s ended with %d after SIGTERM:\n%s", h.name, code, h.out)
	}
}

func (h *host) at() mqtttest.Addresses {
	return mqtttest.Addresses{MQTT: net.JoinHostPort(h.clients(), "1883"), Web: net.JoinHostPort(h.clients(), "8080")}
}

// replicas is the number of nodes without a vote. make chaos sets MADANG_CHAOS_REPLICAS.
var replicas, _ = strconv.Atoi(os.Getenv("MADANG_CHAOS_REPLICAS"))

func (w *world) replicas() []*host { return w.hosts[min(founders+1, len(w.hosts)):] }

// serving returns the founders and the replicas.
func (w *world) serving() []*host { return slices.Concat(w.replicas(), w.hosts[:founders]) }

// founded starts three voters and the replicas, and waits until they have formed a cluster.
func founded(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, founders+1+replicas) // the host after the founders can replace one
	for _, h := range w.replicas() {
		h.more = []string{"node.role=replica"}
	}
	for _, h := range w.serving() {
		h.start()
	}
	for _, h := range w.serving() {
		sim.Eventually(t, h.name+" knows a leader", func() bool { return h.Status().Leader != "" })
	}
	return w
}

// leader waits until one of the given hosts leads and returns it.
func (w *world) leader(among ...*host) (leader *host) {
	w.t.Helper()
	if among == nil {
		among = w.hosts[:founders]
	}
	sim.Eventually(w.t, "one leads", func() bool {
		for _, h := range among {
			if h.Status().Role == "leader" {
				leader = h
			}
		}
		return leader != nil
	})
	return leader
}

// others returns the founders except one.
func (w *world) others(than *host) (out []*host) {
	for _, h := range w.hosts[:founders] {
		if h != than {
			out = append(out, h)
		}
	}
	return out
}

// clients returns the addresses of the hosts for clients.
func (w *world) clients() (at []mqtttest.Addresses) {
	for _, h := range w.hosts {
		at = append(at, h.at())
	}
	return at
}

// load starts a load on the founders and the replicas.
func (w *world) load(t *testing.T, o mqtttest.LoadOptions) *mqtttest.Load {
	t.Helper()
	var at []mqtttest.Addresses
	for _, h := range w.serving() {
		at = append(at, h.at())
	}
	o.Room, o.Nodes = "r", func() []mqtttest.Addresses { return at }
	return mqtttest.StartLoad(t, o)
}

// agree finishes a load, and waits until all hosts have the same data.
func (w *world) agree(t *testing.T, l *mqtttest.Load, hosts ...*host) [][]byte {
	t.Helper()
	entries := l.Finish(t)
	if hosts == nil {
		hosts = w.serving()
	}
	sim.Eventually(t, "all nodes hold the same", func() bool {
		first := hosts[0].Digest("r")
		for _, h := range hosts {
			if d := h.Digest("r"); d == "" || d != first {
				return false
			}
		}
		return true
	})
	return entries
}
