package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"unicode/utf8"
)

// maxColumns is the limit of .editorconfig. Each character counts as one column, also a tab.
const maxColumns = 120

// The advice for each dense form.
const (
	adviceHeader = "the header of this if changes state; move the statement to its own line before the if"
	adviceMixed  = "&& and || are mixed without brackets; write (a && b) || c, or give a part a name"
	adviceLong   = "the line has more than 120 columns; break it after a comma or an operator, or wrap the comment"
)

// finding is one dense form in one line.
type finding struct {
	file   string
	line   int
	text   string // the line without spacing, which gofmt changes when other lines change
	advice string
}

// find returns the dense forms of a Go file, sorted by line.
func find(file, source string) ([]finding, error) {
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	lines := strings.Split(source, "\n")
	var found []finding
	add := func(line int, advice string) {
		found = append(found, finding{file, line, strings.Join(strings.Fields(lines[line-1]), ""), advice})
	}
	lineOf := func(pos token.Pos) int { return positions.PositionFor(pos, false).Line }
	for node := range ast.Preorder(parsed) {
		if n, ok := node.(*ast.IfStmt); ok && changesState(n) {
			add(lineOf(n.Pos()), adviceHeader)
		}
		if or, ok := node.(*ast.BinaryExpr); ok && or.Op == token.LOR {
			for _, operand := range []ast.Expr{or.X, or.Y} {
				if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
					add(lineOf(and.OpPos), adviceMixed)
				}
			}
		}
	}
	for i, line := range lines {
		if utf8.RuneCountInString(line) > maxColumns {
			add(i+1, adviceLong)
		}
	}
	slices.SortStableFunc(found, func(a, b finding) int { return cmp.Compare(a.line, b.line) })
	return slices.Compact(found), nil
}

// changesState reports whether the header of an if has a statement that is there for its effect.
// A declaration is no such statement. Neither is an assignment to err or ok that the condition checks.
func changesState(n *ast.IfStmt) bool {
	assignment, ok := n.Init.(*ast.AssignStmt)
	if !ok {
		return n.Init != nil
	}
	if assignment.Tok == token.DEFINE {
		return false
	}
	last := assignment.Lhs[len(assignment.Lhs)-1]
	for node := range ast.Preorder(n.Cond) {
		for _, name := range []string{"err", "ok"} {
			if isNamed(last, name) && isNamed(node, name) {
				return false
			}
		}
	}
	return true
}

func isNamed(node ast.Node, name string) bool {
	ident, ok := node.(*ast.Ident)
	return ok && ident.Name == name
}
