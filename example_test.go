//go:build real && unix

package madang_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const exampleDir = "examples/hooks"

// buildExample builds the example module in a workspace with this one. So it needs no copy of the requirements, and
// the build cache already has all other packages.
func buildExample(t *testing.T, name string) string {
	t.Helper()
	root, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	binary := filepath.Join(dir, "hooks")
	for _, args := range [][]string{
		{"work", "init", root, filepath.Join(root, exampleDir)},
		{"build", "-ldflags=-s", "-o", binary, name},
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "CGO_ENABLED=0", "GOWORK="+filepath.Join(dir, "go.work"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", args[0], err, out)
		}
	}
	return binary
}

func TestExample(t *testing.T) {
	t.Setenv("PASSWORD_ANN", "first")
	t.Setenv("PASSWORD_BOB", "second")
	binary := buildExample(t, "example.com/hooks")
	check := exec.CommandContext(t.Context(), binary, "config", "--check", "--set", "listeners.mqtt.bind=0.0.0.0:1883",
		"--set", "node.accept_risks=clear_passwords")
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("the login hook does not count as authentication: %v\n%s", err, out)
	}
	n := process.Start(t, binary, t.TempDir(), "--dev=false")
	defer n.Stop()

	ann := webtest.Login(t, n.Web, "ann", "first")
	ann.Must(t, "POST /rooms", map[string]any{"room": "club", "kind": "public"})
	o := mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", Password: "first"}
	if c, _ := mqtttest.TryDial(t, n.Addresses, o); c == nil || c.Connack.ReasonCode != 0x86 {
		t.Error("a wrong password is not refused")
	}
	o.Password = "second"
	bob := mqtttest.Dial(t, n.Addresses, o)
	bob.Subscribe("chat/rooms/club/msg/#")
	expect := func(parts ...string) {
		t.Helper()
		got := string(bob.Next().Payload)
		for _, part := range parts {
			if !strings.Contains(got, part) {
				t.Errorf("%s lacks %s", got, part)
			}
		}
	}

	refusal, _ := bob.TryPublish(mqtttest.Message("chat/rooms/club/send", "see https://example.com", 1))
	if got := refusal.Properties.ReasonString; got != "No links, please." {
		t.Errorf("PUBACK has the reason %q", got)
	}
	bob.Say("club", "what the Heck")
	expect(`"name":"Bob Kim"`, `"text":"what the ***"`)
	status, answer := ann.Send(t, "POST /rooms/club/messages", `{"data":{"text":"https:\/\/example.com"}}`)
	if status != http.StatusForbidden || !strings.Contains(string(answer), "No links, please.") {
		t.Errorf("a link by HTTP: %d %s", status, answer)
	}
	ann.Send(t, "POST /rooms/club/messages", `{"data":{"text":"darn it"}}`)
	expect(`"name":"Ann Lee"`, `"text":"*** it"`)
}

func TestBotOfTheManual(t *testing.T) {
	source := readFile(t, exampleDir+"/bot/main.go")
	if strings.Count(source, "\n") > 40 || !strings.Contains(readFile(t, "docs/build/go.md"), "```go\n"+source+"```\n") {
		t.Error("docs/build/go.md must show the bot as it is, in at most 40 lines")
	}
	binary := buildExample(t, "example.com/hooks/bot")
	n := process.Start(t, binary, t.TempDir(), process.Production(t, binary, process.Users{"ann": "x"})...)
	defer n.Stop()
	n.CreateLobby()
	ann := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann", Password: "x"})
	ann.Subscribe("chat/rooms/lobby/msg/#")
	ann.Say("lobby", "!ping")
	ann.Next()
	if got := string(ann.Next().Payload); !strings.Contains(got, `"reply_to":1,"data":{"text":"pong"}`) {
		t.Errorf("the bot answers %s", got)
	}
}

func TestHostOnThreeNodes(t *testing.T) {
	source := readFile(t, exampleDir+"/host/main.go")
	page := readFile(t, "docs/build/hooks.md")
	if strings.Count(source, "\n") > 80 || !strings.Contains(page, "```go\n"+source+"```\n") {
		t.Error("docs/build/hooks.md must show the host as it is, in at most 80 lines")
	}
	binary := buildExample(t, "example.com/hooks/host")
	users := process.Users{"early": "x", "user0": "x", "user1": "x", "user2": "x", "ann": "x"}
	nodes := process.StartCluster(t, binary, 3, process.Production(t, binary, users)...)
	mqtttest.Dial(t, nodes[0].Addresses, mqtttest.Options{User: "early", Password: "x"})
	sim.Eventually(t, "the host logs that the lobby is missing", func() bool {
		return strings.Contains(nodes[0].Log()+nodes[1].Log()+nodes[2].Log(), "no greeting in lobby")
	})
	nodes[0].CreateLobby()
	admin := webtest.Login(t, nodes[0].Web, "admin", "x")
	for i, n := range nodes {
		guest := mqtttest.Dial(t, n.Addresses, mqtttest.Options{})
		sim.Eventually(t, "the node admits guests to the lobby", func() bool {
			return guest.SubscribeAs(nil, mqtttest.Filter{Filter: "chat/rooms/lobby/msg/text"}).ReasonCodes[0] == 0
		})
		status, answer := webtest.Caller{Addr: n.Web}.Send(t, "POST /auth/guest", `{"name":"Ann"}`)
		if status != http.StatusForbidden || !strings.Contains(string(answer), "belongs to our staff") {
			t.Errorf("a guest with the name of the staff: %d %s", status, answer)
		}

		name := fmt.Sprint("user", i)
		o := mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: name, Password: "x"}
		user := mqtttest.Dial(t, n.Addresses, o)
		for !strings.Contains(string(guest.Next().Payload), "Welcome, "+name+"!") {
			t.Log("the guest gets an earlier message")
		}
		seq := chat.UserProperty(user.Say("lobby", "oops"), "seq")
		refusal, _ := user.TryPublish(mqtttest.Message("chat/rooms/lobby/send/delete", `{"target":`+seq+`,"data":{}}`, 1))
		if got := refusal.Properties.ReasonString; got != "Ask an admin to delete it." {
			t.Errorf("a deletion gets the reason %q", got)
		}
		admin.Must(t, "DELETE /rooms/lobby/messages/"+seq, nil)
	}
	ann := mqtttest.Dial(t, nodes[2].Addresses, mqtttest.Options{User: "ann", Password: "x"})
	ann.Subscribe("$last/1/chat/rooms/staff/msg/text")
	if got := string(ann.Next().Payload); !strings.Contains(got, "Welcome, ann!") {
		t.Errorf("the private room has %s", got)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestManualShowsTheExample(t *testing.T) {
	source := readFile(t, exampleDir+"/main.go")
	if lines := strings.Count(source, "\n"); lines >= 60 {
		t.Errorf("the example has %d lines; keep it below 60", lines)
	}
	if !strings.Contains(readFile(t, "docs/build/go.md"), "```go\n"+source+"```\n") {
		t.Errorf("docs/build/go.md must show %s/main.go as it is", exampleDir)
	}
}

// go install refuses a module with a replace directive.
func TestModuleHasNoReplace(t *testing.T) {
	if strings.Contains(readFile(t, "go.mod"), "=>") {
		t.Error("go.mod must not replace a module")
	}
}
