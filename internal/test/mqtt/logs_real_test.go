//go:build real

package mqtt

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/tool"
)

// TestLogAnswersTheQuestionsOfTheManual runs the commands of docs/operate/logs.md on the log of a node.
func TestLogAnswersTheQuestionsOfTheManual(t *testing.T) {
	t.Parallel()
	tool.Find(t, "jq")
	dir := t.TempDir()
	sim.Always(t, func(t *testing.T) {
		log, o := jsonLog(t, "limits.messages_per_second=5")
		now := clock.Now()
		sim.Sleep(t, time.Date(now.Year(), now.Month(), now.Day()+1, 14, 0, 0, 0, now.Location()).Sub(now))
		n := testcluster.Start(t, o)
		v5 := mqtttest.Flavour{Version: mqtttest.V5}
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "alice", ClientID: "phone"})
		alice.Say("lobby", "hello")
		chat.MustRequest(t, n, chat.Login(t, n, "root"), "POST /rooms/lobby/mute", `{"user":"alice"}`)
		for range 5 {
			alice.Publish(mqtttest.Message(chat.SendTopic("lobby"), "a private text", 1))
		}
		slow := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "sam", ClientID: "tablet", Manual: true, ReceiveMaximum: 1})
		slow.Subscribe(chat.MsgFilter("lobby"))
		flooder := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "mallory", ClientID: "bot"})
		for i := range 60 {
			flooder.Say("lobby", fmt.Sprint("a private text ", i))
		}
		sim.Sleep(t, 10*time.Second)
		expectLines(t, log, 1, "event", "client.throttled.end", "user", "chat/mallory")
		slow.Cut()
		flooder.Disconnect()
		expectLines(t, log, 1, "event", "client.slow.end", "user", "chat/sam")
		expectLines(t, log, 1, "event", "client.disconnected", "user", "chat/sam", "reason", "lost")
		expectLines(t, log, 1, "event", "client.disconnected", "user", "chat/mallory", "reason", "client", "received", "60")
		expectLines(t, log, 1, "event", "client.connected", "user", "chat/alice", "listener", "mqtt", "protocol", "5", "resumed", "false")
		if strings.Contains(log.String(), "a private text") {
			t.Error("the log has a payload")
		}
		if err := os.WriteFile(filepath.Join(dir, "madang.log"), []byte(log.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	})
	manual, err := os.ReadFile("../../../docs/operate/logs.md")
	if err != nil {
		t.Fatal(err)
	}
	commands := regexp.MustCompile(`(?m)^jq .*$`).FindAllString(string(manual), -1)
	answers := []string{`request.refused publish lobby muted`, `1 chat/mallory bot limits.messages_per_second`, `chat/sam tablet [1-9]\d*`}
	if len(commands) != len(answers) {
		t.Fatalf("the manual has %d commands", len(commands))
	}
	for i, command := range commands {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || !regexp.MustCompile(`^ *`+answers[i]+`\n$`).Match(out) {
			t.Errorf("%s\nprints %s (%v), want %s", command, out, err, answers[i])
		}
	}
}
