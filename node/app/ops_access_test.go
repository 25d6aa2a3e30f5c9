package app

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestCommentIsNoOpsToken(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	for content, want := range map[string][]string{
		"# prometheus\nnew\n#old\n": {"new"},
		"#4f1c\n":                   {"#4f1c"},
		"# prometheus\n":            nil,
		"#\n":                       nil,
	} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := readOpsTokens(path); !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%q gives %q, %v; want %q", content, got, err, want)
		}
	}
}
