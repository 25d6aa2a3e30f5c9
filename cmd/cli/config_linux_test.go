package cli

import (
	"bufio"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/tool"
)

func TestCheckNamesItsFileOnATerminal(t *testing.T) {
	o, data := newOperator(t), t.TempDir()
	rewrite(t, o.installedConfig, "node:\n  data_dir: "+data+"\n")
	for command, want := range map[string]string{
		"config --check":                    o.installedConfig + " is valid",
		"config --check --data-dir " + data: "no file was read",
	} {
		screen, terminal := tool.OpenTerminal(t)
		if code := o.Run(t.Context(), strings.Fields(command), terminal, terminal, t.Output()); code != shell.ExitOK {
			t.Fatalf("%s exits with %d", command, code)
		}
		terminal.Close()
		if line, _ := bufio.NewReader(screen).ReadString('\n'); !strings.Contains(line, want) {
			t.Errorf("%s prints %q, want %q", command, line, want)
		}
	}
}
