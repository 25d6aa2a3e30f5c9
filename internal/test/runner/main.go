// Command runner runs a suite of Go tests for the Makefile. It ends with the skipped tests and their reasons, and with each
// failure and the command that repeats it. Run it in the root of the module.
//
//	runner SUITE [flags of go test]
//	runner stress [-since COMMIT] [-simulated ROUNDS] [-real ROUNDS] [-- flags of go test]
//
// With MADANG_TEST_RESULTS=FILE it appends the result, name and time of each test to that file.
// With MADANG_CHANGED_SINCE=COMMIT a suite runs only its tests that are new or changed since that commit.
package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// errFailed means that the report has printed the failures.
var errFailed = errors.New("tests have failed")

func main() {
	if err := run(os.Args[1:]); err != nil {
		if !errors.Is(err, errFailed) {
			fmt.Fprintln(os.Stderr, "runner:", err)
		}
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 || args[0] != "stress" && suites[args[0]] == nil {
		return fmt.Errorf("the first argument must be stress, or one of %v", slices.Sorted(maps.Keys(suites)))
	}
	all, err := findTests(os.DirFS("."))
	if err != nil {
		return err
	}
	if args[0] == "stress" {
		return stress(all, args[1:])
	}
	selected := filter(all, suites[args[0]])
	if since := os.Getenv("MADANG_CHANGED_SINCE"); since != "" {
		return goTestChanged(since, selected, all, args[1:])
	}
	return goTest(selected, all, args[1:])
}

// goTest runs the selected tests, and reports their results.
func goTest(selected, all []*test, flags []string) error {
	if len(selected) == 0 {
		return errors.New("the suite has no test for this system")
	}
	if slices.ContainsFunc(selected, (*test).isReal) {
		flags = append([]string{"-tags=real"}, flags...)
	}
	packages, pattern := selection(selected, all)
	if slices.Contains(flags, "-tags=real") {
		flags = append(flags, skipReal(selected, all)...)
	}
	cmd := exec.Command("go", slices.Concat([]string{"test", "-json", "-vet=off", "-run", pattern}, flags, packages)...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	r := newReport(os.Stdout, os.DirFS("."), repeatCommand(os.Environ(), flags))
	r.isVerbose = slices.Contains(flags, "-v")
	err = errors.Join(r.read(events), cmd.Wait(), r.save(os.Getenv("MADANG_TEST_RESULTS")))
	if failure := r.summarize(); failure != nil {
		return failure
	}
	return err
}

// selection returns the packages of the selected tests, and a pattern for -run. The packages with most tests come first,
// so that the small ones fill the gaps. The pattern is empty if possible, since it is part of the key of go test's cache.
func selection(selected, all []*test) (packages []string, pattern string) {
	sizes, names := map[string]int{}, map[string]bool{}
	for _, t := range selected {
		sizes["./"+t.dir]++
		names[t.name] = true
	}
	packages = slices.Sorted(maps.Keys(sizes))
	slices.SortStableFunc(packages, func(a, b string) int { return sizes[b] - sizes[a] })
	hasTag := slices.ContainsFunc(selected, (*test).isReal)
	compiled := filter(all, func(t *test) bool { return sizes["./"+t.dir] > 0 && (t.tag == "" || hasTag && t.isReal()) })
	if len(compiled) > len(selected) {
		pattern = "^(" + strings.Join(slices.Sorted(maps.Keys(names)), "|") + ")$"
	}
	return packages, pattern
}

func filter(tests []*test, keep func(*test) bool) []*test {
	return slices.DeleteFunc(slices.Clone(tests), func(t *test) bool { return !keep(t) })
}

// skipReal returns the flag that lets a suite without real tests run in the binaries that have them too. Then the
// linter and both suites share one compilation.
func skipReal(selected, all []*test) []string {
	if slices.ContainsFunc(selected, (*test).isReal) {
		return nil
	}
	var names []string
	for _, t := range filter(all, (*test).isReal) {
		if !slices.ContainsFunc(selected, func(s *test) bool { return s.name == t.name }) { // in another package
			names = append(names, t.name)
		}
	}
	return []string{"-skip=^(" + strings.Join(names, "|") + ")$"}
}
