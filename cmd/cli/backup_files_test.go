//go:build real

package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestBackupHasUploadedFiles(t *testing.T) {
	t.Parallel()
	const content = "the bytes of a file"
	base := t.TempDir()
	old := startNode(t, nodeArgs(base+"/old", "--dev")...)
	ann := webtest.Login(t, old.at().Web, "ann", "x")
	var file struct{ ID string }
	if _, answer := ann.Send(t, "POST /rooms/r/files?name=a.txt", content, "Content-Type: text/plain"); json.Unmarshal(answer, &file) != nil || file.ID == "" {
		t.Fatalf("upload: %s", answer)
	}
	if status, answer := ann.Send(t, "POST /rooms/r/messages", `{"files":["`+file.ID+`"]}`); status >= 300 {
		t.Fatalf("message: %s", answer)
	}
	expect := func(code int, want string, args ...string) {
		t.Helper()
		if out, why := command(t, "x\n", code, args...); !strings.Contains(out+why, want) {
			t.Errorf("%q lacks %q: %s%s", args, want, out, why)
		}
	}
	first, second := base+"/first", base+"/second"
	shared := "--files=" + first + ".files"
	expect(shell.ExitOK, "files  1, 1 copied\n", append([]string{"backup", first}, asAdmin(old)...)...)
	expect(shell.ExitOK, "files  1\n", append([]string{"backup", second, shared}, asAdmin(old)...)...)
	old.stop()
	expect(shell.ExitOK, "files  1\nok\n", "verify", first)
	expect(shell.ExitFailure, "is missing: file "+file.ID, "verify", second)

	args := nodeArgs(base+"/new", "--dev")
	expect(shell.ExitFailure, "--files", append([]string{"restore", second}, args[1:]...)...)
	expect(shell.ExitOK, "restored", append([]string{"restore", second, shared}, args[1:]...)...)
	n := startNode(t, args...)
	if _, got := webtest.Login(t, n.at().Web, "ann", "x").Send(t, "GET /rooms/r/files/"+file.ID, ""); string(got) != content {
		t.Errorf("after the restore: %s", got)
	}

	for _, dir := range []string{first + ".files", base + "/old/files"} {
		copies, _ := filepath.Glob(dir + "/[0-9a-f][0-9a-f]/*")
		if len(copies) != 1 || os.WriteFile(copies[0], []byte(strings.ToUpper(content)), 0o600) != nil {
			t.Fatalf("cannot damage %q", copies)
		}
	}
	damaged := "is damaged: file " + file.ID
	expect(shell.ExitFailure, damaged, "verify", first)
	expect(shell.ExitFailure, damaged, "verify", "--data-dir", base+"/old")
	expect(shell.ExitFailure, damaged, append([]string{"restore", first}, nodeArgs(base+"/third", "--dev")[1:]...)...)
	expect(shell.ExitFailure, "is missing: file "+file.ID, "verify", "--data-dir", base+"/third")

	if err := os.RemoveAll(base + "/old/files"); err != nil {
		t.Fatal(err)
	}
	expect(shell.ExitFailure, "is missing: file "+file.ID, "verify", "--data-dir", base+"/old")
}
