//go:build real

package upgrade_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
)

// node is one process of a cluster. It keeps its data and addresses when another binary replaces its own.
type node struct {
	process.Ops
	t                    testing.TB
	name, dir            string
	mqtt, web, clusterAt string
	settings             []string
	settingsOf           map[string][]string // by binary, for keys that the other does not know

	binary string // of the running process
	cmd    *exec.Cmd
	done   chan struct{}  // closed when the process has ended
	out    process.Output // of stderr
}

// newNodes makes nodes that found a cluster together, and replicas. None is started.
func newNodes(t testing.TB, voters, replicas int) (nodes []*node) {
	t.Helper()
	var seeds []string
	for i := range voters + replicas {
		n := &node{
			t: t, name: fmt.Sprint("n", i+1), dir: t.TempDir(),
			mqtt: porttest.Free(t), web: porttest.Free(t), Ops: process.Ops(porttest.Free(t)), clusterAt: porttest.Free(t),
		}
		if i >= voters {
			n.settings = append(n.settings, "node.role=replica")
		} else {
			seeds = append(seeds, n.clusterAt)
		}
		nodes = append(nodes, n)
	}
	secretFile := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secretFile, []byte(secret), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		n.settings = append(n.settings, "cluster.secret_file="+secretFile, "cluster.join="+strings.Join(seeds, ","), fmt.Sprint("cluster.bootstrap_expect=", voters))
	}
	return nodes
}

// flags returns the configuration of this node for a binary.
func (n *node) flags(binary string) []string {
	args := []string{"--dev", "--data-dir", filepath.Join(n.dir, "data")}
	for _, set := range append([]string{
		"node.name=" + n.name, "listeners.mqtt.bind=" + n.mqtt, "listeners.web.bind=" + n.web, "listeners.ops.bind=" + string(n.Ops),
		"cluster.bind=" + n.clusterAt, "limits.disk_reserve=16MiB", "limits.disk_free=0",
	}, slices.Concat(n.settings, n.settingsOf[binary])...) {
		args = append(args, "--set", set)
	}
	return args
}

// start runs a binary as this node.
func (n *node) start(binary string) {
	n.t.Helper()
	args := append([]string{"serve"}, n.flags(binary)...)
	n.binary, n.cmd, n.done = binary, exec.Command(binary, args...), make(chan struct{})
	n.cmd.Stderr = &n.out
	for _, kv := range os.Environ() {
		if !strings.HasPrefix(kv, "MADANG_") {
			n.cmd.Env = append(n.cmd.Env, kv)
		}
	}
	if err := n.cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	cmd, done := n.cmd, n.done
	go func() {
		_ = cmd.Wait() // the exit code is in ProcessState
		close(done)
	}()
	n.t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		<-done
	})
}

// stop ends the node as systemd does.
func (n *node) stop() {
	n.t.Helper()
	_ = n.cmd.Process.Signal(syscall.SIGTERM) // one that has ended already has another exit code
	if code := n.exitCode(); code != 0 {
		n.t.Fatalf("%s ended with %d:\n%s", n.name, code, n.log())
	}
}

// verify checks all data of the stopped node.
func (n *node) verify(binary string) {
	n.t.Helper()
	if out, err := exec.CommandContext(n.t.Context(), binary, "verify", "--data-dir", filepath.Join(n.dir, "data")).CombinedOutput(); err != nil {
		n.t.Errorf("verify %s: %v\n%s", n.name, err, out)
	}
}

// exitCode waits for the end of the process.
func (n *node) exitCode() int {
	n.t.Helper()
	select {
	case <-n.done:
	case <-time.After(sim.Patience):
		n.t.Fatalf("%s has not ended after %v:\n%s", n.name, sim.Patience, n.log())
	}
	return n.cmd.ProcessState.ExitCode()
}

// log returns the end of what the node wrote.
func (n *node) log() string {
	text := n.out.String()
	return text[max(0, len(text)-4000):]
}

func (n *node) at() mqtttest.Addresses { return mqtttest.Addresses{MQTT: n.mqtt, Web: n.web} }

// await waits for a condition. A node that has ended fails the test at once. A failure prints the state of all nodes.
func (c *cluster) await(what string, ok func() bool) {
	c.t.Helper()
	defer func() {
		if c.t.Failed() {
			for _, n := range c.nodes {
				c.t.Logf("%s: %+v\n%s", n.name, n.Status(), n.log())
			}
		}
	}()
	sim.Eventually(c.t, what, func() bool {
		if ok() {
			return true
		}
		for _, n := range c.nodes {
			select {
			case <-n.done:
				c.t.Fatalf("%s: %s ended with %d", what, n.name, n.cmd.ProcessState.ExitCode())
			default:
			}
		}
		return false
	})
}
