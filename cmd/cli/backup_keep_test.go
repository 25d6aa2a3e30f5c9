//go:build real

package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestBackupSeriesAndStdout(t *testing.T) {
	t.Parallel()
	n, dir := startNode(t, nodeArgs(t.TempDir(), "--dev")...), t.TempDir()
	ann := webtest.Login(t, n.at().Web, "ann", "x")
	var file struct{ ID string }
	if _, answer := ann.Send(t, "POST /rooms/r/files?name=a.txt", "bytes", "Content-Type: text/plain"); json.Unmarshal(answer, &file) != nil {
		t.Fatalf("upload: %s", answer)
	}
	ann.Must(t, "POST /rooms/r/messages", map[string]any{"files": []string{file.ID}})
	backUp := func(args ...string) string {
		out, _ := command(t, "x\n", shell.ExitOK, append(append([]string{"backup"}, args...), asAdmin(n)...)...)
		return out
	}
	oldest, older := dir+"/madang-20200101T030000Z.backup", dir+"/madang-20200102T030000Z.backup"
	backUp(oldest)
	backUp(older)
	if err := os.WriteFile(dir+"/piped", []byte(backUp("-")), 0o600); err != nil {
		t.Fatal(err)
	}
	said := backUp(dir, "--keep=2")
	left, _ := filepath.Glob(dir + "/*")
	if len(left) != 5 || left[0] != older {
		t.Fatalf("want two backups with their files, and the piped one: %q", left)
	}
	manifest, _ := os.ReadFile(left[2])
	if !strings.HasPrefix(said, fmt.Sprintf("%s: %d bytes,", left[2], len(manifest))) {
		t.Errorf("the file has %d bytes, but the command says %q", len(manifest), said)
	}
	copies, _ := filepath.Glob(dir + "/*.files/[0-9a-f][0-9a-f]/*")
	if len(copies) != 2 {
		t.Fatalf("copies: %q", copies)
	}
	first, _ := os.Stat(copies[0])
	if second, _ := os.Stat(copies[1]); !os.SameFile(first, second) {
		t.Error("the backups do not share the uploaded file")
	}
	command(t, "", shell.ExitOK, "verify", left[2])
	command(t, "", shell.ExitOK, "verify", dir+"/piped")
}
