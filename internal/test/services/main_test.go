//go:build real

package services

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
)

// installed is the directory in which scripts/deps.sh puts the programs of conda-forge.
const installed = "../../../bin/services/bin"

func TestMain(m *testing.M) {
	if os.Getenv("MADANG_TEST_SERVICES") == "" {
		fmt.Println("SKIPPED: make test-services runs these tests")
		return
	}
	m.Run()
}

// find returns the path of a program in bin/services or in the PATH.
func find(t testing.TB, program string) string {
	t.Helper()
	own, err := filepath.Abs(filepath.Join(installed, program))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{own, program} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Fatalf("%s is not installed: run make test-services", program)
	return ""
}

// run runs a program to its end, and returns its standard output.
func run(t testing.TB, program string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), find(t, program), args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s%s", program, args, err, out, &stderr)
	}
	return string(out)
}

// startServer starts a program in an empty directory, and waits until isReady returns true. The end of the test kills
// it, or the returned function does. A failed test prints the end of its output.
func startServer(t testing.TB, isReady func() bool, program string, args ...string) (kill func()) {
	t.Helper()
	output := new(process.Output)
	cmd := exec.Command(find(t, program), args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), output, output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(exited)
	}()
	kill = func() {
		_ = cmd.Process.Kill()
		<-exited
	}
	t.Cleanup(func() {
		kill()
		if text := output.String(); t.Failed() {
			t.Logf("%s wrote:\n%s", program, text[max(0, len(text)-4000):])
		}
	})
	sim.Eventually(t, program+" is ready", func() bool {
		select {
		case <-exited:
			t.Fatalf("%s has ended: %v", program, cmd.ProcessState)
		default:
		}
		return isReady()
	})
	return kill
}
