package golden_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/golden"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// lastRelease is the folder of the last release.
var lastRelease = filepath.Join("testdata", release.Last.Short())

func TestEveryReleaseIsListed(t *testing.T) {
	folders, err := filepath.Glob("testdata/*/commands.txt")
	if err != nil || len(folders) != len(release.All) {
		t.Errorf("release.All must have a row for each folder of %v, and no other: %v", folders, err)
	}
}

// TestFormsOfReleasedLevels checks that commands and records have the forms of the last release up to its level. The
// tests of package storage compare the code with the same lines.
func TestFormsOfReleasedLevels(t *testing.T) {
	released := closedForms(t, filepath.Join(lastRelease, "forms.txt"))
	today := closedForms(t, "../../../storage/command/testdata/forms.txt", "../../../storage/testdata/forms.txt")
	for _, form := range today {
		if !slices.Contains(released, form) {
			t.Errorf("this form is new, and level %d is closed; write it from the next level on:\n%s", release.Level, form)
		}
	}
	for _, form := range released {
		if !slices.Contains(today, form) {
			t.Errorf("this form is gone, and stores contain it; keep its line:\n%s", form)
		}
	}
}

// closedForms returns the lines of the files up to the level of the last release.
func closedForms(t *testing.T, files ...string) (forms []string) {
	t.Helper()
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			var name string
			var level int
			if _, err := fmt.Sscan(line, &name, &level); err != nil {
				t.Fatalf("%s: %q: %v", file, line, err)
			}
			if level > since.Newest {
				t.Errorf("%s has a form at level %d: raise since.Newest", name, level)
			}
			if level <= release.Level {
				forms = append(forms, line)
			}
		}
	}
	return forms
}

// TestLogsHaveEveryCommand checks that TestLogs guards the rules of every command of the last release.
func TestLogsHaveEveryCommand(t *testing.T) {
	var logs []*golden.Log
	if err := golden.Read(filepath.Join(lastRelease, "logs.gob.gz"), &logs); err != nil {
		t.Fatal(err)
	}
	var isDone [256]bool
	for _, l := range logs {
		for _, e := range l.Entries {
			decoded, err := logentry.Decode(e.Index, e.Data)
			if err != nil {
				t.Fatal(err)
			}
			var commands [][]byte
			for _, g := range decoded.Groups {
				commands = append(commands, g.Commands...)
			}
			for i, answer := range e.Answers {
				r, err := command.DecodeResult(answer)
				if err != nil || len(commands[i]) < 2 {
					continue
				}
				// The result of a Skip is the refusal of the command that it replaces.
				if kind := commands[i][1]; r.Outcome == command.Done || kind == command.KindOf(&command.Skip{}) {
					isDone[kind] = true
				}
			}
		}
	}
	for kind, done := range isDone {
		if !done && command.Since([]byte{1, byte(kind)}) <= release.Level {
			t.Errorf("command %d succeeds in no log of %s: add it to testdata/make", kind, lastRelease)
		}
	}
}
