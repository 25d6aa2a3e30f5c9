// Package process runs a madang binary as one node, for tests that compare binaries or their data.
package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// Build returns the path of the binary of today's source. flags are those of go build.
func Build(t testing.TB, flags ...string) string {
	t.Helper()
	binary, err := Binary(t.Context(), flags...)
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// Binary is Build for callers outside a test.
func Binary(ctx context.Context, flags ...string) (string, error) {
	// `go run` keeps the binary in the build cache, unlike `go build`: only the first test links it.
	args := slices.Concat([]string{"run", "-exec", "echo"}, flags, []string{"github.com/madang-chat/madang/cmd/madang"})
	for range 2 { // the first run after a change prints a path that is gone when it ends
		cmd := exec.CommandContext(ctx, "go", args...)
		var stderr bytes.Buffer
		cmd.Stderr, cmd.Env = &stderr, append(os.Environ(), "CGO_ENABLED=0")
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("build madang: %w\n%s", err, &stderr)
		}
		binary := strings.TrimSpace(string(out))
		if _, err := os.Stat(binary); err == nil {
			return binary, nil
		}
	}
	return "", errors.New("go run does not keep the binary in the build cache; is GOCACHE off?")
}

// Node is a running process that listens on loopback.
type Node struct {
	mqtttest.Addresses        // of its clients
	Ops                string // address of health and metrics

	t      testing.TB
	cmd    *exec.Cmd
	output Output
	exited chan struct{}
	err    error // of the exit
}

// Start runs `madang serve --dev` on a data directory and returns when the node is ready. The end of the test stops it.
func Start(t testing.TB, binary, data string, args ...string) *Node {
	t.Helper()
	n := Launch(t, binary, data, args...)
	n.AwaitReady()
	return n
}

// StartCluster runs voters with empty data directories, and waits until all are ready.
func StartCluster(t testing.TB, binary string, count int, args ...string) (nodes []*Node) {
	t.Helper()
	var seeds []string
	for range count {
		seeds = append(seeds, porttest.Free(t))
	}
	for i, seed := range seeds {
		nodes = append(nodes, Launch(t, binary, t.TempDir(), append([]string{
			"--set", fmt.Sprint("node.name=n", i+1), "--set", "cluster.bind=" + seed,
			"--set", "cluster.join=" + strings.Join(seeds, ","), "--set", fmt.Sprint("cluster.bootstrap_expect=", count),
		}, args...)...))
	}
	for _, n := range nodes {
		n.AwaitReady()
	}
	return nodes
}

// Launch is Start without the wait, for nodes that become ready together.
func Launch(t testing.TB, binary, data string, args ...string) *Node {
	t.Helper()
	n := &Node{t: t, Ops: porttest.Free(t), exited: make(chan struct{})}
	n.MQTT, n.Web = porttest.Free(t), porttest.Free(t)
	n.cmd = exec.Command(binary, append([]string{
		"serve", "--dev", "--data-dir", data, "--set", "node.name=n1", "--set", "limits.disk_reserve=0",
		"--set", "listeners.mqtt.bind=" + n.MQTT, "--set", "listeners.web.bind=" + n.Web, "--set", "listeners.ops.bind=" + n.Ops,
	}, args...)...)
	n.cmd.Stdout, n.cmd.Stderr = &n.output, &n.output
	if err := n.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		n.err = n.cmd.Wait()
		close(n.exited)
	}()
	t.Cleanup(func() {
		_ = n.cmd.Process.Kill()
		<-n.exited
	})
	return n
}

// AwaitReady returns when the node accepts clients.
func (n *Node) AwaitReady() {
	t, binary := n.t, n.cmd.Path
	t.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	late := time.After(time.Minute)
	for !n.ready() {
		select {
		case <-tick.C:
		case <-n.exited:
			t.Fatalf("%s ended: %v\n%s", binary, n.err, &n.output)
		case <-late:
			_ = n.cmd.Process.Kill()
			<-n.exited
			t.Fatalf("%s is not ready after a minute\n%s", binary, &n.output)
		}
	}
}

func (n *Node) ready() bool {
	response, err := webtest.Client.Get("http://" + n.Ops + "/readyz")
	if err != nil {
		return false
	}
	_ = response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// Stop ends the node as an operator does.
func (n *Node) Stop() {
	n.t.Helper()
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		n.t.Fatal(err)
	}
	if <-n.exited; n.err != nil {
		n.t.Fatalf("the node ended with %v\n%s", n.err, &n.output)
	}
}

// Kill ends the node without a warning.
func (n *Node) Kill() {
	_ = n.cmd.Process.Kill()
	<-n.exited
}

// Log returns what the node has written so far.
func (n *Node) Log() string { return n.output.String() }

// Get returns a page of the node, as the user admin.
func (n *Node) Get(url string) []byte {
	n.t.Helper()
	request, err := http.NewRequestWithContext(n.t.Context(), http.MethodGet, url, http.NoBody)
	if err != nil {
		n.t.Fatal(err)
	}
	request.SetBasicAuth("admin", "x")
	response, err := webtest.Client.Do(request)
	if err != nil {
		n.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		n.t.Fatalf("GET %s: %s, %v\n%s", url, response.Status, err, body)
	}
	return body
}

// PID returns the id of the process.
func (n *Node) PID() int { return n.cmd.Process.Pid }
