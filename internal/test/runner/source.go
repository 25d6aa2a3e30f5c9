package main

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/scanner"
	"go/token"
	"io"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/madang-chat/madang"

// tags has the build tags with which the Makefile runs tests.
var tags = []string{"", "real", "portable", "trace"}

// test is a function that go test runs.
type test struct {
	dir, name     string
	tag           string   // the build tag that its file needs
	code          []string // of the function and of each helper in its package; see codeOf
	isSimulated   bool
	isConcurrent  bool // the function itself starts goroutines
	startsProgram bool
}

// function is a function of a test file or of a helper package. Methods are left out, since a call names no type.
type function struct {
	dir, tag, code  string
	isTest          bool
	startsGoroutine bool
	uses            []string // keys of functions
}

// functions has keys such as "internal/test/sim.Test" and "os/exec.Command".
type functions map[string]*function

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// findTests returns the tests that this system can run, sorted by package and name.
func findTests(tree fs.FS) ([]*test, error) {
	funcs := functions{}
	err := walk(tree, func(file string) error {
		if !strings.HasSuffix(file, ".go") || !strings.Contains(file, "test") || strings.Contains(file, "testdata/") {
			return nil
		}
		if tag, ok := tagOf(tree, file); ok {
			return funcs.parse(tree, file, tag)
		}
		return nil
	})
	var tests []*test
	for _, key := range slices.Sorted(maps.Keys(funcs)) {
		if funcs[key].isTest {
			tests = append(tests, funcs.describe(key))
		}
	}
	return tests, err
}

// walk visits the files of the tree, apart from installed and built ones.
func walk(tree fs.FS, visit func(file string) error) error {
	return fs.WalkDir(tree, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !d.IsDir():
			return visit(file)
		case slices.Contains([]string{".git", "bin", "dist", "madang-data", "node_modules"}, d.Name()):
			return fs.SkipDir
		}
		return nil
	})
}

// tagOf returns the first of the tags with which this system compiles the file.
func tagOf(tree fs.FS, file string) (string, bool) {
	c := build.Default
	c.JoinPath = path.Join
	c.OpenFile = func(name string) (io.ReadCloser, error) { return tree.Open(name) }
	for _, tag := range tags {
		c.BuildTags = []string{tag}
		if ok, err := c.MatchFile(path.Split(file)); ok || err != nil { // the compiler reports the error
			return tag, true
		}
	}
	return "", false
}

// parse adds the functions of a file.
func (funcs functions) parse(tree fs.FS, file, tag string) error {
	text, err := fs.ReadFile(tree, file)
	if err != nil {
		return err
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	imports, isOwn := map[string]string{}, map[string]bool{}
	for _, spec := range parsed.Imports {
		imported, inModule := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module+"/")
		imports[path.Base(imported)], isOwn[path.Base(imported)] = imported, inModule
		if spec.Name != nil {
			imports[spec.Name.Name], isOwn[spec.Name.Name] = imported, inModule
		}
	}
	for _, decl := range parsed.Decls {
		d, ok := decl.(*ast.FuncDecl)
		if !ok || d.Recv != nil || d.Name.Name == "TestMain" {
			continue
		}
		source := text[d.Pos()-parsed.FileStart : d.End()-parsed.FileStart]
		f := &function{dir: path.Dir(file), tag: tag, code: codeOf(source, isOwn)}
		f.isTest = strings.HasSuffix(file, "_test.go") && testName.MatchString(d.Name.Name)
		f.inspect(d, imports)
		funcs[f.dir+"."+d.Name.Name] = f
	}
	return nil
}

// codeOf returns the tokens of a function in a form that stays equal when code moves between packages of the module.
// It leaves out comments and the names of those packages, and ignores whether a name is exported.
func codeOf(source []byte, isOwnPackage map[string]bool) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	var words []string
	for {
		_, tok, literal := s.Scan()
		switch {
		case tok == token.EOF:
			return strings.Join(words, " ")
		case tok == token.PERIOD && isOwnPackage[words[len(words)-1]]:
			words = words[:len(words)-1]
		case tok == token.IDENT:
			words = append(words, strings.ToLower(literal))
		case tok.IsLiteral():
			words = append(words, literal)
		default:
			words = append(words, tok.String())
		}
	}
}

// inspect records the names that the code uses. A variable with the name of a function counts as that function.
func (f *function) inspect(code ast.Node, imports map[string]string) {
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			f.startsGoroutine = true
		case *ast.Ident:
			f.uses = append(f.uses, f.dir+"."+n.Name)
		case *ast.SelectorExpr:
			f.startsGoroutine = f.startsGoroutine || n.Sel.Name == "Go"
			if x, ok := n.X.(*ast.Ident); ok && imports[x.Name] != "" {
				f.uses = append(f.uses, imports[x.Name]+"."+n.Sel.Name)
			} else {
				f.inspect(n.X, imports)
			}
			return false
		}
		return true
	})
}

// describe follows the calls of a test through its helpers.
func (funcs functions) describe(key string) *test {
	root := funcs[key]
	t := &test{dir: root.dir, name: strings.TrimPrefix(key, root.dir+"."), tag: root.tag, isConcurrent: root.startsGoroutine}
	reached := map[string]bool{}
	var follow func(key string)
	follow = func(key string) {
		if reached[key] {
			return
		}
		reached[key] = true
		if f := funcs[key]; f != nil && (f.tag == "" || f.tag == t.tag) {
			if f.dir == t.dir {
				t.code = append(t.code, f.code)
			}
			for _, used := range f.uses {
				follow(used)
			}
		}
	}
	follow(key)
	t.isSimulated = reached["testing/synctest.Test"]
	t.startsProgram = reached["os/exec.Command"] || reached["os/exec.CommandContext"] || reached["os/exec.LookPath"]
	return t
}
