//go:build real

package stock

import (
	"crypto/sha256"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// foundIn returns the first group of a pattern in a page of the manual.
func foundIn(t *testing.T, page, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "docs", page))
	m := regexp.MustCompile(pattern).FindSubmatch(text)
	if m == nil {
		t.Fatalf("%s has nothing like %s: %v", page, pattern, err)
	}
	return string(m[1])
}

// startPython runs the command of a page for a program on Paho, against a node.
func startPython(t *testing.T, n *process.Node, page, name string, env ...string) *program {
	t.Helper()
	_, port, _ := net.SplitHostPort(n.MQTT)
	file := foundIn(t, page, `(?m)^python3 (\S+/`+name+`)`)
	command := []string{"PYTHONPATH=" + root + "/bin/clients/python", "python3", filepath.Join(root, file), port}
	return startProgram(t, slices.Concat([]string{"env"}, env, command)...)
}

// startProduction starts a node without --dev. Each setting has the form key=value.
func startProduction(t *testing.T, users process.Users, settings ...string) *process.Node {
	t.Helper()
	binary := process.Build(t)
	return process.Start(t, binary, t.TempDir(), process.Production(t, binary, users, settings...)...)
}

// expectComplaint waits until each program has printed the text as an error, in any case, and then kills it.
func expectComplaint(t *testing.T, text string, programs ...*program) {
	t.Helper()
	for _, p := range programs {
		sim.Eventually(t, "the program prints "+text, func() bool {
			return strings.Contains(strings.ToLower(p.stderr.String()), text)
		})
		p.kill()
	}
}

func TestBotsOfTheManual(t *testing.T) {
	t.Parallel()
	n := startProduction(t, process.Users{"python-bot": "secret", "go-bot": "secret", "ann": "x"})
	binary := filepath.Join(t.TempDir(), "bot")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", binary, foundIn(t, "build/clients.md", `go run (\S+)`))
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	_, port, _ := net.SplitHostPort(n.MQTT)
	start := func(env ...string) []*program {
		inGo := slices.Concat([]string{"env"}, env, []string{binary, "-port", port})
		return []*program{startPython(t, n, "build/clients.md", "bot.py", env...), startProgram(t, inGo...)}
	}
	expectComplaint(t, "bad user name or password", start("MADANG_PASSWORD=wrong")...)
	expectComplaint(t, "does not exist", start()...)

	n.CreateLobby()
	bots, admin := start(), webtest.Login(t, n.Web, "admin", "x")
	sim.Eventually(t, "both bots have joined the admin", func() bool {
		return admin.Must(t, "GET /rooms/lobby", nil)["members"] == 3.0
	})
	for _, bot := range bots {
		bot.kill()
	}

	ann := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann", Password: "x"})
	ann.Say("lobby", "!ping")
	ann.Subscribe("chat/rooms/lobby/msg/text")
	start()
	got := string(ann.Next().Payload) + string(ann.Next().Payload)
	if !strings.Contains(got, "pong from Python") || !strings.Contains(got, "pong from Go") {
		t.Errorf("the bots answer %s", got)
	}
}

var bridgeUsers = process.Users{"bridge": "secret", "prober": "x", "ann": "x", "bob": "x"}

// startBridge returns once the bridge has subscribed, which shows when it copies a message into the room probe.
func startBridge(t *testing.T, n *process.Node) *program {
	t.Helper()
	bridge, admin := startPython(t, n, "start/migrate.md", "bridge.py"), webtest.Login(t, n.Web, "admin", "x")
	admin.Send(t, "POST /rooms", `{"room":"probe","kind":"public"}`)
	prober := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "prober", Password: "x"})
	sim.Eventually(t, "the bridge has subscribed", func() bool {
		prober.Publish(mqtttest.Message("chat/probe", "anyone there", 1))
		_, page := admin.Send(t, "GET /rooms/probe/messages", "")
		return strings.Contains(string(page), "anyone there")
	})
	return bridge
}

func TestBridgeOfTheManual(t *testing.T) {
	t.Parallel()
	acl := filepath.Join(t.TempDir(), "acl")
	if err := os.WriteFile(acl, []byte(foundIn(t, "start/migrate.md", "(?s)```\n(pattern .*?)```")), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startProduction(t, bridgeUsers, "auth.acl_file="+acl)
	n.CreateLobby()
	bridge := startBridge(t, n)
	reader := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "bob", Password: "x"})
	reader.Subscribe("chat/rooms/lobby/msg/text")
	old, seen := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann", Password: "x"}), map[string]bool{}
	for round := range 2 {
		text := fmt.Sprint("안녕 ", round)
		old.Publish(mqtttest.Message("chat/lobby", text, 1))
		if round == 1 {
			startPython(t, n, "start/migrate.md", "bridge.py")
		}
		for !seen[text] { // The kill can make the bridge repeat the first message.
			e := chat.Parse(t, reader.Next())
			seen[e.Text()] = true
		}
		bridge.kill()
	}
}

func TestBridgeSaysWhyItCannotStart(t *testing.T) {
	t.Parallel()
	n := startProduction(t, process.Users{"bridge": "secret"})
	expectComplaint(t, "bad user name", startPython(t, n, "start/migrate.md", "bridge.py", "MADANG_PASSWORD=wrong"))
	expectComplaint(t, "auth.acl_file", startPython(t, n, "start/migrate.md", "bridge.py"))
}

// Without --dev a message creates no room, so the node refuses the copy.
func TestBridgeKeepsARefusedMessage(t *testing.T) {
	t.Parallel()
	acl := filepath.Join(t.TempDir(), "acl")
	if err := os.WriteFile(acl, []byte("pattern readwrite chat/+\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startProduction(t, bridgeUsers, "auth.acl_file="+acl)
	bridge, admin := startBridge(t, n), webtest.Login(t, n.Web, "admin", "x")
	awaitText := func(route, text string) {
		sim.Eventually(t, route+" has "+text, func() bool {
			_, body := admin.Send(t, route, "")
			return strings.Contains(string(body), text)
		})
	}
	create := func(room string) { admin.Send(t, "POST /rooms", fmt.Sprintf(`{"room":%q,"kind":"public"}`, room)) }
	old := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann", Password: "x"})
	for _, name := range []string{"attic", "로비", "probe"} {
		old.Publish(mqtttest.Message("chat/"+name, "hello "+name, 1))
	}
	awaitText("GET /rooms/probe/messages", "hello probe")
	bridge.kill()

	korean := fmt.Sprintf("topic-%.8x", sha256.Sum256([]byte("로비")))
	create("attic")
	create(korean)
	startPython(t, n, "start/migrate.md", "bridge.py")
	awaitText("GET /rooms/attic/messages", "hello attic")
	awaitText("GET /rooms/"+korean+"/messages", "hello ")
}
