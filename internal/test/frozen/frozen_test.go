// Package frozen holds the names, types and defaults that users of the releases depend on.
package frozen

import (
	"flag"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
)

var update = flag.Bool("update", false, "add the rows of the last release to testdata")

// reason separates a row that no longer holds from the explanation.
const reason = " ## "

// TestFrozen checks that each row in testdata is true for today's build, because users depend on it. Additions are
// allowed. The release that contains them adds their rows with `go test ./internal/test/frozen -update`.
func TestFrozen(t *testing.T) {
	binary := process.Build(t)
	if *update {
		binary = release.Binary(t)
	}
	all := gather(t, binary)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		rows := all[name]
		t.Run(name, func(t *testing.T) {
			path := "testdata/" + name + ".txt"
			text, err := os.ReadFile(path)
			if err != nil && !*update {
				t.Fatal(err)
			}
			frozen := slices.Collect(strings.SplitSeq(strings.TrimSpace(string(text)), "\n"))
			if *update {
				write(t, path, frozen, rows)
				return
			}
			compare(t, path, frozen, rows)
		})
	}
}

// required finds what a request must contain.
var required = regexp.MustCompile(`^(\S+(?:Input|RequestBody)(?: .*)?|/\S* \w+ (?:parameters \S+|requestBody)) required = `)

func compare(t *testing.T, path string, frozen, rows []string) {
	missing := 0
	for _, row := range frozen {
		if strings.Contains(row, reason) || holds(rows, row) {
			continue
		}
		missing++
		name, _, _ := strings.Cut(row, " = ")
		t.Errorf("%s\n\tnow: %s", row, strings.Join(slices.DeleteFunc(slices.Clone(rows), func(r string) bool {
			return r != name && !strings.HasPrefix(r, name+" = ")
		}), ", "))
	}
	for _, row := range rows {
		if m := required.FindStringSubmatch(row); m != nil && !slices.Contains(frozen, row) {
			call := strings.Join(strings.Fields(m[1])[:min(2, len(strings.Fields(m[1])))], " ")
			if slices.ContainsFunc(frozen, func(f string) bool { return strings.HasPrefix(f, call+" ") }) {
				t.Errorf("%s: this is new, and refuses requests of older programs; make it optional", row)
			}
		}
	}
	if missing > 0 {
		t.Errorf("%d rows of %s do not hold any more. Users depend on them: keep the old form beside the new one. "+
			"If the old form was wrong, write%sand the reason behind the row.", missing, path, reason)
	}
}

// holds reports whether a row is true. A schema that has got a name, and that the document now refers to, is the same for
// users.
func holds(rows []string, row string) bool {
	return slices.Contains(rows, row) || slices.ContainsFunc(rows, func(r string) bool {
		place, name, refers := strings.Cut(r, " $ref = ")
		inner, below := strings.CutPrefix(row, place+" ")
		return refers && below && holds(rows, name+" "+inner)
	})
}

// write adds the rows that are new.
func write(t *testing.T, path string, frozen, rows []string) {
	for _, row := range rows {
		known := func(f string) bool { return f == row || strings.HasPrefix(f, row+reason) }
		if !slices.ContainsFunc(frozen, known) {
			frozen = append(frozen, row)
		}
	}
	slices.Sort(frozen)
	if err := os.WriteFile(path, []byte(strings.TrimSpace(strings.Join(frozen, "\n"))+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}
