//go:build real

package frozen

import (
	"flag"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
)

var update = flag.Bool("update", false, "add the rows of the last release to testdata")

// root is the folder of today's source.
const root = "../../.."

// reason separates a row that no longer holds from the explanation.
const reason = " ## "

// TestFrozen checks that each row in testdata is true for today's build, because users depend on it. Additions are
// allowed. The release that contains them adds their rows with `go test ./internal/test/frozen -tags real -update`.
func TestFrozen(t *testing.T) {
	binary, source := process.Build(t), root
	if *update {
		binary, source = release.Last.Binary(t), release.Last.Source(t)
		updateTypes(t, source)
	}
	all := gather(t, binary, source)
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

// updateTypes adds the types of the npm packages, the element and the widget in source to testdata/types.txt.
// They need the TypeScript compiler, so make web checks them.
func updateTypes(t *testing.T, source string) {
	out, err := exec.CommandContext(t.Context(), "node", root+"/web/test/frozen-types.mjs", "--update", source).CombinedOutput()
	if err != nil {
		t.Fatalf("cannot list the types of the client library; run make web first: %v\n%s", err, out)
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
