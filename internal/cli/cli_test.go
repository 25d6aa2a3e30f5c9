package cli

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/madang-chat/madang/internal/cli/shell"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"madang": func() {
			if os.Getenv(panicOnQuit) != "" {
				quit := make(chan os.Signal, 1)
				signal.Notify(quit, syscall.SIGQUIT)
				go func() { panic(<-quit) }()
			}
			Program{}.Main()
		},
	})
}

// panicOnQuit is the variable that makes madang panic at SIGQUIT. Go's own reaction prints all stacks while threads still
// run, and rarely crashes in that, without an exit code.
const panicOnQuit = "TEST_PANIC_ON_QUIT"

// TestScript checks that the commands work in a shell: arguments, files, output and exit codes.
func TestScript(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"exits": exits,
		},
	})
}

// exits runs a command and expects an exit code: exits 78 madang serve --config x.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	got := 0
	var failed *exec.ExitError
	switch {
	case errors.As(err, &failed):
		got = failed.ExitCode()
	case err != nil:
		ts.Fatalf("%v", err)
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

// run executes a command line in this process.
var run = Program{}.run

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
