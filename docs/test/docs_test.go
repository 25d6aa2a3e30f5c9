//go:build unix && real

// Package docs_test runs what the documents tell people to type.
package docs_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/tool"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

const patience = 2 * time.Minute

// command is one line behind a "$ " in a console block, and the output shown below it; "…" stands for anything in a
// line, and a line "[…]" for omitted lines. It can also be a JavaScript program, whose comments behind console.log
// show the output.
type command struct {
	line   int
	text   string
	want   []string
	script bool
}

// commands returns the console and js blocks of a document.
func commands(t *testing.T, file string) (blocks [][]command) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var block []command
	inside := ""
	for i, l := range strings.Split(string(b), "\n") {
		switch {
		case inside == "" && (l == "```console" || l == "```js"):
			inside = l[len("```"):]
			if inside == "js" {
				block = []command{{line: i + 1, script: true}}
			}
		case l == "```" && inside != "":
			blocks, block, inside = append(blocks, block), nil, ""
		case inside == "js":
			block[0].text += l + "\n"
			if _, shown, ok := strings.Cut(l, "); // "); ok && strings.Contains(l, "console.log(") {
				block[0].want = append(block[0].want, shown)
			}
		case inside == "console" && strings.HasPrefix(l, "$ "):
			block = append(block, command{line: i + 1, text: l[2:]})
		case inside == "console":
			last := &block[len(block)-1]
			last.want = append(last.want, l)
		}
	}
	return blocks
}

// lines reads a stream in the background.
func lines(r io.Reader) <-chan string {
	out := make(chan string, 1000)
	go func() {
		defer close(out)
		for s := bufio.NewScanner(r); s.Scan(); {
			out <- s.Text()
		}
	}()
	return out
}

// next returns the next line that f takes.
func next(t *testing.T, from <-chan string, what string, f func(string) bool) string {
	t.Helper()
	deadline := time.After(patience)
	for {
		select {
		case l, ok := <-from:
			if !ok {
				t.Fatalf("the output ended before %s", what)
			}
			if f(l) {
				return l
			}
		case <-deadline:
			t.Fatalf("nothing within %v: %s", patience, what)
		}
	}
}

// start runs a command in its own process group until the test ends, and returns what it prints.
func start(t *testing.T, dir string, name string, args ...string) (io.Writer, <-chan string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setpgid: true}
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	all := lines(out)
	t.Cleanup(func() {
		_ = in.Close()
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM)
		for range all { //nolint:revive // until it has ended
		}
		_ = cmd.Wait()
	})
	return in, all
}

// startShell starts a shell that finds the built program as madang.
func startShell(t *testing.T, root string) (io.Writer, <-chan string) {
	t.Helper()
	return start(t, root, "env", pathWithMadang(root), "bash")
}

func pathWithMadang(root string) string {
	return "PATH=" + filepath.Join(root, "bin") + ":" + os.Getenv("PATH")
}

// matches reports whether a line is what the document shows.
func matches(want, got string) bool {
	parts := strings.Split(want, "…")
	for i := range parts {
		parts[i] = regexp.QuoteMeta(parts[i])
	}
	return regexp.MustCompile("^" + strings.Join(parts, ".*") + "$").MatchString(got)
}

// isBuilt keeps make from building again.
const isBuilt = "--old-file=build"

var build = sync.OnceValues(func() ([]byte, error) { return exec.Command("make", "-C", "..", "build").CombinedOutput() })

// built returns the root of the tree, after make build has run there.
func built(t *testing.T) string {
	t.Helper()
	if out, err := build(); err != nil {
		t.Fatalf("make build: %v\n%s", err, out)
	}
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// node starts the node that the README's make run starts, on free ports and with data of its own, and returns the root
// of the tree and what the banner says of an address.
func node(t *testing.T) (root string, address func(what string) string) {
	t.Helper()
	root = built(t)
	_, banner := start(t, root, "make", isBuilt, "run", "ARGS=--data-dir "+t.TempDir()+freePorts)
	return root, func(what string) string { return addressIn(t, banner, what) }
}

// freePorts are the arguments with which a node chooses its ports.
const freePorts = " --set listeners.mqtt.bind=127.0.0.1:0 --set listeners.web.bind=127.0.0.1:0 --set listeners.ops.bind=127.0.0.1:0"

// addressIn reads the banner of a node up to the line about a listener, and returns its address.
func addressIn(t *testing.T, banner <-chan string, what string) string {
	t.Helper()
	l := next(t, banner, what, func(l string) bool { return strings.HasPrefix(strings.TrimSpace(l), what+"  ") })
	return regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(l)
}

// pages that one node is not enough for, or whose commands take long. All others are followed to the letter.
var special = map[string]func(t *testing.T, file string){
	"operate/operations.md":    followCluster,
	"reference/performance.md": measure,
	"build/auth-http.md":       followHTTPLogin,
	"operate/backup.md":        followBackup,
	"operate/restore.md":       followBackup,
	"operate/scaling.md":       followScaling,
	"operate/install.md":       followInstallation,
}

// TestCommandsOfPages runs the commands of the README and the pages, and compares their output.
// Ports and the directory of the data are the test's own.
func TestCommandsOfPages(t *testing.T) {
	files, err := filepath.Glob("*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range append(files, "../README.md") {
		if len(commands(t, file)) == 0 {
			continue
		}
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			for _, program := range []string{"bash", "make", "curl", "mosquitto_sub"} {
				tool.Find(t, program)
			}
			if run := special[file]; run != nil {
				run(t, file)
				return
			}
			follow(t, file)
			if isTutorial(file) {
				t.Run("production", func(t *testing.T) { followInProduction(t, file) })
			}
		})
	}
}

// measure runs the commands of the page about performance with small figures.
func measure(t *testing.T, file string) {
	root, address := node(t)
	mqtt := address("MQTT")
	port := mqtt[strings.LastIndexByte(mqtt, ':')+1:]
	short := map[string]string{
		"room": " -c 5 -d 100ms --warmup 10ms", "rooms": " --rooms 3 -d 100ms --warmup 10ms", "offline": " -c 3 -L 10",
		"messenger": " -c 12 -d 100ms --warmup 10ms",
	}
	for _, block := range commands(t, file) {
		for _, c := range block {
			text, _, _ := strings.Cut(c.text, " #")
			text = strings.TrimSpace(strings.Replace(text, ` --pid "$(pidof madang)"`, "", 1))
			if rest, ok := strings.CutPrefix(text, "madang bench "); ok {
				scenario, _, _ := strings.Cut(rest, " ")
				text = "bin/madang bench " + rest + " -p " + port + short[scenario]
			} else {
				text = strings.Replace(text, "make ", "make -n ", 1) // twenty minutes otherwise
			}
			cmd := exec.CommandContext(t.Context(), "bash", "-c", text)
			cmd.Dir = root
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%s:%d: %s: %v\n%s", file, c.line, text, err, out)
			}
		}
	}
}

// followCluster runs the commands of a page on three nodes, which have a loopback network of their own. A
// replica joins them after the first block.
func followCluster(t *testing.T, file string) {
	const network = "127.88.77."
	root := built(t)
	run := func(n, args string) <-chan string {
		_, out := start(t, root, "make", isBuilt, "node", "N="+n, "NET="+network, "ARGS=--data-dir "+t.TempDir()+args)
		return out
	}
	banners := []<-chan string{run("3", ""), run("1", ""), run("2", "")}
	shell, out := startShell(t, root)
	local := strings.NewReplacer("127.0.0.", network)
	nodes := 3
	for i, block := range commands(t, file) {
		if i == 1 { // the block before it is the fourth node's
			nodes = 4
			banners = append(banners, run("4", " --set node.role=replica"))
		}
		for _, b := range banners {
			next(t, b, "banner", func(l string) bool { return strings.Contains(l, "mosquitto_pub") })
		}
		banners = nil
		for _, c := range block {
			// A person types more slowly than the nodes elect a leader and exchange their status.
			sim.Eventually(t, "the cluster is stable before "+c.text, func() bool { return isStable(t, network, nodes) })
			for i := range c.want {
				c.want[i] = local.Replace(c.want[i])
			}
			typed := local.Replace(c.text)
			if strings.HasPrefix(typed, "madang cluster status") {
				typed += " | sort" // the nodes join in any order
			}
			ask(t, shell, out, nil, file, c, typed)
		}
	}
}

// isStable reports whether all nodes are at the newest level, see each other without clients, and have the same leader. The leader
// must not be draining, since it would then hand over leadership.
func isStable(t *testing.T, network string, nodes int) bool {
	t.Helper()
	leaders := map[string]bool{}
	for i := range nodes {
		resp, err := webtest.Client.Get(fmt.Sprintf("http://%s%d:8081/cluster", network, i+1))
		if err != nil {
			t.Fatal(err)
		}
		var s api.ClusterStatus
		err = json.NewDecoder(resp.Body).Decode(&s)
		_ = resp.Body.Close()
		if err != nil || s.Leader == "" || s.Level < since.Newest || len(s.Nodes) != nodes {
			return false
		}
		for _, n := range s.Nodes {
			if !n.Up || n.Connections > 0 || n.Draining && n.Node == s.Leader {
				return false
			}
		}
		leaders[s.Leader] = true
	}
	return len(leaders) == 1
}

// ask types a command into a shell and compares what it prints with what the document shows; what it does not print is
// looked for in what a subscriber prints that stays, if there is one.
func ask(t *testing.T, shell io.Writer, out, reader <-chan string, file string, c command, typed string) {
	t.Helper()
	const end = "--- end of the command, code"
	if _, err := fmt.Fprintf(shell, "%s\necho '%s' $?\n", typed, end); err != nil {
		t.Fatal(err)
	}
	var got []string
	next(t, out, "the end of "+typed, func(l string) bool {
		code, ended := strings.CutPrefix(l, end)
		if ended && code != " 0" {
			t.Errorf("%s:%d: code%s: %s", file, c.line, code, c.text)
		}
		if !ended {
			got = append(got, l)
		}
		return ended
	})
	c.want, got = dropOmitted(c.want, got)
	for i, want := range c.want {
		line := ""
		switch {
		case i < len(got):
			line = got[i]
		case reader != nil:
			line = next(t, reader, want, func(l string) bool { return !strings.HasPrefix(l, "Client ") })
		}
		if !matches(want, line) {
			t.Errorf("%s:%d: %s\ngot  %s\nwant %s", file, c.line, c.text, line, want)
		}
	}
	if len(got) > len(c.want) {
		t.Errorf("%s:%d: more output than shown: %q", file, c.line, got[len(c.want):])
	}
}

// dropOmitted removes each "[…]" from the shown lines, and from the output the lines that it stands for.
func dropOmitted(shown, output []string) (want, got []string) {
	for i, line := range shown {
		if line == "[…]" {
			for len(output) > 0 && (i+1 == len(shown) || !matches(shown[i+1], output[0])) {
				output = output[1:]
			}
			continue
		}
		want = append(want, line)
		if len(output) > 0 {
			got, output = append(got, output[0]), output[1:]
		}
	}
	return want, append(got, output...)
}

// follow runs the commands and programs of a page on the node of make run.
func follow(t *testing.T, file string) {
	root, address := node(t)
	followAt(t, root, file, address("MQTT"), address("HTTP API"))
}

// followAt runs the commands and programs of a page on the node with these addresses.
func followAt(t *testing.T, root, file, mqtt, web string) {
	port := mqtt[strings.LastIndexByte(mqtt, ':')+1:]
	local := strings.NewReplacer("127.0.0.1:8080", web, "-h 127.0.0.1", "-h 127.0.0.1 -p "+port,
		"madang pub", "madang pub -p "+port, "madang sub", "madang sub -p "+port,
		"madang bench room", "madang bench room -p "+port)

	shell, out := startShell(t, root)
	for _, block := range commands(t, file) {
		var reader <-chan string // the output of a subscriber that stays
		for _, c := range block {
			typed := local.Replace(c.text)
			if c.script {
				script(t, root, filepath.Base(file), c, typed)
				continue
			}
			if strings.HasPrefix(typed, "curl -sN ") { // a stream, which the reader stops with Ctrl-C
				_, stream := start(t, root, "bash", "-c", "exec "+typed)
				for _, want := range c.want {
					next(t, stream, want, func(l string) bool { return matches(want, l) })
				}
				continue
			}
			exits := strings.Contains(typed, "-C") || strings.HasSuffix(typed, "-E")
			if strings.HasPrefix(typed, "mosquitto_sub") && !exits {
				_, reader = start(t, root, "bash", "-c", "exec stdbuf -oL "+typed+" -d")
				next(t, reader, "SUBACK", func(l string) bool { return strings.HasPrefix(l, "Subscribed") })
				continue
			}
			ask(t, shell, out, reader, filepath.Base(file), c, typed)
		}
	}
}

// script runs a program in Node until it has printed what the document shows.
func script(t *testing.T, root, file string, c command, text string) {
	t.Helper()
	dir := filepath.Join(root, "testdata", "mqttjs")
	if _, err := os.Stat(filepath.Join(dir, "node_modules", "mqtt")); err != nil {
		tool.Missing(t, "the npm packages are not installed: run make deps")
	}
	if len(c.want) == 0 {
		t.Fatalf("%s:%d: no output is shown", file, c.line)
	}
	_, out := start(t, dir, "env", pathWithMadang(root), "node", "--input-type=module", "--eval", text)
	for _, want := range c.want {
		next(t, out, want, func(l string) bool { return matches(want, l) })
	}
}
