package cli

import (
	"io"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestUnreadDayFileFailsTheImport(t *testing.T) {
	t.Setenv("MADANG_TOKEN", "")
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"users.json":          {Data: []byte("[]")},
		"channels.json":       {Data: []byte(`[{"id":"C","name":"new"}]`)},
		"old/2023-11-14.json": {Data: []byte(`[{"ts":"1700000000.1","text":"hello"}]`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	cmd := newImportCommand()
	cmd.SetOut(&out)
	cmd.SetErr(io.Discard)
	cmd.SetArgs([]string{"slack", dir, "--dry-run"})
	if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "old/2023-11-14.json") {
		t.Errorf("the error is %v", err)
	}
	if !strings.Contains(out.String(), "dropped: 1 messages in unread day files") {
		t.Errorf("the report is %s", &out)
	}
}
