//go:build real && unix

package cli

import (
	"os"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

func TestLoginAndLogoutOnNode(t *testing.T) {
	o, web := newOperator(t), startNode(t, nodeArgs(t.TempDir(), "--dev")...).at().Web
	rewrite(t, o.installedConfig, "listeners: {web: {bind: '"+web+"'}}\nauth: {admins: [admin]}\n")
	o.expect("cluster status", shell.ExitUsage, "madang login")
	var files []string
	for range 2 {
		o.expect("login", shell.ExitOK, o.loginFile)
		o.expect("cluster status", shell.ExitOK, "Using http://"+web+" as admin")
		content, err := os.ReadFile(o.loginFile)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, string(content))
	}
	if info, _ := os.Stat(o.loginFile); info.Mode().Perm() != 0o600 {
		t.Errorf("the file has the mode %v", info.Mode())
	}
	o.expect("logout", shell.ExitOK, "Logged out")
	o.expect("logout", shell.ExitOK, "No login")
	for _, content := range files { // The second login has ended the first one.
		rewrite(t, o.loginFile, content)
		o.expect("cluster status", shell.ExitFailure, "it has ended; run `madang login`")
		o.expect("logout", shell.ExitOK, "Logged out")
	}
	rewrite(t, o.loginFile, "{")
	o.expect("cluster status", shell.ExitUsage, "cannot read the login")
	o.expect("login", shell.ExitOK, o.loginFile)
}
