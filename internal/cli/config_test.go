package cli

import (
	"testing"

	"github.com/madang-chat/madang/internal/cli/shell"
)

func TestCheckNamesItsFile(t *testing.T) {
	o, data := newOperator(t), t.TempDir()
	rewrite(t, o.installedConfig, "node:\n  data_dir: "+data+"\n")
	o.expect("config --check", shell.ExitOK, o.installedConfig+" is valid")
	rewrite(t, o.installedConfig, "limits: {message: lots}\n")
	o.expect("config --check", shell.ExitConfig, o.installedConfig+":1")
	o.expect("config --check --data-dir "+data, shell.ExitOK, "no file was read")
	t.Setenv("MADANG_NODE__DATA_DIR", data)
	o.expect("config --check", shell.ExitOK, "no file was read")
}
