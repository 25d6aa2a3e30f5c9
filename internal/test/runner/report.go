package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
)

var errNoTest = errors.New("no test has run; check the flags, and the pattern of -run")

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	ImportPath, FailedBuild       string
	Elapsed                       float64
}

// result is one run of a test. Without a name it is the run of a package.
type result struct {
	dir, name string
	action    string // pass, fail or skip
	seconds   float64
	output    strings.Builder
}

// report prints the results of one run of go test.
type report struct {
	out       io.Writer
	tree      fs.FS
	repeat    string // the command of this run, without tests and packages
	isVerbose bool

	builds  map[string]string // the compiler's output, by import path
	running map[string]*result
	ended   []*result
}

func newReport(out io.Writer, tree fs.FS, repeat string) *report {
	return &report{out: out, tree: tree, repeat: repeat, builds: map[string]string{}, running: map[string]*result{}}
}

// read prints a line for each package, and the whole output of each failed test.
func (r *report) read(events io.Reader) error {
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			r.handle(&e)
		} else {
			fmt.Fprintf(r.out, "%s", line)
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (r *report) handle(e *event) {
	if e.ImportPath != "" {
		r.builds[e.ImportPath] += e.Output
		return
	}
	key := e.Package + " " + e.Test
	if r.running[key] == nil {
		r.running[key] = &result{dir: "." + strings.TrimPrefix(e.Package, module), name: e.Test}
	}
	res := r.running[key]
	switch e.Action {
	case "output":
		if r.isVerbose || e.Test == "" && strings.HasPrefix(e.Output, "ok ") {
			fmt.Fprint(r.out, e.Output)
		}
		if !strings.HasPrefix(e.Output, "=== ") {
			res.output.WriteString(e.Output)
		}
	case "pass", "skip", "fail":
		res.action, res.seconds = e.Action, e.Elapsed
		res.output.WriteString(r.builds[e.FailedBuild])
		delete(r.running, key)
		if e.Test == "" && e.Action == "fail" {
			r.endCrashed(res.dir)
		}
		r.end(res)
	}
}

// endCrashed fails the test that has printed a timeout or a crash. go test reports no result for it.
func (r *report) endCrashed(dir string) {
	for _, key := range slices.Sorted(maps.Keys(r.running)) {
		if res := r.running[key]; res.dir == dir && crash.MatchString(res.output.String()) {
			res.action = "fail"
			r.end(res)
		}
	}
}

func (r *report) end(res *result) {
	r.ended = append(r.ended, res)
	if res.action == "fail" && !r.isVerbose {
		fmt.Fprint(r.out, res.output.String())
	}
}

// summarize prints the slowest, the skipped and the failed tests. It returns an error unless tests ran and none failed.
func (r *report) summarize() error {
	tests := slices.DeleteFunc(slices.Clone(r.ended), func(res *result) bool { return res.name == "" })
	slowest := slices.SortedFunc(slices.Values(tests), func(a, b *result) int { return cmp.Compare(b.seconds, a.seconds) })
	for _, res := range slowest[:min(len(slowest), 5)] {
		fmt.Fprintf(r.out, "slow: %s %s, %.1f s\n", res.dir, res.name, res.seconds)
	}
	counts := map[string]int{}
	for _, res := range tests {
		counts[res.action]++
		if res.action == "skip" {
			fmt.Fprintf(r.out, "SKIPPED %s %s: %s\n", res.dir, res.name, res.skipReason())
		}
	}
	failures := r.failures()
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", counts["pass"], len(failures), counts["skip"])
	for _, res := range failures {
		fmt.Fprintf(r.out, "\nFAILED %s %s\n%s  repeat: %s\n", res.dir, res.name, res.assertions(r.tree), res.command(r.repeat))
	}
	switch {
	case len(failures) > 0:
		return errFailed
	case len(tests) == 0:
		return errNoTest
	}
	return nil
}

// failures returns each failed test once. It leaves out a test or package with a failed subtest, which ends first.
func (r *report) failures() (failed []*result) {
	for _, res := range r.ended {
		if res.action == "fail" && !slices.ContainsFunc(failed, func(sub *result) bool {
			return sub.dir == res.dir && (res.name == "" || strings.HasPrefix(sub.name+"/", res.name+"/"))
		}) {
			failed = append(failed, res)
		}
	}
	return failed
}

// save appends all results to a file, unless its name is empty.
func (r *report) save(file string) error {
	if file == "" {
		return nil
	}
	var text []byte
	for _, res := range r.ended {
		text = fmt.Appendf(text, "%s\t%s\t%s\t%.2f\n", res.action, res.dir, res.name, res.seconds)
	}
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}
