//go:build real && linux

package main

import (
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// nightlyCommands returns the commands of all targets that scripts/nightly.sh runs.
func nightlyCommands(t *testing.T) string {
	t.Helper()
	whole := newNightly(t).run("ROUNDS=1", "SUITES=suites", "USER_ID=0")
	if !whole.passed {
		t.Fatal(whole.output)
	}
	args := append([]string{"--dry-run", "-C", root}, whole.targets...)
	cmd := exec.CommandContext(t.Context(), "make", args...)
	cmd.Env = append(os.Environ(), "MAKEFLAGS=")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

func TestEveryTestFileHasATarget(t *testing.T) {
	commands, tree := nightlyCommands(t), os.DirFS(root)
	all, err := findTests(tree)
	if err != nil {
		t.Fatal(err)
	}
	for _, found := range all {
		if suite := found.suite(); !suites[suite](found) || !strings.Contains(commands, "runner "+suite+" ") {
			t.Errorf("make nightly does not run %s of %s in its suite %q", found.name, found.dir, suite)
		}
	}
	script := regexp.MustCompile(`\.(test|spec)\.[cm]?[jt]sx?$|(^|/)test_\w+\.py$|Test\.(kt|java)$`)
	testFunc := regexp.MustCompile(`(?m)^func (Test|Fuzz|Example)`)
	jest := regexp.MustCompile(`^mobile/(src|test)/.*\.test\.tsx?$`)
	err = walk(tree, func(file string) error {
		hasTarget := true
		switch {
		case strings.HasSuffix(file, "_test.go"):
			text, err := fs.ReadFile(tree, file)
			if err != nil {
				return err
			}
			_, hasTarget = tagOf(tree, file)
			hasTarget = hasTarget || !testFunc.Match(text) // helpers for other systems, or for the race detector
		case jest.MatchString(file):
			hasTarget = strings.Contains(commands, "cd mobile && npm test")
		case strings.HasPrefix(file, "sdk/kotlin/src/test/"):
			hasTarget = strings.Contains(commands, "--file sdk/kotlin install")
		case strings.HasPrefix(file, "sdk/kotlin/robolectric/src/test/"): // TestKotlinOnAndroid starts them
			hasTarget = strings.Contains(commands, "-run Kotlin")
		case script.MatchString(file):
			hasTarget = slices.Contains(strings.Fields(commands), file)
		}
		if !hasTarget {
			t.Errorf("no target of make nightly runs %s; check its build tag and its folder", file)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
