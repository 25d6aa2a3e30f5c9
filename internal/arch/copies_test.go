package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mechanisms lists the small mechanisms that have one implementation, and how to recognise a copy.
var mechanisms = []struct {
	use     string
	allowed []string // trees and files; the first is the helper
	isCopy  func(ast.Node) bool
	example string // statements that isCopy must recognise
}{
	{
		"to replace a file, use disk.WriteFile or disk.Replace",
		[]string{"internal/disk", "internal/test/release", "cluster/snapshot.go"}, // a snapshot is a directory
		replacesFile, `f, _ := d.Create(tmp); f.Close(); d.Rename(tmp, name)`,
	},
	{
		"to run a job while this node leads, use leading.Run",
		[]string{"internal/leading", "cluster"}, // cluster implements leadership
		followsLeadership, `for { c := n.LeaderChanges(); if n.IsLeader() { job() }; <-c }`,
	},
	{
		"to wait longer after each failure, use backoff.New or backoff.Pause",
		[]string{"internal/backoff"},
		growsPause, `pause = min(max(2*pause, first), limit)`,
	},
	{
		"to read a record in a batch, use tx.getRecord or findRecord",
		[]string{"storage/record_read.go"},
		readsRecord, `if b := t.get(k); b != nil { err = decodeRecord(b, &rec) }`,
	},
	{
		"to wake a goroutine, use wakeup.Send",
		[]string{"internal/wakeup"},
		wakesGoroutine, `select { case c <- struct{}{}: default: }`,
	},
	{
		"to get a message as its readers have it, use current.Read",
		[]string{"hooks/current", "storage", "chat/calls/history.go"}, // a page reads all its folds at once
		readsEdit, `edit, err := store.EditOf(room, &fold)`,
	},
}

// TestOneOfEach checks that no code outside tests implements one of the mechanisms again.
func TestOneOfEach(t *testing.T) {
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
			for _, m := range mechanisms {
				if m.isCopy(n) && !under(path, m.allowed) {
					t.Errorf("%s: %s", fset.Position(n.Pos()), m.use)
				}
			}
		}
	})
}

func TestCopiesAreRecognised(t *testing.T) {
	for _, m := range mechanisms {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+m.example+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if !contains(file, m.isCopy) {
			t.Errorf("not recognised: %s", m.example)
		}
	}
}

// contains reports whether root or a node below it matches.
func contains(root ast.Node, matches func(ast.Node) bool) bool {
	for n := range ast.Preorder(root) {
		if matches(n) {
			return true
		}
	}
	return false
}

// calls reports whether n is a function that calls a method, or a function of another package, with one of the names.
func calls(n ast.Node, names ...string) bool {
	_, isFunction := n.(*ast.FuncDecl)
	return isFunction && contains(n, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return false
		}
		sel, ok := call.Fun.(*ast.SelectorExpr)
		return ok && slices.Contains(names, sel.Sel.Name)
	})
}

func replacesFile(n ast.Node) bool {
	return calls(n, "Rename") && calls(n, "Create", "CreateTemp", "OpenFile", "WriteFile")
}

func followsLeadership(n ast.Node) bool { return calls(n, "LeaderChanges") && calls(n, "IsLeader") }

// readsRecord recognises a function that gets a key of the batch t and decodes a record.
func readsRecord(n ast.Node) bool {
	isCallOf := func(name string) func(ast.Node) bool {
		return func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			return ok && types.ExprString(call.Fun) == name
		}
	}
	return calls(n, "get") && contains(n, isCallOf("t.get")) && contains(n, isCallOf("decodeRecord"))
}

var pauseName = regexp.MustCompile(`(?i)pause|wait|retr(y|ies)|back_?off|delay|time\.\w*second`)

// growsPause recognises a call of min that limits a shifted pause, or a pause that is multiplied by 2 or 4.
func growsPause(n ast.Node) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok || types.ExprString(call.Fun) != "min" {
		return false
	}
	return contains(call, func(n ast.Node) bool {
		e, ok := n.(*ast.BinaryExpr)
		if !ok {
			return false
		}
		x, y := types.ExprString(e.X), types.ExprString(e.Y)
		if e.Op == token.SHL {
			return pauseName.MatchString(x)
		}
		if y == "2" || y == "4" {
			x, y = y, x
		}
		return e.Op == token.MUL && (x == "2" || x == "4") && pauseName.MatchString(y) && !strings.HasPrefix(y, "time.")
	})
}

// wakesGoroutine recognises a select that only sends struct{}{} or does nothing.
func wakesGoroutine(n ast.Node) bool {
	sel, ok := n.(*ast.SelectStmt)
	if !ok || len(sel.Body.List) != 2 {
		return false
	}
	sends, hasDefault := false, false
	for _, stmt := range sel.Body.List {
		clause, ok := stmt.(*ast.CommClause)
		if !ok || len(clause.Body) > 0 {
			return false
		}
		if send, ok := clause.Comm.(*ast.SendStmt); ok {
			value, ok := send.Value.(*ast.CompositeLit)
			sends = ok && types.ExprString(value.Type) == "struct{}"
		}
		hasDefault = hasDefault || clause.Comm == nil
	}
	return sends && hasDefault
}

func readsEdit(n ast.Node) bool {
	selector, ok := n.(*ast.SelectorExpr)
	return ok && selector.Sel.Name == "EditOf"
}
