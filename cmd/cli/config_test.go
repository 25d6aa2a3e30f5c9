package cli

import (
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

func TestCheckPrintsOnlyFaultsToAPipe(t *testing.T) {
	o, data := newOperator(t), t.TempDir()
	expectSilence := func(line string) {
		t.Helper()
		if out := o.expect(line, shell.ExitOK, ""); out != "" {
			t.Errorf("%s prints %q", line, out)
		}
	}
	rewrite(t, o.installedConfig, "node:\n  data_dir: "+data+"\n")
	expectSilence("config --check")
	rewrite(t, o.installedConfig, "limits: {message: lots}\n")
	o.expect("config --check", shell.ExitConfig, o.installedConfig+":1")
	expectSilence("config --check --data-dir " + data)
	t.Setenv("MADANG_NODE__DATA_DIR", data)
	expectSilence("config --check")
}
