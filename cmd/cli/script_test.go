//go:build real

package cli

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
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
