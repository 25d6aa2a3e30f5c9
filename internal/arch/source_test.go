package arch

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const root = "../.."

// notSource returns the patterns of .gitignore, and patterns for git's own data and the built web client.
func notSource(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, ".gitignore"))
	if err != nil {
		t.Fatal(err)
	}
	return append(strings.Fields(string(text)), ".git", "/web/dist/")
}

// matchesAny reports whether a pattern matches path. A pattern begins with a slash for the root, or is a base name.
func matchesAny(patterns []string, path string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		dir := filepath.Dir(path)
		if strings.HasPrefix(pattern, "/") {
			dir = root
		}
		matched, _ := filepath.Match(filepath.Join(dir, pattern), path)
		return matched
	})
}

// files calls do for every file of the source tree, with its path relative to the root.
func files(t *testing.T, do func(path string, text []byte)) {
	t.Helper()
	const large = 4 << 20 // larger files are not source files
	skipped := notSource(t)
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			if matchesAny(skipped, path) {
				return filepath.SkipDir
			}
			return nil
		case !d.Type().IsRegular(), matchesAny(skipped, path):
			return nil
		}
		if info, err := d.Info(); err != nil || info.Size() > large {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		do(filepath.ToSlash(rel), text)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// under reports whether path is one of the trees or below one of them.
func under(path string, trees []string) bool {
	return slices.ContainsFunc(trees, func(tree string) bool {
		return path == tree || strings.HasPrefix(path, tree+"/")
	})
}

// TestCalls checks that only internal/clock reads the wall clock. So tests can change it, and only the leader
// determines the time of the log. Tests must wait for conditions instead of sleeping. In a testing/synctest bubble a
// sleep is allowed, because it takes no time.
func TestCalls(t *testing.T) {
	fset := token.NewFileSet()
	files(t, func(path string, text []byte) {
		if !strings.HasSuffix(path, ".go") || under(path, []string{"internal/clock", "internal/test/sim"}) {
			return
		}
		file, err := parser.ParseFile(fset, path, text, parser.SkipObjectResolution)
		if err != nil {
			t.Error(err)
			return
		}
		name := importName(file, "time")
		if name == "" {
			return
		}
		forbidden := map[string]string{
			"Now": "internal/clock reads the wall clock", "Since": "use clock.Since", "Until": "use clock.Until",
		}
		if strings.HasSuffix(path, "_test.go") {
			if importName(file, "testing/synctest") != "" {
				return
			}
			forbidden = map[string]string{"Sleep": "wait on a condition, or use testing/synctest"}
		}
		ast.Inspect(file, func(n ast.Node) bool {
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			if x, ok := sel.X.(*ast.Ident); ok && x.Name == name && forbidden[sel.Sel.Name] != "" {
				t.Errorf("%s: time.%s: %s", fset.Position(sel.Pos()), sel.Sel.Name, forbidden[sel.Sel.Name])
			}
			return true
		})
	})
}

// importName returns the name under which a file imports a package, or "" if it does not import it.
func importName(file *ast.File, path string) string {
	for _, imp := range file.Imports {
		if p, err := strconv.Unquote(imp.Path.Value); err != nil || p != path {
			continue
		}
		if imp.Name != nil {
			return imp.Name.Name
		}
		return path[strings.LastIndexByte(path, '/')+1:]
	}
	return ""
}

// TestWords checks that the source contains no notes about unfinished work and no paths of one machine. The words are
// split here so that this file does not contain them.
func TestWords(t *testing.T) {
	words := map[string]string{
		"TO" + "DO": "finish it, or say what is not there", "FIX" + "ME": "fix it",
		"/wo" + "rk/": "a path of one machine", "/ro" + "ot/": "a path of one machine",
	}
	files(t, func(path string, text []byte) {
		if bytes.IndexByte(text, 0) >= 0 { // not a text file
			return
		}
		for word, why := range words {
			for i, line := range bytes.Split(text, []byte("\n")) {
				if bytes.Contains(line, []byte(word)) {
					t.Errorf("%s:%d contains %q: %s", path, i+1, word, why)
				}
			}
		}
	})
}
