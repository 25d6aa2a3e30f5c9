package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/node/alert"
)

// TestRemediesAreCommands checks each remedy against the commands of the program, and against the manual.
func TestRemediesAreCommands(t *testing.T) {
	page, err := os.ReadFile("../../docs/operate/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	ofSystem := regexp.MustCompile(`^(systemctl (start|reload) madang|systemctl start systemd-journald|` +
		`journalctl (-k|-u madang) -n \d+|df -h|timedatectl)$`)
	for _, name := range alert.Names() {
		remedy := alert.Alert{Name: name, Node: "NODE"}.Remedy()
		if !strings.Contains(string(page), "| `"+name+"` |") || !strings.Contains(string(page), "`"+remedy+"`") {
			t.Errorf("the manual lacks %s or its remedy %q", name, remedy)
		}
		if ofSystem.MatchString(remedy) {
			continue
		}
		cmd, args, err := Program{}.newRootCommand().Find(strings.Fields(strings.TrimPrefix(remedy, "madang ")))
		if err == nil {
			err = cmd.ParseFlags(args)
		}
		if err == nil {
			err = cmd.ValidateArgs(cmd.Flags().Args())
		}
		if err != nil || cmd.HasSubCommands() {
			t.Errorf("%s: %q is no command: %v", name, remedy, err)
		}
	}
}
