package pubsub

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// run executes a command line of pub or sub, and returns the exit code.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root := shell.NewGroup("madang", "")
	root.AddCommand(NewPubCommand(), NewSubCommand())
	return shell.Run(ctx, root, args, stdin, stdout, stderr)
}

// call runs a command line with the given input.
func call(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	var out, errOut bytes.Buffer
	return run(t.Context(), args, strings.NewReader(stdin), &out, &errOut), out.String(), errOut.String()
}

// command is like call, but expects an exit code.
func command(t *testing.T, stdin string, want int, args ...string) (stdout, stderr string) {
	t.Helper()
	code, stdout, stderr := call(t, stdin, args...)
	if code != want {
		t.Errorf("%q: exit code %d, want %d; stderr: %s", args, code, want, stderr)
	}
	return stdout, stderr
}
