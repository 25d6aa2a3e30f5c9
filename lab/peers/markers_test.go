//go:build linux

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReplace(t *testing.T) {
	begin, end := tables.begin, tables.end
	for _, tt := range []struct{ name, document, want string }{
		{"blank", tables.blank(), "# Performance\n\n" + begin + "\n\nnew\n\n" + end + "\n"},
		{"text around", "a\n" + begin + "\nold\n" + end + "\nb", "a\n" + begin + "\n\nnew\n\n" + end + "\nb"},
		{"mentioned", "Between `" + begin + "` and\n" + begin + "\n" + end, "Between `" + begin + "` and\n" + begin + "\n\nnew\n\n" + end},
	} {
		got, err := tables.replace(tt.document, "\nnew\n")
		if err != nil || got != tt.want {
			t.Errorf("%s: %v\n%s", tt.name, err, got)
		}
		if again, err := tables.replace(got, "new"); err != nil || again != got {
			t.Errorf("%s: it is not the same a second time: %v\n%s", tt.name, err, again)
		}
	}
	for _, document := range []string{
		"", begin, end, end + "\n" + begin, begin + "\n" + begin + "\n" + end, begin + "\n" + end + "\n" + end,
	} {
		if got, err := tables.replace(document, "new"); err == nil || !strings.Contains(err.Error(), "bench-peers") {
			t.Errorf("%q became %q, %v", document, got, err)
		}
	}
}

func TestRevised(t *testing.T) {
	file := filepath.Join(t.TempDir(), "performance.md") // it does not exist at first
	for _, want := range []string{"first", "second"} {
		got, err := tables.revised(file, want)
		if want := "# Performance\n\n" + tables.begin + "\n\n" + want + "\n\n" + tables.end + "\n"; err != nil || got != want {
			t.Fatalf("%v\n%s", err, got)
		}
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(file, []byte("no markers"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := tables.revised(file, "third"); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("without markers: %v", err)
	}
}

func TestEachComparisonKeepsTheOtherInTheManual(t *testing.T) {
	const ordinary, hostile = "### A messenger", "### Hostile loads: a flood"
	for _, tt := range []struct {
		part           markers
		replaced, kept string
	}{{tables, ordinary, hostile}, {hostileTables, hostile, ordinary}} {
		got, err := tt.part.revised(filepath.Join("../..", tablesFile), "new")
		if err != nil || strings.Contains(got, tt.replaced) || !strings.Contains(got, tt.kept) {
			t.Errorf("%s must replace %q and keep %q: %v", tt.part.begin, tt.replaced, tt.kept, err)
		}
	}
}
