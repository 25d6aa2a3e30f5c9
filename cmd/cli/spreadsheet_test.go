package cli

import (
	"strings"
	"testing"
)

func TestSpreadsheetKeepsTextAsText(t *testing.T) {
	var got strings.Builder
	rows := [][]string{{"김민준", "", "-cat@example.com", "Bob;=1+1;"}, {"007", "a\n\n@b", " =1", "a-b=c"}}
	const want = "\ufeff김민준,,'-cat@example.com,Bob;'=1+1;\n'007,\"a\n'\n'@b\",' =1,a-b=c\n"
	if err := writeSpreadsheet(&got, rows); err != nil || got.String() != want {
		t.Errorf("got %q (%v), want %q", &got, err, want)
	}
}
