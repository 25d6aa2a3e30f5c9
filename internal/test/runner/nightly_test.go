//go:build real && linux

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// stubs has the programs that scripts/nightly.sh calls. The stub of make fails for the targets in FAIL. At the target
// in INTERRUPT it ends the script, like a user who presses Ctrl-C.
var stubs = map[string]string{
	"make": `echo "$1" >>targets
		echo "the stub got: $*"
		[ "$1" != "$INTERRUPT" ] || kill $PPID
		case " $FAIL $INTERRUPT " in *" $1 "*) exit 1 ;; esac`,
	"deps.sh": `echo "$*" >>groups; [ "$FAIL" != deps ]`,
	"id":      `echo "${USER_ID:-1000}"`,
}

// nightly is a directory with scripts/nightly.sh and the stubs.
type nightly struct {
	t   *testing.T
	dir string
}

// nightlyRun is the result of one run of the script.
type nightlyRun struct {
	passed          bool
	output          string
	targets, groups []string // the arguments that the stubs of make and deps.sh got
}

func newNightly(t *testing.T) nightly {
	t.Helper()
	n := nightly{t, t.TempDir()}
	scripts := filepath.Join(n.dir, "scripts")
	if err := os.CopyFS(scripts, os.DirFS(root+"/scripts")); err != nil {
		t.Fatal(err)
	}
	for name, text := range stubs {
		if err := os.WriteFile(filepath.Join(scripts, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

func (n nightly) run(variables ...string) nightlyRun {
	cmd := exec.CommandContext(n.t.Context(), n.dir+"/scripts/nightly.sh")
	cmd.Env = append(variables, "PATH="+n.dir+"/scripts:"+os.Getenv("PATH"))
	output, err := cmd.CombinedOutput()
	return nightlyRun{err == nil, string(output), n.takeWords("targets"), n.takeWords("groups")}
}

// takeWords returns the words that a stub has recorded, and deletes them. A stub that did not run has left no file.
func (n nightly) takeWords(file string) []string {
	text, _ := os.ReadFile(filepath.Join(n.dir, file))
	os.Remove(filepath.Join(n.dir, file))
	return strings.Fields(string(text))
}

// expect runs the script, and checks its result, its targets in their order, and a part of its output.
func (n nightly) expect(passed bool, targets, output string, variables ...string) nightlyRun {
	n.t.Helper()
	got := n.run(variables...)
	if got.passed != passed || strings.Join(got.targets, " ") != targets || !strings.Contains(got.output, output) {
		n.t.Fatalf("with %q: passed is %v after %v, want %v after [%s] and the output %q\n%s",
			variables, got.passed, got.targets, passed, targets, output, got.output)
	}
	return got
}

func TestNightlyStopsAtABrokenBuild(t *testing.T) {
	n := newNightly(t)
	n.expect(false, "compile", "this step has failed: make compile", "FAIL=compile")
	repeated, whole := n.run("STEPS=failed"), n.run()
	slices.Sort(repeated.targets)
	slices.Sort(whole.targets)
	if !repeated.passed || !slices.Equal(repeated.targets, whole.targets) {
		t.Errorf("STEPS=failed ran %v, want %v\n%s", repeated.targets, whole.targets, repeated.output)
	}
}

func TestNightlyRunsNamedSteps(t *testing.T) {
	n := newNightly(t)
	n.expect(true, "compile race chaos", "the stub got: chaos ROUNDS=7\n", "STEPS=chaos race race", "ROUNDS=7")
	n.expect(true, "compile fuzz", "the stub got: fuzz FUZZTIME=2s\n", "STEPS=fuzz")
	n.expect(true, "compile crash", "", "STEPS=crash")
	n.expect(false, "", "test is no step; STEPS must be failed, or some of: lint systems", "STEPS=race test")
}

func TestNightlyDemandsOnlyThePackagesOfItsSteps(t *testing.T) {
	n := newNightly(t)
	for steps, want := range map[string]string{"race chaos soak": "chaos race", "trace": ""} {
		if got := n.expect(true, "compile "+steps, "", "STEPS="+steps).groups; strings.Join(got, " ") != want {
			t.Errorf("the steps %q demand %v, want [%s]", steps, got, want)
		}
	}
	n.expect(false, "", "", "STEPS=race", "FAIL=deps")
}

func TestNightlyRepeatsFailedSteps(t *testing.T) {
	n := newNightly(t)
	n.expect(false, "", "needs an earlier run", "STEPS=failed")
	first := n.run("FAIL=systems soak")
	if first.passed || !slices.Contains(first.targets, "fuzz") || !slices.Contains(first.targets, "test-mobile") {
		t.Fatalf("the run must fail, and only after all steps:\n%s", first.output)
	}
	n.expect(true, "compile race", "STEPS=failed repeats: systems soak\n", "STEPS=race")
	n.expect(false, "compile systems soak", "has failed: nice -n 19 make systems", "STEPS=failed", "FAIL=systems")
	n.expect(true, "compile systems", "", "STEPS=failed")
	n.expect(true, "", "No step has failed", "STEPS=failed")
}

func TestNightlyRepeatsUnfinishedSteps(t *testing.T) {
	n := newNightly(t)
	n.expect(false, "compile race chaos", "", "STEPS=race chaos soak", "INTERRUPT=chaos")
	n.expect(true, "compile chaos soak", "", "STEPS=failed")
}
