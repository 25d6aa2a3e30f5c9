package pushtest

import (
	"os"
	"path/filepath"
	"testing"
)

// ConfigFile writes a configuration whose push.providers are these elements, and returns its path.
func ConfigFile(t testing.TB, elements ...string) string {
	t.Helper()
	text := []byte("push:\n  providers:\n")
	for _, e := range elements {
		text = append(text, "    - {"+e+"}\n"...)
	}
	path := filepath.Join(t.TempDir(), "madang.yaml")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
