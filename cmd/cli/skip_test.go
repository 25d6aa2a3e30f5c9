//go:build real

package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
	logcommand "github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

const (
	plantedText = "a planted fault"
	immuneNode  = "TEST_IMMUNE" // the variable that lets a process apply plantedText
)

// The test binary also runs as madang, so each node and each command has this fault.
func init() {
	if os.Getenv(immuneNode) != "" {
		return
	}
	storage.AfterCommand = func(c logcommand.Command) {
		if a, ok := c.(*logcommand.Append); ok && bytes.Contains(a.Tail, []byte(plantedText)) {
			panic("planted")
		}
	}
}

// sendPlanted retries a message at all addresses in turn, as an outbox does. It returns the final status.
func sendPlanted(t *testing.T, token string, addresses []string) *atomic.Int32 {
	var final atomic.Int32
	done := make(chan struct{})
	t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for i := 0; final.Load() == 0 && clock.Sleep(t.Context(), 50*time.Millisecond); i++ {
			body := strings.NewReader(`{"cid":"c1","data":{"text":"` + plantedText + `"}}`)
			url := "http://" + addresses[i%len(addresses)] + "/api/v1/rooms/r/messages"
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, url, body)
			req.Header.Set("Authorization", "Bearer "+token)
			req.Header.Set("Content-Type", "application/json")
			if resp, err := webtest.Client.Do(req); err == nil {
				_ = resp.Body.Close()
				if resp.StatusCode < http.StatusInternalServerError {
					final.Store(int32(resp.StatusCode))
				}
			}
		}
	}()
	return &final
}

// sizesOfFiles describes all files below dir.
func sizesOfFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	if err := filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == "LOCK" {
			return err
		}
		info, err := d.Info()
		if err == nil {
			all[name] = fmt.Sprint(info.Size(), info.ModTime())
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

func hasExited(p *process) bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// startWithBackup starts three nodes with a continuous backup and fixed addresses for HTTP.
func startWithBackup(t *testing.T, first surroundings) (c *crowd, backup string, addresses []string) {
	t.Helper()
	c, backup = newCrowd(t), t.TempDir()
	for i := range c.nodes {
		addresses = append(addresses, porttest.Free(t))
		c.args[i] = append(c.args[i], "--set", "backup.url="+backup, "--set", "listeners.web.bind="+addresses[i])
		c.nodes[i], first = first.start(t, c.args[i]...).node(), surroundings{}
	}
	sim.Eventually(t, "the cluster has its level and a backup", func() bool {
		leader := c.nodes[c.leader()]
		return c.status(leader).Level >= since.Skips && strings.Contains(leader.err.String(), "has a new base")
	})
	return c, backup, addresses
}

func (c *crowd) awaitSameDigest() {
	c.t.Helper()
	sim.Eventually(c.t, "the digests agree", func() bool {
		return c.digest(c.nodes[0]) == c.digest(c.nodes[1]) && c.digest(c.nodes[1]) == c.digest(c.nodes[2])
	})
}

// awaitVerifiedBackup waits until madang verify restores everything that the leader has applied so far.
func (c *crowd) awaitVerifiedBackup(backup string) {
	c.t.Helper()
	applied := c.status(c.nodes[c.leader()]).Applied
	sim.Eventually(c.t, "the backup verifies up to the last message", func() bool {
		var out strings.Builder
		var has uint64
		code := run(c.t.Context(), []string{"verify", backup}, strings.NewReader(""), &out, io.Discard)
		_, rest, _ := strings.Cut(out.String(), "applied ")
		_, _ = fmt.Sscanf(rest, "%d,", &has)
		return code == shell.ExitOK && has >= applied
	})
}

// The leader applies the command and writes it to the backup, while the other nodes fail.
func TestCrashNodeThatHasAppliedASkippedCommand(t *testing.T) {
	t.Parallel()
	c, backup, addresses := startWithBackup(t, surroundings{env: []string{immuneNode + "=1"}})
	if c.leader() != 0 {
		command(t, "x", shell.ExitOK, append([]string{"cluster", "transfer", "n0"}, asAdmin(c.nodes[0])...)...)
	}
	ann := webtest.Login(t, addresses[0], "ann", "x")
	ann.Must(t, "POST /rooms/r/messages", map[string]any{"data": "before"})
	ann.Must(t, "POST /rooms/r/messages", map[string]any{"data": plantedText})
	for _, n := range c.nodes[1:] {
		if code := n.wait(); code != shell.ExitCommand {
			t.Fatalf("exit code %d:\n%s", code, n.err)
		}
	}
	name := regexp.MustCompile(`madang cluster skip (\d+\.\d+)`).FindStringSubmatch(c.nodes[1].err.String())[1]
	command(t, "", shell.ExitOK, append([]string{"cluster", "skip", name}, c.args[1][1:]...)...)
	c.nodes[1], c.nodes[2] = startNode(t, c.args[1]...), startNode(t, c.args[2]...)
	if code := c.nodes[0].wait(); code != shell.ExitFailure {
		t.Fatalf("exit code %d:\n%s", code, c.nodes[0].err)
	}
	c.nodes[0] = startNode(t, c.args[0]...)
	c.nodes[0].says(0, "received a snapshot")
	sim.Eventually(t, "the node serves again", func() bool { return c.nodes[0].text("/readyz?leader") == "ok\n" })
	ann.Must(t, "POST /rooms/r/messages", map[string]any{"data": "afterwards"})
	if _, body := ann.Send(t, "GET /rooms/r/messages", ""); bytes.Contains(body, []byte(plantedText)) {
		t.Errorf("the node still has the message: %s", body)
	}
	c.awaitSameDigest()
	c.awaitVerifiedBackup(backup)
	c.nodes[0].stop()
	command(t, "", shell.ExitOK, append([]string{"verify"}, c.args[0][1:]...)...)
}

// TestCrashFailingCommandIsSkipped follows docs/operate/failed-command.md, while the sender keeps retrying.
func TestCrashFailingCommandIsSkipped(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/operate/failed-command.md")
	unit, unitErr := os.ReadFile("../../deploy/systemd/madang.service")
	if err := errors.Join(err, unitErr); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(unit, fmt.Appendf(nil, "\nRestartPreventExitStatus=%d\n", shell.ExitCommand)) {
		t.Error("systemd would restart the node in a loop")
	}
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllSubmatch(page, -1)
	typed := func(block int) []string {
		return regexp.MustCompile(`(?m)^[a-z].*$`).FindAllString(string(blocks[block][1]), -1)
	}

	c, backup, addresses := startWithBackup(t, surroundings{})
	ann := webtest.Login(t, addresses[c.leader()], "ann", "x")
	say := func(text string) {
		ann.Must(t, "POST /rooms/r/messages", map[string]any{"data": map[string]any{"text": text}})
	}
	const before = 20
	for i := range before {
		say(fmt.Sprint("acknowledged ", i))
	}

	refusal := sendPlanted(t, ann.Token, addresses)
	var stopped []int // The last node may stay without a leader, before it learns that the command is committed.
	sim.Eventually(t, "most nodes have exited", func() bool {
		stopped = slices.DeleteFunc([]int{0, 1, 2}, func(i int) bool { return !hasExited(c.nodes[i].process) })
		return len(stopped) >= 2
	})
	first := c.nodes[stopped[0]]
	advice := regexp.MustCompile(`Append by user "ann" in room "chat/r".*madang cluster skip (\d+\.\d+)`)
	named := advice.FindStringSubmatch(first.err.String())
	if code := first.wait(); code != shell.ExitCommand || named == nil {
		t.Fatalf("exit code %d:\n%s", code, first.err)
	}
	flags := c.args[stopped[0]][1:]
	offline := func(want int, args ...string) string {
		t.Helper()
		out, why := command(t, "", want, slices.Concat(args, flags)...)
		return out + why
	}
	files := sizesOfFiles(t, flags[1])
	for _, args := range [][]string{{"verify"}, {"cluster", "recover", "--yes"}, {"cluster", "skip", "1.1"}} {
		if why := offline(shell.ExitFailure, args...); !strings.Contains(why, named[1]) {
			t.Errorf("%s does not name the command: %s", args, why)
		}
	}
	if !maps.Equal(files, sizesOfFiles(t, flags[1])) {
		t.Error("a failed command has changed the data")
	}

	steps, next := typed(0), stopped[0]
	if len(steps) > 5 {
		t.Errorf("the manual needs %d commands", len(steps))
	}
	for _, step := range steps {
		if step != "systemctl start madang" {
			step = strings.NewReplacer("1234.2", named[1], "--config /etc/madang/madang.yaml", "").Replace(step)
			offline(shell.ExitOK, strings.Fields(step)[1:]...)
			continue
		}
		if hasExited(c.nodes[next].process) {
			c.nodes[next] = startNode(t, c.args[next]...)
		}
		next = (next + 1) % len(c.nodes)
	}
	sim.Eventually(t, "all nodes serve, and the sender has its answer", func() bool {
		for i, n := range c.nodes {
			if hasExited(n.process) && n.wait() == shell.ExitFailure { // systemd restarts it
				c.nodes[i] = startNode(t, c.args[i]...)
			}
			resp, err := webtest.Client.Get("http://" + addresses[i] + "/api/v1/connect")
			if err != nil || resp.Body.Close() != nil || resp.StatusCode != http.StatusOK {
				return false
			}
		}
		return refusal.Load() != 0
	})
	if status := refusal.Load(); status != http.StatusForbidden {
		t.Errorf("the sender gets %d", status)
	}
	ann.Addr = addresses[c.leader()]
	say("acknowledged afterwards")
	c.awaitSameDigest()
	messages := func(at string) (all []string) {
		_, body := webtest.Login(t, at, "ann", "x").Send(t, "GET /rooms/r/messages?limit=100", "")
		return regexp.MustCompile(`"seq":\d+,"n":\d+,"ts":\d+,"type":"text"|"text":"[^"]*"`).FindAllString(string(body), -1)
	}
	want := messages(ann.Addr)
	text := strings.Join(want, "")
	if strings.Count(text, "acknowledged") != before+1 || strings.Contains(text, "planted") {
		t.Errorf("the room has %q", want)
	}

	c.awaitVerifiedBackup(backup)
	for _, step := range typed(1) {
		command(t, "x", shell.ExitOK, append(strings.Fields(step)[1:], asAdmin(c.nodes[c.leader()])...)...)
	}
	hasAllowed := func(n *node) bool { return strings.Contains(n.err.String(), "accepts the skipped") }
	sim.Eventually(t, "the upgrade allows the command", func() bool { return slices.ContainsFunc(c.nodes, hasAllowed) })
	for _, n := range c.nodes {
		n.signal(syscall.SIGTERM)
	}
	for i, n := range c.nodes {
		n.wait()
		command(t, "", shell.ExitOK, append([]string{"verify"}, c.args[i][1:]...)...)
	}
	restored := nodeArgs(t.TempDir(), "--dev")
	command(t, "", shell.ExitOK, append([]string{"restore", "--at", "latest", backup}, restored[1:]...)...)
	n := startNode(t, restored...)
	sim.Eventually(t, "the restored node leads", func() bool { return c.status(n).Role == "leader" })
	if got := messages(n.at().Web); !slices.Equal(got, want) {
		t.Errorf("the restore has %q, want %q", got, want)
	}
	n.stop()
}
