package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
)

// stress repeats the tests that are new or changed since a commit. scripts/stress.sh keeps the processors busy meanwhile.
func stress(all []*test, args []string) error {
	flags := flag.NewFlagSet("stress", flag.ExitOnError)
	since := flags.String("since", "HEAD", "the commit to compare the tests with")
	simulated := flags.Int("simulated", 200, "rounds of a test in simulated time")
	others := flags.Int("real", 10, "rounds of any other test")
	if err := flags.Parse(args); err != nil {
		return err
	}
	before, err := testsAt(*since)
	if err != nil {
		return err
	}
	var inSimulation, inRealTime []*test
	for _, t := range changedTests(before, all) {
		switch {
		case !slices.Contains([]string{"unit", "real", "faults"}, t.suite()):
			fmt.Printf("SKIPPED ./%s %s: run the target of the suite %q with ARGS=-count=%d\n", t.dir, t.name, t.suite(), *others)
		case t.isSimulated && !t.isReal():
			inSimulation = append(inSimulation, t)
		default:
			inRealTime = append(inRealTime, t)
		}
	}
	repeat := func(kind string, tests []*test, rounds int) error {
		fmt.Printf("%d new or changed Go tests in %s time, %d rounds\n", len(tests), kind, rounds)
		if len(tests) == 0 || rounds == 0 {
			return nil
		}
		return goTest(tests, all, append([]string{"-count=" + strconv.Itoa(rounds), "-timeout=6h"}, flags.Args()...))
	}
	return errors.Join(repeat("simulated", inSimulation, *simulated), repeat("real", inRealTime, *others))
}

// goTestChanged runs those of the selected tests that are new or changed since a commit. There may be none.
func goTestChanged(since string, selected, all []*test, flags []string) error {
	before, err := testsAt(since)
	if err != nil {
		return err
	}
	changed := changedTests(before, selected)
	fmt.Printf("%d new or changed Go tests in this suite\n", len(changed))
	if len(changed) == 0 {
		return nil
	}
	err = goTest(changed, all, flags)
	if errors.Is(err, errNoTest) { // the tag portable leaves out some files of its suite
		return nil
	}
	return err
}

// testsAt returns the tests of a commit.
func testsAt(commit string) ([]*test, error) {
	cmd := exec.Command("git", "archive", "--format=zip", "-0", commit)
	cmd.Stderr = os.Stderr
	archive, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("cannot read the commit %s; name another with SINCE: %w", commit, err)
	}
	tree, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	return findTests(tree)
}

// changedTests returns the tests whose code, or that of a helper in their package, is new.
// A move to another file or package is no change.
func changedTests(before, now []*test) []*test {
	known := map[string]bool{}
	for _, t := range before {
		for _, code := range t.code {
			known[code] = true
		}
	}
	return filter(now, func(t *test) bool {
		return slices.ContainsFunc(t.code, func(code string) bool { return !known[code] })
	})
}
