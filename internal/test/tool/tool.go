// Package tool finds the programs that some tests need besides Go.
package tool

import (
	"os"
	"os/exec"
	"testing"
)

// Find returns the path of a program. If the program is not installed, see Missing.
func Find(t testing.TB, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		Missing(t, program+" is not installed: run make deps")
	}
	return path
}

// Missing skips a test that needs a tool. It fails the test if MADANG_TEST_TOOLS is set: each target of the
// Makefile that starts programs sets it.
func Missing(t testing.TB, why string) {
	t.Helper()
	if os.Getenv("MADANG_TEST_TOOLS") != "" {
		t.Fatal(why)
	}
	t.Skip("SKIPPED: " + why)
}
