package cli

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// run executes a command line in this process.
var run = Program{}.Run

// call runs the program in this process.
func call(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errOut bytes.Buffer
	code = run(t.Context(), args, strings.NewReader(stdin), &out, &errOut)
	return code, out.String(), errOut.String()
}

// TestInputEndsWithContext checks that a read of stdin ends when the program is interrupted.
func TestInputEndsWithContext(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out, errOut bytes.Buffer
	code := run(ctx, []string{"user", "add", "alice", "--file", t.TempDir() + "/users"}, r, &out, &errOut)
	if code != shell.ExitFailure || !strings.Contains(errOut.String(), "canceled") {
		t.Errorf("code %d, %s", code, errOut.String())
	}
}

// command runs the program in this process, expects an exit code, and returns the output.
func command(t testing.TB, stdin string, want int, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, errOut bytes.Buffer
	code := run(t.Context(), args, strings.NewReader(stdin), &out, &errOut)
	if code != want {
		t.Errorf("madang %s: exit code %d, want %d; stderr: %s", strings.Join(args, " "), code, want, errOut.String())
	}
	return out.String(), errOut.String()
}

// rewrite replaces a file atomically, as editors do.
func rewrite(t testing.TB, path, text string) {
	t.Helper()
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}
