package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"
)

// entryReads lists the methods that return more of a room than its members see, with the code that may call each.
var entryReads = map[string][]string{
	"EntriesAsSent": {"storage"},
	// The first delivery shares the tail. An entry that is sent later must pass View.EndOf.
	"Recent":        {"storage", "broker/delivery/sweep.go", "broker/delivery/head.go", "broker/delivery/lags.go"},
	"RecentEntries": {"storage", "broker/delivery/catchup.go"},
	"Unedited":      {"storage", "chat/calls/history.go", "chat/cdn/window.go", "chat/push"},
	"Record": {
		"storage", "chat/transfer", "broker/delivery/allrooms.go", "node/inspect/delivery.go",
		"chat/support/notes.go", "chat/unread/earlier.go", "chat/files/read.go",
	},
}

// argumentCounts tells these reads from other methods and fields of the same name.
var argumentCounts = map[string][]int{"Record": {0}, "Unedited": {0}, "Recent": {5, 6}, "RecentEntries": {5}}

func bypassesView(path string, file *ast.File) (found []ast.Node) {
	for n := range ast.Preorder(file) {
		arguments := -1
		if call, isCall := n.(*ast.CallExpr); isCall {
			n, arguments = call.Fun, len(call.Args)
		}
		sel, isSelector := n.(*ast.SelectorExpr)
		if !isSelector || entryReads[sel.Sel.Name] == nil || under(path, entryReads[sel.Sel.Name]) {
			continue
		}
		if counts := argumentCounts[sel.Sel.Name]; counts == nil || slices.Contains(counts, arguments) {
			found = append(found, sel)
		}
	}
	return found
}

func TestEntriesAreReadThroughAView(t *testing.T) {
	fset := token.NewFileSet()
	files(t, func(path string, text []byte) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || under(path, []string{"internal/test"}) {
			return
		}
		file, err := parser.ParseFile(fset, path, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range bypassesView(path, file) {
			t.Errorf("%s: this read can return text that members must not get; use Store.ViewOf", fset.Position(n.Pos()))
		}
	})
}

func TestReadsBesideTheViewAreRecognised(t *testing.T) {
	for code, isBypass := range map[string]bool{
		"s.EntriesAsSent(k, 1, 1, 1, 1)": true,
		"read := s.EntriesAsSent":        true,
		"s.Recent(nil, k, 1, 1, 1, 1)":   true,
		"s.View(k).Record().Get(1)":      true,
		"s.View(k).Unedited().Get(1)":    true,
		"s.View(k).Get(1)":               false,
		"events.Record(e); n = r.Recent": false,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(bypassesView("chat/new/feature.go", file)) > 0; got != isBypass {
			t.Errorf("%s bypasses the view: %t, want %t", code, got, isBypass)
		}
	}
}
