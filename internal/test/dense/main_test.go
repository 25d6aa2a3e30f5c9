//go:build real

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/tool"
)

// denseFile has each dense form once.
var denseFile = goFile("if n = 1; a {}", "x = a && b || c", "// "+strings.Repeat("long ", 24)+"line")

// reportOf returns the report for a file that has the lines of denseFile as new lines.
func reportOf(file string) string {
	return fmt.Sprintf("%[1]s:3: %[2]s\n%[1]s:4: %[3]s\n%[1]s:5: %[4]s\n", file, adviceHeader, adviceMixed, adviceLong)
}

func mustGit(t *testing.T, args ...string) {
	t.Helper()
	if _, err := git(args...); err != nil {
		t.Fatalf("git %v: %v", args, err)
	}
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func commitAll(t *testing.T) {
	t.Helper()
	mustGit(t, "add", ".")
	mustGit(t, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--quiet", "--message=test")
}

// enterRepository changes to a new repository. Its commit with the tag base has denseFile as old.go.
func enterRepository(t *testing.T) {
	t.Helper()
	tool.Find(t, "git")
	t.Chdir(t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, name := range []string{"GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"} { // a hook or a rebase sets them
		t.Setenv(name, "")
		os.Unsetenv(name)
	}
	mustGit(t, "init", "--quiet")
	write(t, "old.go", denseFile)
	write(t, ".gitignore", "ignored.go\n")
	commitAll(t)
	mustGit(t, "tag", "base")
}

func expectReport(t *testing.T, want string) {
	t.Helper()
	var got strings.Builder
	err := run(&got, "base")
	if got.String() != want || (err == nil) != (want == "") {
		t.Fatalf("got the error %v and the report\n%swant\n%s", err, &got, want)
	}
}

func TestNewDenseLinesFail(t *testing.T) {
	enterRepository(t)
	write(t, "copy_test.go", denseFile)
	expectReport(t, reportOf("copy_test.go"))
	commitAll(t)
	expectReport(t, reportOf("copy_test.go"))
}

func TestChangedDenseLinesFail(t *testing.T) {
	enterRepository(t)
	write(t, "old.go", strings.NewReplacer("n = 1", "n = 2", "|| c", "|| d", "line", "text").Replace(denseFile))
	expectReport(t, reportOf("old.go"))
}

func TestOldAndMovedLinesPass(t *testing.T) {
	enterRepository(t)
	write(t, "ignored.go", denseFile)
	expectReport(t, "")

	if err := os.Rename("old.go", "renamed.go"); err != nil {
		t.Fatal(err)
	}
	expectReport(t, "")
	commitAll(t)
	expectReport(t, "")

	write(t, "renamed.go", strings.Replace(denseFile, "x = a && b || c", "", 1))
	write(t, "other.go", goFile("for {", "\tx = a && b || c", "}"))
	expectReport(t, "")
}

func TestMissingHistoryNamesTheRemedy(t *testing.T) {
	enterRepository(t)
	if err := os.RemoveAll(".git"); err != nil {
		t.Fatal(err)
	}
	if err := run(t.Output(), "base"); err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Fatalf("got %v, want an error that names git fetch --unshallow", err)
	}
}
