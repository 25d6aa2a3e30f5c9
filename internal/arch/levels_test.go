package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

// clusterLevel matches the expressions that hold a cluster level. User levels and the levels of topics have other
// names.
var clusterLevel = regexp.MustCompile(`^([ts]\.level|\w*[cC]luster[lL]evel|.*[lL]evel\(\)|.*\.(Oldest|Newest)Level)$`)

// hasLevelNumber reports whether n compares a cluster level with a number, or passes a number as one.
func hasLevelNumber(n ast.Node) bool {
	isNumber := func(e ast.Expr) bool {
		number, ok := e.(*ast.BasicLit)
		return ok && number.Kind == token.INT
	}
	switch n := n.(type) {
	case *ast.BinaryExpr:
		return (isNumber(n.Y) && clusterLevel.MatchString(types.ExprString(n.X))) ||
			(isNumber(n.X) && clusterLevel.MatchString(types.ExprString(n.Y)))
	case *ast.CallExpr:
		name := types.ExprString(n.Fun)
		takesLevel := name == "t.has" || strings.HasSuffix(name, ".NeedLevel") || strings.HasSuffix(name, "tore.Has")
		return (takesLevel || name == "s.Has") && isNumber(n.Args[0])
	case *ast.ValueSpec:
		return len(n.Values) == 1 && isNumber(n.Values[0]) && strings.HasSuffix(n.Names[0].Name, "Level") &&
			!strings.HasPrefix(n.Names[0].Name, "max")
	}
	return false
}

func TestClusterLevelsHaveNames(t *testing.T) {
	fset := token.NewFileSet()
	files(t, func(path string, text []byte) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return
		}
		file, err := parser.ParseFile(fset, path, text, parser.SkipObjectResolution)
		if err != nil {
			t.Error(err)
			return
		}
		for n := range ast.Preorder(file) {
			if hasLevelNumber(n) {
				t.Errorf("%s: give this cluster level a name in storage/since", fset.Position(n.Pos()))
			}
		}
	})
}

func TestLevelNumbersAreRecognised(t *testing.T) {
	for _, code := range []string{
		"_ = t.level >= 3", "_ = 8 > s.calls.Level()", "t.has(8)", "c.Store.Has(8)", "c.NeedLevel(8)", "const firstLevel = 8",
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		if err != nil || !contains(file, hasLevelNumber) {
			t.Errorf("not recognised: %s (%v)", code, err)
		}
	}
}
