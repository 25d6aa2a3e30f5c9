package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const root = "../../.."

func sampleTree() fstest.MapFS {
	return fstest.MapFS{
		"internal/test/sim/sim.go": {Data: []byte(`package sim
import "testing/synctest"
func Test() { synctest.Test() }`)},
		"a/a_test.go": {Data: []byte(`package a
import fake "` + module + `/internal/test/sim"
func TestMain() {}
func TestPlain() { x.helper() }
func TestTimed() { helper(); wg.Go(f) }
func helper() { fake.Test() }`)},
		"a/real_test.go": {Data: []byte(`//go:build real

package a
import "os/exec"
func TestProgram() { exec.Command("x") }`)},
		"a/node_modules/b/b_test.go": {Data: []byte("package b\nfunc TestForeign() {}")},
	}
}

func mustFind(t *testing.T, tree fstest.MapFS) []*test {
	t.Helper()
	all, err := findTests(tree)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestSuitesFollowTheSource(t *testing.T) {
	all := mustFind(t, sampleTree())
	for suite, want := range map[string]string{
		"unit": "", "real": "^(TestProgram)$", "simulated": "^(TestTimed)$", "race-short": "^(TestTimed)$",
	} {
		if packages, pattern := selection(filter(all, suites[suite]), all); pattern != want || !slices.Equal(packages, []string{"./a"}) {
			t.Errorf("%s runs %q in %v, want %q in ./a", suite, pattern, packages, want)
		}
	}
	if got := names(filter(all, func(t *test) bool { return t.startsProgram })); got != "[TestProgram]" {
		t.Errorf("%s start a program, want TestProgram", got)
	}
}

func TestChangedHelperChangesItsTests(t *testing.T) {
	tree := sampleTree()
	before := mustFind(t, tree)
	tree["a/moved_test.go"] = tree["a/real_test.go"]
	delete(tree, "a/real_test.go")
	text := tree["a/a_test.go"].Data
	tree["a/a_test.go"].Data = append(text[:len(text)-1], "; more() }\nfunc TestNew() {}"...)
	if got := names(changedTests(before, mustFind(t, tree))); got != "[TestNew TestTimed]" {
		t.Errorf("changed: %s, want TestNew and TestTimed", got)
	}
}

func TestMoveToAnotherPackageIsNoChange(t *testing.T) {
	file := func(imported, code string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("package p\nimport \"" + module + "/" + imported + "\"\n" + code)}
	}
	before := mustFind(t, fstest.MapFS{
		"a/a_test.go": file("calls", `
			func TestMoved() { room := calls.New(); check(room, "x") }
			func TestEdited() { check(calls.New(), "x") }
			func check() { calls.Check(limit) }`),
		"b/b_test.go": file("calls", `
			func TestStays() { room(calls.Limit) }
			func room() {}`),
	})
	// In its new package, the variable room of TestMoved has the name of a helper.
	now := mustFind(t, fstest.MapFS{
		"b/a_test.go": file("accounts", `
			func TestMoved() { room := accounts.New(); /* a comment */ check(room, "x") }
			func TestEdited() { check(accounts.New(), "X") }
			func check() { Check(accounts.Limit) }`),
		"b/b_test.go": file("accounts", `
			func TestStays() { room(accounts.Limit) }
			func room() {}`),
	})
	if got := names(changedTests(before, now)); got != "[TestEdited]" {
		t.Errorf("changed: %s, want TestEdited", got)
	}
}

func TestUnitTestsStartNoProgram(t *testing.T) {
	all, err := findTests(os.DirFS(root))
	if err != nil || len(all) == 0 {
		t.Fatalf("found %d tests: %v", len(all), err)
	}
	for _, found := range filter(all, suites["unit"]) {
		if found.startsProgram {
			t.Errorf("%s of %s starts a program, and make test needs only Go: move it to a file with //go:build real", found.name, found.dir)
		}
	}
}

func TestEveryStoryExists(t *testing.T) {
	all, err := findTests(os.DirFS(root))
	if err != nil {
		t.Fatal(err)
	}
	suite := filter(all, suites["race-short"])
	for name, feature := range stories {
		if found := filter(suite, func(t *test) bool { return t.name == name }); len(found) != 1 {
			t.Errorf("%d unit tests are named %s; name a unique test of %q in stories.go", len(found), name, feature)
		}
	}
}

func names(tests []*test) string {
	var all []string
	for _, t := range tests {
		all = append(all, t.name)
	}
	return fmt.Sprint(all)
}

func TestSkipRealKeepsEverySelectedTest(t *testing.T) {
	unit := []*test{{dir: "a", name: "TestStop"}}
	all := append([]*test{{dir: "b", name: "TestStop", tag: "real"}, {dir: "a", name: "TestKill", tag: "real"}}, unit...)
	if got := strings.Join(skipReal(unit, all), " "); got != "-skip=^(TestKill)$" {
		t.Errorf("the unit tests get the flags %q", got)
	}
	if got := skipReal(all[:2], all); got != nil {
		t.Errorf("the real tests get the flags %q", got)
	}
}
