//go:build real && unix

package main

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
)

// TestReportEndsWithTheReason reads the events of a real go test, and runs the command that the report prints.
func TestReportEndsWithTheReason(t *testing.T) {
	for name, tt := range map[string]struct {
		body, flag string
		want       []string
		passes     bool
	}{
		"subtest": {
			body: "t.Run(\"fine\", func(*testing.T) {})\nt.Run(\"it's (a)/b\", func(t *testing.T) {\nt.Log(\"noise\")\nt.Error(\"got 1\\nwant 2\")\nt.Log(\"noise\")})",
			want: []string{"1 passed, 1 failed, 0 skipped\n\nFAILED . TestA/it's_(a)/b\n  a_test.go:7: got 1\n  want 2\n  repeat: "},
		},
		"panic":   {body: `go panic("boom"); select {}`, want: []string{"FAILED . TestA\n  panic: boom\n"}},
		"timeout": {body: `select {}`, flag: "-timeout=1s", want: []string{"FAILED . ", "\n  panic: test timed out"}},
		"build":   {body: `missing()`, want: []string{"FAILED . \n", "undefined: missing"}},
		"skip":    {body: `t.Log("noise"); t.Skip("needs root")`, want: []string{"SKIPPED . TestA: needs root\n"}, passes: true},
		"no test": {flag: "-run=Other", want: []string{"0 passed"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, tree := t.TempDir(), fstest.MapFS{
				"go.mod":    {Data: []byte("module " + module)},
				"a_test.go": {Data: []byte("package a\nimport \"testing\"\nfunc TestA(t *testing.T) {\n" + tt.body + "\n}")},
			}
			if err := os.CopyFS(dir, tree); err != nil {
				t.Fatal(err)
			}
			shell := func(command string) []byte {
				cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
				cmd.Dir = dir
				out, _ := cmd.Output() // most cases fail
				return out
			}
			var out bytes.Buffer
			r := newReport(&out, tree, repeatCommand(os.Environ(), strings.Fields("-vet=off "+tt.flag)))
			if err := r.read(bytes.NewReader(shell(r.repeat + " -json"))); err != nil {
				t.Fatal(err)
			}
			out.Reset()
			if err := r.summarize(); (err == nil) != tt.passes {
				t.Errorf("the result is %v", err)
			}
			for _, want := range tt.want {
				if !strings.Contains(out.String(), want) {
					t.Errorf("the summary lacks %q:\n%s", want, &out)
				}
			}
			if _, repeat, _ := strings.Cut(out.String(), "repeat: "); name == "subtest" {
				if again := string(shell(strings.TrimSpace(repeat) + " -v")); !strings.Contains(again, "got 1") || strings.Contains(again, "fine") {
					t.Errorf("%s does not run just the failed test:\n%s", repeat, again)
				}
			}
		})
	}
}
