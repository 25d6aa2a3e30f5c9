package docs_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	testName   = regexp.MustCompile(`\b(?:Test|Fuzz|Benchmark)[A-Z]\w+`)
	makeTarget = regexp.MustCompile("(?m)(?:^|`)make ([a-z-]+)")
	repoPath   = regexp.MustCompile("`((?:api|broker|cluster|cmd|deploy|docs|hooks|internal|scripts|storage|testdata)/[\\w./-]+)`")
	link       = regexp.MustCompile(`\]\(([^):]*)\)`)
	heading    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInSlug  = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// TestWhatIsNamedExists checks that each test, make target, path and link in the documents exists.
func TestWhatIsNamedExists(t *testing.T) {
	tests := testNames(t)
	makefile := read(t, "../Makefile") + read(t, "../lab/measure.mk")
	for _, file := range documents(t) {
		text := read(t, file)
		for _, name := range testName.FindAllString(text, -1) {
			if !tests[name] {
				t.Errorf("%s names %s, which does not exist", file, name)
			}
		}
		for _, m := range makeTarget.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(makefile, "\n"+m[1]+":") {
				t.Errorf("%s names make %s, which does not exist", file, m[1])
			}
		}
		for _, m := range repoPath.FindAllStringSubmatch(text, -1) {
			if _, err := os.Stat(filepath.Join("..", m[1])); err != nil {
				t.Errorf("%s names a path: %v", file, err)
			}
		}
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			path, anchor, _ := strings.Cut(m[1], "#")
			target := file
			if path != "" {
				target = filepath.Join(filepath.Dir(file), path)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links %s: %v", file, m[1], err)
			} else if anchor != "" && !anchors(read(t, target))[anchor] {
				t.Errorf("%s links %s, which has no such heading", file, m[1])
			}
		}
	}
}

// located finds table rows that end in functions and their file.
var located = regexp.MustCompile("(?m)^\\|.*\\| (`[^|]+`) \\| `([\\w/]+\\.go)` \\|$")

// TestFunctionsAreWhereDesignSays checks the tables that lead through the code.
func TestFunctionsAreWhereDesignSays(t *testing.T) {
	rows := located.FindAllStringSubmatch(read(t, "../DESIGN.md"), -1)
	if len(rows) == 0 {
		t.Fatal("DESIGN.md has no such table")
	}
	for _, row := range rows {
		code := read(t, filepath.Join("..", row[2]))
		for name := range strings.FieldsSeq(strings.ReplaceAll(row[1], "`", " ")) {
			receiver, function, method := strings.Cut(name, ".")
			declared := `(?m)^func ` + receiver + `[\[(]`
			if method {
				declared = `(?m)^func \((\w+ )?\*?` + receiver + `(\[\w+\])?\) ` + function + `\(`
			}
			if !regexp.MustCompile(declared).MatchString(code) {
				t.Errorf("%s does not declare %s", row[2], name)
			}
		}
	}
}

// filesRow finds the rows of tables that list the files of a package.
var filesRow = regexp.MustCompile("(?m)^\\| [^|`]+ \\| ((?:`\\w+` ?)+) \\|$")

// TestFilesAreInTheirPackage checks that the table in the design of a package lists exactly its files.
func TestFilesAreInTheirPackage(t *testing.T) {
	for _, page := range []string{"../storage/DESIGN.md", "../cluster/DESIGN.md"} {
		_, table, found := strings.Cut(read(t, page), "\n| subject | files |\n")
		if !found {
			t.Errorf("%s has no table of files", page)
		}
		table, _, _ = strings.Cut(table, "\n\n")
		for _, row := range filesRow.FindAllStringSubmatch(table, -1) {
			for name := range strings.FieldsSeq(strings.ReplaceAll(row[1], "`", " ")) {
				if _, err := os.Stat(filepath.Join(filepath.Dir(page), name+".go")); err != nil {
					t.Errorf("%s: %v", page, err)
				}
			}
		}
		files, err := filepath.Glob(filepath.Join(filepath.Dir(page), "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			name := strings.TrimSuffix(filepath.Base(file), ".go")
			if name != "doc" && !strings.HasSuffix(name, "_test") && !strings.Contains(table, code(name)) {
				t.Errorf("the table of files in %s must list %s", page, code(name))
			}
		}
	}
}

// anchors returns the ids that GitHub gives to the headings of a page.
func anchors(text string) map[string]bool {
	ids := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		ids[strings.ReplaceAll(notInSlug.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")] = true
	}
	return ids
}

// documents are the Markdown files of the tree.
func documents(t *testing.T) (files []string) {
	t.Helper()
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "node_modules" || d.Name() == "bin" || d.Name() == "testdata" || d.Name() == "madang-data" || d.Name() == ".vitepress"):
			return filepath.SkipDir
		case strings.HasSuffix(path, ".md"):
			files = append(files, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func read(t *testing.T, file string) string {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
