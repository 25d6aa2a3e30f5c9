//go:build real

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestSuiteRunsOnlyChangedTestsOnRequest(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"} { // a hook or a rebase sets them
		t.Setenv(name, "")
		os.Unsetenv(name)
	}
	shell := func(script string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
	// addTest adds a file with one test, which is for the default sockets only.
	addTest := func(name, body string) {
		t.Helper()
		text := "//go:build !portable\n\npackage p\nimport \"testing\"\nfunc " + name + "(t *testing.T) {" + body + "}"
		if err := os.WriteFile("broker/"+name+"_test.go", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	results := filepath.Join(t.TempDir(), "results")
	t.Setenv("MADANG_TEST_RESULTS", results)
	t.Setenv("MADANG_CHANGED_SINCE", "HEAD")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)

	shell("git init; go mod init " + module + "; mkdir broker; echo package p >broker/p.go")
	addTest("TestOld", "t.Fail()")
	shell("git add .; git -c user.name=test -c user.email=test@example.com commit --message=test")
	if err := run([]string{"unit"}); err != nil {
		t.Fatalf("without a changed test: %v", err)
	}

	addTest("TestNew", "")
	if err := run([]string{"portable", "-tags=portable"}); err != nil {
		t.Fatalf("with a changed test that the tag leaves out: %v", err)
	}
	err := run([]string{"unit"})
	if text, _ := os.ReadFile(results); err != nil || !strings.Contains(string(text), "pass\t./broker\tTestNew") {
		t.Fatalf("got the error %v and the results\n%swant that only TestNew runs", err, text)
	}
}
